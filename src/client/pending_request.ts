import { JuteError, type JuteReader } from "../jute/reader.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { withChroot } from "./connection_string.ts";
import { ConnectionLossError, createZkError, describeRefusal, type InnerDetails, ZkError } from "./errors.ts";
import { findNeed } from "./releases.ts";
import type { WatchListener } from "./types.ts";
import type { WatchKind, WatchRegistry } from "./watch_registry.ts";

/** Describes one type of request: its opcode, and how its reply is handled. */
export interface RequestKind<T> {
  /** The method's name, for errors. */
  readonly op: string;
  readonly code: number;
  /** True for a write: if its reply is lost, the server may still have applied it. */
  readonly writes?: true;
  /** True if the path is sent as it is, without the chroot before it. */
  readonly ignoresChroot?: true;
  /** Decodes the body of a successful reply. If it throws a `ZkError`, the request fails with that error. */
  decode(reader: JuteReader, request: PendingRequest<T>): T;
  /** The kind of watch to register for the request's listener if the request succeeds. */
  readonly watch?: WatchKind;
  /** Set if NONODE counts as success: the value to return then, and the kind of watch to register. */
  readonly ifMissing?: { readonly value: T; readonly watch: WatchKind };
  /** Says which release of ZooKeeper the request needs, if its opcode alone does not tell. */
  readonly findNeed?: (() => string | undefined) | undefined;
  /** Retries with a fallback method after `error`. Returns undefined if there is no fallback. */
  retry?(error: ZkError, request: PendingRequest<T>): Promise<T> | undefined;
}

/** A request that is waiting for its reply. */
export class PendingRequest<T = unknown> {
  readonly kind: RequestKind<T>;
  /** The path as the caller gave it; null for operations without one. */
  readonly path: string | null;
  /** The path including the chroot. */
  readonly serverPath: string;
  /** The chroot, which is removed from paths in the reply. */
  readonly chroot: string;
  readonly listener: WatchListener | undefined;
  xid = 0;
  /** Length of the request's frame. */
  bytes = 0;
  /** The zxid of the reply. */
  zxid: Zxid = 0;
  #resolve: ((value: unknown) => void) | undefined;
  #reject: ((error: ZkError) => void) | undefined;

  constructor(kind: RequestKind<T>, path: string | null = null, chroot = "", listener?: WatchListener) {
    this.kind = kind;
    this.path = path;
    this.serverPath = withChroot(kind.ignoresChroot ? "" : chroot, path ?? "");
    this.chroot = chroot;
    this.listener = listener;
  }

  /** @returns A promise of the result. Call this method at most once; internal requests never call it. */
  promise(): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      this.#resolve = resolve as (value: unknown) => void;
      this.#reject = reject;
    });
  }

  /** Settles the request with its reply. The header has been read already. */
  answer(code: number, zxid: Zxid, reader: JuteReader, watches: WatchRegistry): void {
    const { kind } = this;
    this.zxid = zxid;
    if (code === ErrorCode.noNode && kind.ifMissing !== undefined) {
      return this.#succeed(kind.ifMissing.value, kind.ifMissing.watch, watches);
    }
    if (code !== ErrorCode.ok) {
      const error = this.#toError(code);
      const retried = kind.retry?.(error, this);
      return retried === undefined ? this.#reject?.(error) : this.#resolve?.(retried);
    }
    try {
      this.#succeed(kind.decode(reader, this), kind.watch, watches);
    } catch (error) {
      if (error instanceof ZkError) return this.#reject?.(error);
      if (!(error instanceof JuteError)) throw error;
      this.fail(ErrorCode.marshallingError, {
        reason: `the reply cannot be decoded: ${error.message}`,
        cause: error,
        mayHaveHappened: kind.writes === true,
      });
    }
  }

  fail(code: number, why: Omit<InnerDetails, "op" | "path">): void {
    this.#reject?.(createZkError(code, { op: this.kind.op, path: this.path, ...why }));
  }

  /** Fails with a `ConnectionLossError`. */
  failWithConnectionLoss(mayHaveHappened: boolean, why: Omit<InnerDetails, "op" | "path">): void {
    const details = { op: this.kind.op, path: this.path, ...why };
    this.#reject?.(new ConnectionLossError(mayHaveHappened, details));
  }

  #toError(code: number): ZkError {
    const { kind, path } = this;
    const chroot = kind.ignoresChroot ? "" : this.chroot;
    const need = kind.findNeed ?? (() => findNeed([kind.code]));
    return createZkError(code, describeRefusal(code, kind.op, path, chroot, need));
  }

  #succeed(value: T, list: WatchKind | undefined, watches: WatchRegistry): void {
    if (this.listener !== undefined && list !== undefined) watches.add(list, this.serverPath, this.listener);
    this.#resolve?.(value);
  }
}
