import { ErrorCode, errorName } from "../protocol/error_code.ts";
import { parentPath } from "../protocol/path.ts";

/** Code of {@linkcode ClientClosedError}, local to the client as in the C library (ZCLOSING). */
export const clientClosedCode = -116;

/** Code of {@linkcode WatchOverflowError}, local to this client. */
export const watchOverflowCode = -10_001;

/** The details of an error: operation, path and cause. */
export interface ZkErrorDetails {
  /** Name of the method that failed, such as `setData`; null if no method was called. */
  readonly op: string | null;
  /** Path as the caller gave it, without the chroot; null for operations without one. */
  readonly path: string | null;
  /** What failed and why. Default: the meaning of the code. */
  readonly reason?: string;
  /** The error that caused this one. */
  readonly cause?: unknown;
  /** True for a write that was sent, and whose result is unknown. Default: false. */
  readonly mayHaveHappened?: boolean;
}

/** Details that are not public. Commands word their own messages from them, and need not parse `reason`. */
export interface InnerDetails extends ZkErrorDetails {
  /** Says which release the request needs. */
  readonly need?: string;
  /** Says how the connection was lost, without the fate of the request. */
  readonly loss?: string;
  /** True if the request waited for a connection in vain. */
  readonly isUnsent?: boolean;
  /** True if the request may be above the server's `jute.maxbuffer`. */
  readonly mayBeTooLarge?: boolean;
}

const innerDetails = new WeakMap<ZkError, InnerDetails>();

/** @returns The details with which the error was made. */
export function getInnerDetails(error: ZkError): Partial<InnerDetails> {
  return innerDetails.get(error) ?? {};
}

/**
 * A request that a server refused, or that got no reply. Branch on the class or on `code`, never on the
 * message.
 */
export class ZkError extends Error {
  override name = "ZkError";
  /** The code on the wire (`ErrorCode`), or a local one. */
  readonly code: number;
  /** Name of the method that failed; null if no method was called. */
  readonly op: string | null;
  /** Path as the caller gave it; null for operations without one. */
  readonly path: string | null;
  /** The part of the message that says what went wrong, without operation, path and code. */
  readonly reason: string;
  /**
   * True if the request is a write that was sent, and whose result is unknown: the connection or the session
   * ended before the reply, or the reply cannot be decoded. The write may have been done. It is also true if
   * the `timeoutMs` of a recipe passed while its write was sent, or waited to be sent.
   */
  readonly mayHaveHappened: boolean;

  constructor(code: number, details: ZkErrorDetails) {
    super(
      formatErrorMessage(code, details),
      details.cause === undefined ? undefined : { cause: details.cause },
    );
    this.code = code;
    this.op = details.op;
    this.path = details.path;
    this.reason = details.reason ?? explainCode(code, details.op);
    this.mayHaveHappened = details.mayHaveHappened ?? false;
    innerDetails.set(this, details);
  }
}

/** The znode, or the parent of the one to create or delete, does not exist (-101). */
export class NoNodeError extends ZkError {
  override name = "NoNodeError";
}

/** The znode to create already exists (-110). */
export class NodeExistsError extends ZkError {
  override name = "NodeExistsError";
}

/** The znode's version is not the expected one: somebody else changed it (-103). */
export class BadVersionError extends ZkError {
  override name = "BadVersionError";
}

/** The ACL of the znode, or of its parent, does not give this session permission (-102). */
export class NoAuthError extends ZkError {
  override name = "NoAuthError";
}

/** The znode to delete has children (-111). */
export class NotEmptyError extends ZkError {
  override name = "NotEmptyError";
}

/** The parent is ephemeral, and ephemerals have no children (-108). */
export class NoChildrenForEphemeralsError extends ZkError {
  override name = "NoChildrenForEphemeralsError";
}

/** An ACL entry names an unknown scheme or an id its scheme does not accept, or the list is empty (-114). */
export class InvalidAclError extends ZkError {
  override name = "InvalidAclError";
}

/** The write would exceed a quota on the znode's subtree (-125). */
export class QuotaExceededError extends ZkError {
  override name = "QuotaExceededError";
}

/** The server refused the credentials. This client cannot be used any more (-115). */
export class AuthFailedError extends ZkError {
  override name = "AuthFailedError";
}

/** An argument, such as a path, mode, TTL or size, is invalid (-8). */
export class BadArgumentsError extends ZkError {
  override name = "BadArgumentsError";
}

/** The request could not be encoded or the server could not decode it (-5). */
export class MarshallingError extends ZkError {
  override name = "MarshallingError";
}

/** The server does not know the operation, or it is disabled there (-6). */
export class UnimplementedError extends ZkError {
  override name = "UnimplementedError";
}

/** Writes are not possible on a read-only server (-119). */
export class NotReadOnlyError extends ZkError {
  override name = "NotReadOnlyError";
}

/** A local session cannot own an ephemeral znode (-120). */
export class EphemeralOnLocalSessionError extends ZkError {
  override name = "EphemeralOnLocalSessionError";
}

/** There is no such watch (-121). */
export class NoWatcherError extends ZkError {
  override name = "NoWatcherError";
}

/** Reconfiguration is disabled (-123). */
export class ReconfigDisabledError extends ZkError {
  override name = "ReconfigDisabledError";
}

/** Another reconfiguration is pending (-14). */
export class ReconfigInProgressError extends ZkError {
  override name = "ReconfigInProgressError";
}

/** No quorum of the new members is up to date (-13). */
export class NewConfigNoQuorumError extends ZkError {
  override name = "NewConfigNoQuorumError";
}

/** The ensemble requires SASL authentication (-124). */
export class SaslRequiredError extends ZkError {
  override name = "SaslRequiredError";
}

/**
 * The server refuses the write (-1): its disk is full, the tree has reached `maxTreeBytes`, or the parent has
 * no sequence numbers left. It serves reads, and writes again as soon as there is room.
 */
export class SystemError extends ZkError {
  override name = "SystemError";
}

/** The session is now served over another connection (-118). */
export class SessionMovedError extends ZkError {
  override name = "SessionMovedError";
}

/** Too many requests are waiting, in the client or on the server; this one was not executed (-127). */
export class ThrottledOpError extends ZkError {
  override name = "ThrottledOpError";
}

/** Another operation of the same multi failed, so this one was not applied (-2). */
export class RuntimeInconsistencyError extends ZkError {
  override name = "RuntimeInconsistencyError";
}

/**
 * The session has expired: its ephemeral znodes and watches are deleted, and this client cannot be used any
 * more (-112).
 */
export class SessionExpiredError extends ZkError {
  override name = "SessionExpiredError";
}

/**
 * The application closed the client (local code -116). A write that was sent before may still have been done:
 * see `mayHaveHappened`.
 */
export class ClientClosedError extends ZkError {
  override name = "ClientClosedError";
}

/** A watch stream ended because its events were not read fast enough (local code -10001). */
export class WatchOverflowError extends ZkError {
  override name = "WatchOverflowError";
}

/** The connection was lost before the reply, or could not be made in time (-4). The session may be alive. */
export class ConnectionLossError extends ZkError {
  override name = "ConnectionLossError";
  /**
   * True if a write may have been done. False if the request was not sent, or only reads: then it can be
   * repeated safely.
   */
  declare readonly mayHaveHappened: boolean;

  constructor(mayHaveHappened: boolean, details: ZkErrorDetails) {
    super(ErrorCode.connectionLoss, { ...details, mayHaveHappened });
  }
}

/**
 * One operation of a multi failed, so none was done. `code` and `path` are those of the operation at fault.
 */
export class MultiError extends ZkError {
  override name = "MultiError";
  /** Index of the operation that failed. */
  readonly index: number;
  /** The code of each operation: 0 before the one that failed, -2 (RUNTIMEINCONSISTENCY) after it. */
  readonly codes: readonly number[];
  /** The error of the operation that failed, such as a {@linkcode BadVersionError}. */
  declare readonly cause: ZkError;

  constructor(
    index: number,
    codes: readonly number[],
    failed: { readonly op: string; readonly path: string; readonly reason?: string },
  ) {
    const code = codes[index];
    const place = `operation ${index + 1} of ${codes.length} (${failed.op})`;
    const cause = failed.reason ?? explainCode(code, failed.op);
    const reason = `nothing was applied, because ${place} failed: ${cause}`;
    super(code, { op: "multi", path: failed.path, reason, cause: createZkError(code, failed) });
    this.index = index;
    this.codes = codes;
  }
}

type ErrorClass = new (code: number, details: ZkErrorDetails) => ZkError;

/** Maps each error code to its error class and default message. */
const kinds = new Map<number, readonly [errorClass: ErrorClass, meaning?: string]>([
  [ErrorCode.noNode, [NoNodeError, "there is no such znode"]],
  [ErrorCode.nodeExists, [NodeExistsError, "the znode already exists"]],
  [ErrorCode.badVersion, [
    BadVersionError,
    "the version does not match: the znode has changed in the meantime",
  ]],
  [ErrorCode.noAuth, [NoAuthError, "the ACL does not give this session permission"]],
  [ErrorCode.notEmpty, [NotEmptyError, "the znode has children"]],
  [ErrorCode.noChildrenForEphemerals, [
    NoChildrenForEphemeralsError,
    "its parent is ephemeral, and ephemeral znodes have no children",
  ]],
  [ErrorCode.invalidACL, [
    InvalidAclError,
    "an ACL entry is not valid: unknown scheme, or an id the scheme does not accept",
  ]],
  [ErrorCode.quotaExceeded, [QuotaExceededError, "a quota would be exceeded"]],
  [ErrorCode.authFailed, [AuthFailedError, "the credentials were refused"]],
  [ErrorCode.badArguments, [BadArgumentsError, "the server does not accept the arguments"]],
  [ErrorCode.marshallingError, [MarshallingError, "the server could not decode the request"]],
  [ErrorCode.unimplemented, [
    UnimplementedError,
    "the server does not support this operation, or has it disabled",
  ]],
  [ErrorCode.notReadOnly, [NotReadOnlyError, "the server is read-only at the moment"]],
  [ErrorCode.ephemeralOnLocalSession, [
    EphemeralOnLocalSessionError,
    "a local session cannot own ephemeral znodes",
  ]],
  [ErrorCode.noWatcher, [NoWatcherError, "there is no such watch"]],
  [ErrorCode.reconfigDisabled, [ReconfigDisabledError, "reconfiguration is disabled (reconfigEnabled)"]],
  [ErrorCode.reconfigInProgress, [ReconfigInProgressError, "another reconfiguration is pending"]],
  [ErrorCode.newConfigNoQuorum, [
    NewConfigNoQuorumError,
    "no quorum of the new members is up to date",
  ]],
  [ErrorCode.sessionClosedRequireSaslAuth, [SaslRequiredError, "the ensemble requires SASL authentication"]],
  [ErrorCode.sessionMoved, [SessionMovedError, "the session moved to another server"]],
  [ErrorCode.systemError, [
    SystemError,
    "the server cannot write to its disk, which may be full, or the tree has reached maxTreeBytes, " +
    "or the parent has no sequence numbers left; its log says which",
  ]],
  [ErrorCode.throttledOp, [ThrottledOpError, "too many requests are waiting, so this one was not executed"]],
  [ErrorCode.runtimeInconsistency, [RuntimeInconsistencyError, "another operation of the same multi failed"]],
  [ErrorCode.sessionExpired, [SessionExpiredError, "the session has expired"]],
  [clientClosedCode, [ClientClosedError, "the client is closed"]],
  [watchOverflowCode, [WatchOverflowError]],
]);

/** @param reason Says which argument is wrong, and why. */
export function makeBadArgumentsError(
  op: string | null,
  path: string | null,
  reason: string,
): BadArgumentsError {
  return new BadArgumentsError(ErrorCode.badArguments, { op, path, reason });
}

/** @returns An instance of the error class for `code`; a plain {@linkcode ZkError} for an unknown code. */
export function createZkError(code: number, details: InnerDetails): ZkError {
  if (code === ErrorCode.connectionLoss) return new ConnectionLossError(true, details);
  return new (kinds.get(code)?.[0] ?? ZkError)(code, details);
}

/** For `catch`: returns null if the znode already exists, and rethrows other errors. */
export function ifExists(error: unknown): null {
  if (error instanceof NodeExistsError) return null;
  throw error;
}

/** For `catch`: returns null if the znode is missing, and rethrows other errors. */
export function ifMissing(error: unknown): null {
  if (error instanceof NoNodeError) return null;
  throw error;
}

/** The usual cause of MARSHALLINGERROR. A txn grows if the ACL `auth` stands for long ids. */
const tooLarge = "the request, its txn or its reply is too large for the server, or ";

/**
 * @returns What the error for a server's refusal is about. For a missing znode it names the chroot, which may
 *   be what is missing.
 * @param findNeed Says which release the request needs. Called only if the server may be too old for it.
 */
export function describeRefusal<Path extends string | null>(
  code: number,
  op: string,
  path: Path,
  chroot: string,
  findNeed?: () => string | undefined,
) {
  // An old server cannot decode a multi with a newer part, and lacks the znode of `getConfig`.
  const mayBeOld = code === ErrorCode.unimplemented || code === ErrorCode.marshallingError ||
    (code === ErrorCode.noNode && op === "getConfig");
  const need = mayBeOld ? findNeed?.() : undefined;
  const size = code === ErrorCode.marshallingError ? tooLarge : "";
  if (need !== undefined || size !== "") {
    return { op, path, need, reason: `${size}${explainCode(code, op)}${formatNeed(need)}` };
  }
  if (code !== ErrorCode.noNode || chroot === "" || path === null) return { op, path };
  const missing = op === "create" ? (path === "/" ? null : parentPath(path)) : path;
  const reason = missing === null
    ? `the parent of the chroot ${chroot} does not exist; connect without a chroot to create it`
    : missing === "/"
    ? `the chroot ${chroot} of the connection string does not exist; create("/") creates it`
    : `${explainCode(code, op)} below the chroot ${chroot}`;
  return { op, path, reason };
}

/** @returns The end of a reason that names a release. */
export function formatNeed(need: string | undefined): string {
  return need === undefined ? "" : `; ${need}`;
}

/** @returns The end of a message that names its code, such as ` (NONODE)`. */
export function formatCodeSuffix(code: number): string {
  return ` (${formatCodeName(code)})`;
}

function explainCode(code: number, op: string | null): string {
  if (code === ErrorCode.noNode && op === "create") return "its parent does not exist";
  if (code === ErrorCode.connectionLoss) return "the connection was lost";
  return kinds.get(code)?.[1] ?? "the server refused the request";
}

function formatErrorMessage(code: number, { op, path, reason }: ZkErrorDetails): string {
  const what = op === null ? "ZooKeeper" : path === null ? op : `${op} ${JSON.stringify(path)}`;
  return `${what}: ${reason ?? explainCode(code, op)}${formatCodeSuffix(code)}`;
}

function formatCodeName(code: number): string {
  if (code === clientClosedCode) return "CLOSING";
  if (code === watchOverflowCode) return "WATCHOVERFLOW";
  return errorName(code);
}
