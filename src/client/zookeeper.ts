import type { Acl } from "../protocol/acl.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Stat } from "../protocol/stat.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type {
  AddWatchMode,
  ClientState,
  Created,
  CreateOptions,
  DataInput,
  DeleteOptions,
  Identity,
  NodeAcl,
  NodeChildren,
  NodeContent,
  RawReply,
  ReadOp,
  ReadResult,
  ReconfigRequest,
  RemoveWatchesOptions,
  StateChange,
  TransactionResult,
  WatcherType,
  WatchEvent,
  WatchListener,
  WatchOption,
} from "./types.ts";

/**
 * A session with a ZooKeeper ensemble.
 *
 * The server executes requests in the order in which they were made. Those made in one turn of the event loop
 * are sent together.
 *
 * If the connection breaks, requests in flight fail with `ConnectionLossError`; the client never repeats
 * them. New requests wait for the next connection, as long as the session may live (before the first session:
 * one session timeout).
 *
 * Methods reject with a subclass of `ZkError`, such as `BadVersionError`. An omitted `version`, or -1,
 * matches any version.
 *
 * Watches survive reconnects. A program sees events and replies in the order in which the server sent them.
 */
export interface ZooKeeper extends AsyncDisposable {
  readonly state: ClientState;
  /** The session's id; 0n before the first session. */
  readonly sessionId: SessionId;
  /** The session's password, 16 bytes. */
  readonly sessionPassword: Uint8Array;
  /** The negotiated session timeout in ms; the requested timeout until a session is established. */
  readonly sessionTimeoutMs: number;
  /**
   * Estimates when the session would expire if the connection were lost now. In ms of the client's
   * monotonic clock (`performance.now()`); -Infinity without a session.
   *
   * It is the time at which the newest answered request was sent, plus the session timeout. Replies to
   * requests and pings extend it, so read it again before you stop work. To allow for clock drift, stop a
   * twentieth of the session timeout earlier.
   *
   * The session can expire earlier if the server has lost its leader and still replies: Zoon does so for up
   * to 30 % of the session timeout, Apache for `syncLimit` ticks. The locks of `zoon/recipes` allow for that.
   */
  readonly leaseEndMs: number;
  /** The newest zxid in any reply. */
  readonly lastZxid: Zxid;
  /** `host:port` of the connected server, or null. */
  readonly server: string | null;
  /** The prefix that is added to all paths; "" for none. */
  readonly chroot: string;

  /**
   * Calls `listener` at every change of state.
   * @returns A function that removes it.
   */
  onState(listener: (change: StateChange) => void): () => void;
  /**
   * Resolves when a server serves the session.
   *
   * @param timeoutMs How long to wait. Default: without limit.
   * @throws {ConnectionLossError} No server served the session within `timeoutMs`.
   * @throws {ZkError} The session has ended.
   */
  connected(timeoutMs?: number): Promise<void>;
  /**
   * Ends the session. Earlier requests are answered first, then the server deletes the session's ephemerals.
   * If no server can be reached, the session expires. Never rejects.
   */
  close(): Promise<void>;

  /**
   * Creates a znode.
   *
   * @param data Null by default.
   * @throws {NodeExistsError}
   * @throws {NoNodeError} The parent is missing.
   * @throws {InvalidAclError}
   */
  create(path: string, data?: DataInput, options?: CreateOptions): Promise<Created>;
  /**
   * Deletes a znode.
   * @throws {NoNodeError}
   * @throws {BadVersionError}
   * @throws {NotEmptyError}
   */
  delete(path: string, version?: number): Promise<void>;
  /**
   * With `{ recursive: true }`, deletes a znode and its descendants.
   * @throws {NoNodeError}
   */
  delete(path: string, options: DeleteOptions): Promise<void>;
  /**
   * Looks for a znode.
   * @returns Its Stat, or null if it does not exist. A watch is set in both cases.
   */
  exists(path: string, options?: WatchOption): Promise<Stat | null>;
  /**
   * Reads a znode.
   *
   * @throws {NoNodeError} No watch is set then.
   * @example const { text, stat } = await zk.getData("/greeting");
   * @example const { port } = (await zk.getData("/config")).json<{ port: number }>();
   */
  getData(path: string, options?: WatchOption): Promise<NodeContent>;
  /**
   * Replaces a znode's data.
   * @throws {NoNodeError}
   * @throws {BadVersionError}
   */
  setData(path: string, data: DataInput, version?: number): Promise<Stat>;
  /**
   * Reads a znode's ACL; needs READ or ADMIN.
   * @throws {NoNodeError}
   */
  getAcl(path: string): Promise<NodeAcl>;
  /**
   * Replaces a znode's ACL.
   *
   * @param version Compared with the Stat's `aversion`.
   * @throws {InvalidAclError}
   * @throws {BadVersionError}
   * @throws {NoNodeError}
   */
  setAcl(path: string, acl: readonly Acl[], version?: number): Promise<Stat>;
  /**
   * Lists a znode's children.
   * @throws {NoNodeError} No watch is set then.
   */
  getChildren(path: string, options?: WatchOption): Promise<NodeChildren>;
  /**
   * Waits until this session's server has applied all that was committed when the leader got this request.
   */
  sync(path?: string): Promise<void>;
  /** Lists this session's ephemeral znodes whose paths begin with `prefix`. The chroot is not applied. */
  getEphemerals(prefix?: string): Promise<string[]>;
  /**
   * Counts a znode's descendants.
   * @throws {NoNodeError}
   */
  getAllChildrenNumber(path: string): Promise<number>;
  /** Reads the ids of this client, as the server knows them. */
  whoAmI(): Promise<Identity[]>;
  /**
   * Adds an id to this session. The client sends it again at each reconnect.
   *
   * @throws {AuthFailedError} The server refused it. The session has ended then, as with every ZooKeeper
   *   client.
   */
  addAuth(scheme: string, auth: string | Uint8Array): Promise<void>;
  /** Reads the ensemble's members, as text. The chroot is not applied. */
  getConfig(options?: WatchOption): Promise<NodeContent>;
  /**
   * Changes the ensemble's members.
   * @throws {ReconfigDisabledError}
   * @throws {UnimplementedError} On a standalone server.
   */
  reconfig(request: ReconfigRequest): Promise<NodeContent>;

  /** Begins a transaction: either all of its operations are applied, or none. */
  multi(): Transaction;
  /** Sends several reads in one request. Each read succeeds or fails independently. */
  multiRead(reads: readonly ReadOp[]): Promise<ReadResult[]>;

  /** Sets a watch that stays until it is removed. Adding the same listener again changes nothing. */
  addWatch(path: string, mode: AddWatchMode, listener: WatchListener): Promise<void>;
  /**
   * Sets a persistent watch and returns its events as a stream. Resolves when the server has set the watch.
   *
   * @example for await (const event of await zk.watch("/a", { recursive: true })) console.log(event.path);
   */
  watch(path: string, options?: { readonly recursive?: boolean | undefined }): Promise<WatchStream>;
  /**
   * Removes watches; their listeners get a last `…WatchRemoved` event.
   * @throws {NoWatcherError}
   */
  removeWatches(path: string, type?: WatcherType, options?: RemoveWatchesOptions): Promise<void>;

  /**
   * Sends a request that this client does not know.
   * @param body All bytes after the header.
   * @throws {ZkError}
   */
  rawRequest(opCode: number, body: Uint8Array): Promise<RawReply>;
}

/**
 * A transaction under construction. Nothing is sent before `commit`.
 *
 * @example await zk.multi().check("/a", 3).setData("/a/b", "x").delete("/a/c").commit();
 */
export interface Transaction {
  /** Number of operations added so far. */
  readonly size: number;
  /** Fails the transaction unless the znode has this version. */
  check(path: string, version: number): Transaction;
  /** Creates a znode. */
  create(path: string, data?: DataInput, options?: CreateOptions): Transaction;
  /** Replaces a znode's data. */
  setData(path: string, data: DataInput, version?: number): Transaction;
  /** Deletes a znode. */
  delete(path: string, version?: number): Transaction;
  /**
   * Sends the transaction. It can be sent again.
   *
   * @returns One result per operation.
   * @throws {MultiError} Names the operation that failed; nothing was done.
   */
  commit(): Promise<TransactionResult[]>;
}

/**
 * Events of one persistent watch. The stream ends when `return` is called (a loop's `break` does that) or the
 * client is closed. It throws `SessionExpiredError` when the session expires, and `WatchOverflowError` when
 * 65,536 events wait to be read.
 */
export interface WatchStream extends AsyncIterableIterator<WatchEvent>, AsyncDisposable {
  /** The path given to `watch()`. */
  readonly path: string;
  /** Removes the watch and ends the stream. */
  return(): Promise<IteratorResult<WatchEvent>>;
}
