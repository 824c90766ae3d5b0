import { ConnectionLossError, ErrorCode, errorName, ZkError } from "../../../mod.ts";
import { CliError, ExitCode, failure } from "./errors.ts";

/** A failure as text, exit code and JSON. */
export interface Failure {
  /** Apache's error message, followed by advice if there is any. */
  readonly message: string;
  /** Exit code: 1 if refused or failed, 2 for wrong usage, 3 if the outcome of a write is unknown. */
  readonly exitCode: ExitCode;
  readonly json: {
    readonly code: string;
    readonly path: string | null;
    readonly message: string;
    readonly mayHaveHappened?: true;
  };
}

/** Apache's messages for refused requests. The path is appended to each. */
const sentences = new Map<number, string>([
  [ErrorCode.noNode, "Node does not exist: "],
  [ErrorCode.noChildrenForEphemerals, "Ephemerals cannot have children: "],
  [ErrorCode.nodeExists, "Node already exists: "],
  [ErrorCode.notEmpty, "Node not empty: "],
  [ErrorCode.notReadOnly, "Not a read-only call: "],
  [ErrorCode.invalidACL, "Acl is not valid : "],
  [ErrorCode.noAuth, "Insufficient permission : "],
  [ErrorCode.badArguments, "Arguments are not valid : "],
  [ErrorCode.badVersion, "version No is not valid : "],
  [ErrorCode.quotaExceeded, "Quota has exceeded : "],
]);

const sentencesWithoutPath = new Map<number, string>([
  [
    ErrorCode.reconfigInProgress,
    "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)",
  ],
  [
    ErrorCode.newConfigNoQuorum,
    "No quorum of new config is connected and up-to-date with the leader of last committed config - " +
    "try invoking reconfiguration after new servers are connected and synced",
  ],
]);

/**
 * The names in `KeeperErrorCode = …` that differ from the name of the code (KeeperException.getCodeMessage).
 * Null: Apache has none.
 */
const codeMessages = new Map<number, string | null>([
  [ErrorCode.ok, null],
  [ErrorCode.unknownSession, null],
  [ErrorCode.invalidCallback, null],
  [ErrorCode.requestTimeout, null],
  [ErrorCode.apiError, "APIError"],
  [ErrorCode.notEmpty, "Directory not empty"],
  [ErrorCode.sessionExpired, "Session expired"],
  [ErrorCode.sessionMoved, "Session moved"],
  [ErrorCode.notReadOnly, "Not a read-only call"],
  [ErrorCode.ephemeralOnLocalSession, "Ephemeral node on local session"],
  [ErrorCode.noWatcher, "No such watcher"],
  [ErrorCode.reconfigDisabled, "Reconfig is disabled"],
  [ErrorCode.sessionClosedRequireSaslAuth, "Session closed because client failed to authenticate"],
  [ErrorCode.quotaExceeded, "Quota has exceeded"],
  [ErrorCode.throttledOp, "Op throttled due to high load"],
]);

function describeErrorCode(code: number): string {
  const [name] = Object.entries(ErrorCode).find(([, each]) => each === code) ?? [];
  const known = codeMessages.get(code);
  if (name === undefined || known === null) return `Unknown error ${code}`;
  return known ?? name[0].toUpperCase() + name.slice(1);
}

/** Error codes for which the client's own reason is more specific than Apache's message. */
const explained: ReadonlySet<number> = new Set([
  ErrorCode.connectionLoss,
  ErrorCode.authFailed,
  ErrorCode.sessionExpired,
  ErrorCode.unimplemented,
  ErrorCode.marshallingError,
]);

/** Advice for errors whose Apache message gives only the cause. */
const remedies: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.sessionClosedRequireSaslAuth,
    "The ensemble requires clients to authenticate with a specific scheme: " +
    "add --auth sasl:USER:PASSWORD, --auth digest:USER:PASSWORD, --jaas FILE, or --cert FILE",
  ],
]);

/** @returns The message of Java's KeeperException, such as `KeeperErrorCode = ConnectionLoss for /a`. */
export function formatKeeperException(error: ZkError): string {
  const forPath = error.path === null || error.path === "" ? "" : ` for ${error.path}`;
  return `KeeperErrorCode = ${describeErrorCode(error.code)}${forPath}`;
}

/** @returns What Apache's shell prints for an error (CliWrapperException). */
export function formatZkError(error: ZkError): string {
  const sentence = sentences.get(error.code);
  if (sentence !== undefined) return `${sentence}${error.path ?? ""}`;
  const known = sentencesWithoutPath.get(error.code) ?? formatKeeperException(error);
  const more = explained.has(error.code) ? error.message : remedies.get(error.code);
  return more === undefined ? known : `${known}\n${more}`;
}

/** @returns The error for a missing znode, for commands that learn of it without a failed request. */
export function noNodeError(path: string): CliError {
  return failure(`Node does not exist: ${path}`, { code: "NONODE", path });
}

/** @returns True if the error, or one of its causes, comes from a write whose reply was lost. */
export function isOutcomeUnknown(error: unknown): boolean {
  if (error instanceof ConnectionLossError) return error.mayHaveHappened;
  return error instanceof Error && isOutcomeUnknown(error.cause);
}

/** Describes anything that a command threw. */
export function describeFailure(error: unknown): Failure {
  const plain = describePlainFailure(error);
  return isOutcomeUnknown(error)
    ? { ...plain, exitCode: ExitCode.unknown, json: { ...plain.json, mayHaveHappened: true } }
    : plain;
}

function describePlainFailure(error: unknown): Failure {
  if (error instanceof CliError) {
    const { message, code, path, sentence } = error;
    const [firstLine] = sentence.split("\n");
    return {
      message: message.split("\n")[0] === firstLine ? message : `${firstLine}\n${message}`,
      exitCode: error.exitCode,
      json: { code, path, message: sentence },
    };
  }
  const json = error instanceof ZkError
    ? { code: errorName(error.code), path: error.path, message: formatZkError(error) }
    : { code: "FAILED", path: null, message: error instanceof Error ? error.message : String(error) };
  return { message: json.message, exitCode: ExitCode.failed, json };
}
