import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { isDecided, isWrite, type KeeperWrite, type Operation, type Request } from "../clients/operation.ts";
import { describe } from "./acknowledged_writes.ts";
import type { AgreedHistory } from "./agreed_history.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";
import type { ZnodeHistory } from "./znode_history.ts";

/**
 * Writes are linearizable: their order is that of their zxids and agrees with real time, each reply fits the
 * state before the write, and each txn can follow those before it.
 */
export class LinearizableWrites implements Checker {
  readonly property = "LinearizableWrites";
  readonly #history: AgreedHistory;
  readonly #fail: Fail;
  /** Newest zxid that any client knew when a write was sent. */
  readonly #knownAt = new WeakMap<Operation, number>();
  #known = 0;

  constructor(history: AgreedHistory, fail: Fail) {
    this.#history = history;
    this.#fail = fail;
    history.onCommitted(({ zxid }) => {
      const problem = history.impossible.get(zxid);
      if (problem !== undefined) fail(`${zxidText(zxid)} ${problem}`);
    });
  }

  onClient(event: ClientEvent): void {
    if (event.kind === "invoked" && isWrite(event.operation.request)) {
      this.#knownAt.set(event.operation, this.#known);
    } else if (event.kind === "replied" && isWrite(event.operation.request)) {
      this.#onAnswer(event.operation);
    }
  }

  #onAnswer(operation: Operation): void {
    const { error, zxid, request, session } = operation;
    if (request.kind === "closeSession" && !this.#history.hasBegun(session)) return;
    const known = this.#knownAt.get(operation) ?? 0;
    if (error === 0) {
      if (zxid <= known) {
        this.#fail(
          `${describe(operation)} of ${operation.client} is ${zxidText(zxid)}, and ${zxidText(known)} was ` +
            "acknowledged before it was sent",
        );
      }
      this.#known = Math.max(this.#known, zxid);
    }
    const wrong = this.#wrong(operation);
    if (wrong !== null) {
      this.#fail(`${describe(operation)} of ${operation.client} at ${zxidText(zxid)}: ${wrong}`);
    }
  }

  /** @returns Why the reply does not fit the history; null if it does. */
  #wrong({ request, error, zxid, stat, created }: Operation): string | null {
    const { znodes } = this.#history;
    if (this.#history.committed(zxid) === undefined) return null;
    if (isKeeperWrite(request)) {
      return isDecided(error) ? wrongKeeperWrite(znodes, request, error, zxid, created) : null;
    }
    const pathBefore = "path" in request ? request.path : "";
    const before = znodes.at(pathBefore, zxid - 1);
    switch (error) {
      case ErrorCode.ok:
        break;
      case ErrorCode.noNode:
        if (request.kind === "create" || request.kind === "multi") return null;
        return before === null ? null : "answered NONODE, and it is there";
      case ErrorCode.badVersion:
        if (request.kind !== "setData" && request.kind !== "delete") return null;
        return before !== null && before.version === request.version
          ? `answered BADVERSION, and version ${request.version} is right`
          : null;
      case ErrorCode.nodeExists:
        return before === null && request.kind === "create"
          ? "answered NODEEXISTS, and it is not there"
          : null;
      default:
        return null;
    }
    if (request.kind === "setData") {
      if (request.version !== -1 && before?.version !== request.version) {
        return `succeeded over version ${before?.version}, and only ${request.version} was to be replaced`;
      }
      if (stat?.version !== (before?.version ?? -1) + 1) return `answered version ${stat?.version}`;
      if (znodes.at(request.path, zxid)?.data !== request.data) return "another value is there";
    } else if (request.kind === "create") {
      if (created === null || !created.startsWith(request.path)) return `created ${created}`;
      if (znodes.at(created, zxid)?.data !== request.data) return "another value is there";
    } else if (request.kind === "delete" && znodes.at(request.path, zxid) !== null) {
      return "it is still there";
    }
    return null;
  }
}

type KeeperRequest = Extract<Request, { readonly kind: KeeperWrite }>;

function isKeeperWrite(request: Request): request is KeeperRequest {
  return request.kind === "createIfNotExists" || request.kind === "removeRecursive" ||
    request.kind === "tryRemove";
}

/** See `#wrong`, for a write of ClickHouse Keeper. */
function wrongKeeperWrite(
  znodes: ZnodeHistory,
  request: KeeperRequest,
  error: number,
  zxid: number,
  created: string | null,
): string | null {
  const { path } = request;
  const before = znodes.at(path, zxid - 1);
  const after = znodes.at(path, zxid);
  const children = znodes.childrenAt(path, zxid - 1).length;
  switch (request.kind) {
    case "createIfNotExists": {
      if (error !== ErrorCode.ok) return before === null ? null : `answered ${error}, and it is there`;
      if (created !== path) return `created ${created}`;
      const expected = before === null ? request.data : before.data;
      return after?.data === expected ? null : `has "${after?.data}", not "${expected}"`;
    }
    case "tryRemove": {
      if (error !== ErrorCode.ok) return `answered ${error}`;
      const isRemovable = children === 0 && (request.version === -1 || before?.version === request.version);
      if (before === null || isRemovable) return after === null ? null : "it is still there";
      return after === null ? "deleted it, although it has another version or children" : null;
    }
    case "removeRecursive": {
      const size = sizeOf(znodes, path, zxid - 1);
      const isAllowed = size <= Math.max(request.limit, 1);
      if (error === ErrorCode.ok && after !== null) return "it is still there";
      if (error === ErrorCode.ok) return isAllowed ? null : `deleted ${size} znodes`;
      return error === ErrorCode.notEmpty && !isAllowed ? null : `answered ${error} for ${size} znodes`;
    }
  }
}

/** @returns The number of znodes at the path and below. */
function sizeOf(znodes: ZnodeHistory, path: string, zxid: number): number {
  if (znodes.at(path, zxid) === null) return 0;
  return znodes.childrenAt(path, zxid).reduce(
    (sum, name) => sum + sizeOf(znodes, `${path}/${name}`, zxid),
    1,
  );
}
