/**
 * Turns a server's refusal into a sentence that says what to do. The reply has only an error code, so the
 * sentence often needs another request: which parent is missing, which version the znode has now.
 */
import { ErrorCode, errorName, MultiError, ZkError, type ZooKeeper } from "../../../mod.ts";
import { formatCodeSuffix, formatNeed, getInnerDetails } from "../../../src/client/errors.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { failure } from "../kit/errors.ts";
import { formatZkError } from "../kit/error_text.ts";
import { isReservedPath, noRootQuota, quotaLimitsPath, quotaRoot } from "../kit/reserved_paths.ts";
import { quoteForShell } from "../kit/text/shell_word.ts";
import { awaitWithTimeout } from "../kit/await_with_timeout.ts";

/** Time limit for asking the server about a refusal, in ms. Without a reply, Apache's message is printed. */
const lookTimeoutMs = 1_000;

const quotaZnodePattern = /^\/zookeeper\/quota\/(.*\/)?zookeeper_(limits|stats)$/;

/**
 * @param error What a command threw.
 * @param client The session if it can be asked at this moment.
 * @param hasParentsFlag True if the command can create missing parents itself, with `-p`.
 * @returns The error to show: the same one if nothing can be added.
 */
export async function explainRefusal(
  error: unknown,
  client: ZooKeeper | null,
  hasParentsFlag = false,
): Promise<unknown> {
  if (!(error instanceof ZkError) || error instanceof MultiError) return error;
  const look = client === null
    ? null
    : explainByAskingServer(error, client, hasParentsFlag).catch(() => null);
  const sentence = await awaitWithTimeout(look, lookTimeoutMs) ?? explainLocally(error);
  if (sentence === null) return error;
  return failure(sentence, {
    code: errorName(error.code),
    path: error.path ?? undefined,
    sentence: formatZkError(error),
    cause: error,
  });
}

/** @returns An explanation that needs a request to the server; null if it would add nothing. */
async function explainByAskingServer(
  error: ZkError,
  client: ZooKeeper,
  hasParentsFlag: boolean,
): Promise<string | null> {
  const { op, path } = error;
  if (path === null) return null;
  switch (error.code) {
    case ErrorCode.noNode: {
      if (client.chroot !== "" && await client.exists("/") === null) {
        return op === "create" && path === "/"
          ? `Cannot create the chroot ${client.chroot}: its parent does not exist. Connect without a chroot to create it.`
          : `The chroot ${client.chroot} of the connection string does not exist; create / "" creates it`;
      }
      if (op === "setData") return `set only replaces data; set -p creates ${path} if it is missing`;
      if (op !== "create") return null;
      const parent = parentPath(path);
      const remedy = hasParentsFlag
        ? "create -p creates it, too"
        : `first run: create -p ${quoteForShell(parent)}`;
      return `Cannot create ${path}: its parent ${parent} does not exist; ${remedy}`;
    }
    case ErrorCode.badVersion: {
      const stat = await client.exists(path);
      if (stat === null) return null;
      return op === "setAcl"
        ? `The ACL of ${path} is at version ${stat.aversion}, not at the one given: read it again with getAcl -s`
        : `${path} is at version ${stat.version}, not at the one given: read it again with get -s`;
    }
    case ErrorCode.quotaExceeded: {
      const owner = await findQuotaOwner(client, path);
      return owner === null
        ? null
        : `${path} would exceed the quota of ${owner}; listquota ${owner} prints its limits and usage`;
    }
    default:
      return null;
  }
}

async function findQuotaOwner(client: ZooKeeper, path: string): Promise<string | null> {
  for (let at = path; at !== "/"; at = parentPath(at)) {
    if (await client.exists(quotaLimitsPath(at)) !== null) return at;
  }
  return null;
}

/** @returns The forbidden action, worded to follow "No permission to". */
export function describeForbiddenAction(op: string | null, path: string): string {
  return forbidden[op ?? ""]?.(path) ?? `see ${path}`;
}

/** The forbidden action, by the name of the method that was refused. */
const forbidden: Readonly<Record<string, (path: string) => string>> = {
  getData: (path) => `read ${path}`,
  getChildren: (path) => `list the children of ${path}`,
  getAllChildrenNumber: (path) => `count the znodes below ${path}`,
  setData: (path) => `write ${path}`,
  create: (path) => `create znodes below ${parentPath(path)}`,
  delete: (path) => `delete znodes below ${parentPath(path)}`,
  getAcl: (path) => `read the ACL of ${path}`,
  setAcl: (path) => `change the ACL of ${path}`,
};

/** @returns An explanation that needs no further request; null if Apache's message is enough. */
function explainLocally(error: ZkError): string | null {
  const { code, op, path, reason } = error;
  switch (code) {
    case ErrorCode.noAuth: {
      const what = forbidden[op ?? ""]?.(path ?? "");
      return what === undefined
        ? null
        : `No permission to ${what}; logging in may grant it: --auth digest:user:password, or addauth in the shell`;
    }
    case ErrorCode.badArguments:
      if (op === "delete" && path !== null && (path === "/" || isReservedPath(path))) {
        return `${path} belongs to the server and cannot be deleted`;
      }
      if ((op === "create" || op === "setData") && path !== null && quotaZnodePattern.test(path)) {
        return parentPath(path) === quotaRoot
          ? noRootQuota
          : `${path} accepts only text such as count=10,bytes=-1; setquota writes it for you`;
      }
      return `${path === null ? "" : `${path}: `}${reason}`;
    case ErrorCode.invalidACL:
      return `The server does not accept this ACL for ${path}. Entries are world:anyone:perms, ` +
        "digest:user:hash:perms, ip:address:perms, or auth::perms after addauth";
    case ErrorCode.systemError:
      return `The server could not write${path === null ? "" : ` ${path}`}: its disk is full or failing, ` +
        "the tree has reached maxTreeBytes, or the parent has no sequence numbers left. " +
        "zoon status shows the cause; reads still work";
    case ErrorCode.notReadOnly:
      return "This server is read-only at the moment: it cannot reach a quorum, or is a copy made by zoon mirror";
    case ErrorCode.noWatcher:
      return `This session has no such watch on ${path}`;
    case ErrorCode.ephemeralOnLocalSession:
      return "This session is local, and the server lets only global sessions create ephemeral znodes: " +
        "localSessionsUpgradingEnabled=true in its zoo.cfg lifts this restriction";
    case ErrorCode.reconfigDisabled:
      return "Reconfiguration is off on this ensemble; reconfigEnabled=true in every zoo.cfg turns it on";
    case ErrorCode.unimplemented:
      if (op === "reconfig") {
        return "reconfig: only an ensemble can be reconfigured, and this server runs standalone, or is older than ZooKeeper 3.5, or another member is";
      }
      return `${op}: this server is too old for this operation, or has disabled it` +
        formatNeed(getInnerDetails(error).need);
    case ErrorCode.noNode:
      return op === "getConfig" ? `${path}: ${reason}` : null;
    case ErrorCode.authFailed:
      return "Authentication failed, and the session has ended: " +
        reason.replace(formatCodeSuffix(code), "");
    case ErrorCode.connectionLoss:
    case ErrorCode.sessionExpired:
    case ErrorCode.marshallingError:
    case ErrorCode.throttledOp: {
      const subject = [op === "rawRequest" ? "The request" : op, path].filter((each) => each !== null);
      return `${subject.join(" ")}: ${reason}`;
    }
    default:
      return null;
  }
}
