/**
 * Messages for requests that the servers refuse. They reuse the shell's wording, with advice for the console.
 */
import { BadVersionError, ErrorCode, MultiError, type ZkError, type ZooKeeper } from "../../mod.ts";
import { formatZkError } from "../lib/kit/error_text.ts";
import { CliError } from "../lib/kit/errors.ts";
import { describeForbiddenAction, explainRefusal } from "../lib/connect/explain_refusal.ts";
import { quoteForShell } from "../lib/kit/text/shell_word.ts";
import type { SiteOptions } from "./console_site.ts";
import { parentPath } from "../../src/protocol/path.ts";

/** Error codes whose message names the path and needs no further explanation. */
const plain: ReadonlySet<number> = new Set([
  ErrorCode.noNode,
  ErrorCode.nodeExists,
  ErrorCode.notEmpty,
  ErrorCode.noChildrenForEphemerals,
]);

/** Error codes that the client's own reason explains fully. */
const aboutConnection: ReadonlySet<number> = new Set([
  ErrorCode.connectionLoss,
  ErrorCode.sessionExpired,
  ErrorCode.throttledOp,
  ErrorCode.marshallingError,
]);

/** @returns How to act as another user, as the end of a sentence. A built-in console takes no login flag. */
export function describeLogin({ user, command, hosts, mayWrite }: SiteOptions): string {
  if (user !== null) return "log in as that user";
  const auth = "--auth digest:user:password";
  return command === "console"
    ? `start the console with ${auth}`
    : `open another console: zoon console -s ${quoteForShell(hosts)}${mayWrite ? " --write" : ""} ${auth}`;
}

/**
 * @param loginAdvice From {@link describeLogin}.
 * @param client Asked for what the error does not tell, such as which quota was exceeded.
 */
export async function describeRefusalForPage(
  error: ZkError,
  loginAdvice: string,
  client: ZooKeeper,
): Promise<string> {
  if (error instanceof MultiError) return await describeRefusalForPage(error.cause, loginAdvice, client);
  const { code, op, path, reason } = error;
  if (path === null || aboutConnection.has(code)) return `${reason}.`;
  if (error instanceof BadVersionError) {
    return "Somebody else changed the znode since you read it. Nothing was written.";
  }
  if (code === ErrorCode.noAuth) {
    const action = describeForbiddenAction(op, path);
    return `No permission to ${action}. If another user has that permission, ${loginAdvice}.`;
  }
  if (code === ErrorCode.noNode && op === "create") {
    return `Cannot create ${path}: its parent ${parentPath(path)} does not exist.`;
  }
  if (plain.has(code)) return formatZkError(error);
  const explained = await explainRefusal(error, client);
  return `${explained instanceof CliError ? explained.message : formatZkError(error)}.`;
}
