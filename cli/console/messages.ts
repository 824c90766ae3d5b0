/**
 * What the console's page and its server tell each other, as JSON. Types only: the page imports this file,
 * too.
 */
import type { EnsembleView } from "./ensemble_messages.ts";

export interface TreeRow {
  readonly path: string;
  readonly name: string;
  /** 0 for the root. */
  readonly depth: number;
  readonly isOpen: boolean;
  /** Null if the znode was deleted a moment ago. */
  readonly info: RowInfo | null;
}

/** What a line of the tree says about a znode. */
export interface RowInfo {
  readonly children: number;
  readonly dataBytes: number;
  readonly kind: ZnodeKind;
  /** The console may not read it, so the rest is not known. */
  readonly isHidden: boolean;
}

/** "lasting" is any kind but ephemeral. Apache's servers do not tell which one. */
export type ZnodeKind = "lasting" | "persistent" | "ephemeral" | "container" | "ttl";

/** Asks for a part of the tree as it looks with these znodes open. */
export interface RowsRequest {
  readonly open: readonly string[];
  readonly from: number;
  readonly count: number;
  /** A path to find. If it is visible, the part of the tree around it is sent instead. */
  readonly find?: string;
}

export interface RowsReply {
  /** Lines of the whole tree with these znodes open. */
  readonly total: number;
  readonly from: number;
  readonly rows: readonly TreeRow[];
  /** Line of the path to find; null if it is not in the tree. */
  readonly found: number | null;
}

/** Everything about one znode. */
export interface ZnodeDetails {
  readonly path: string;
  readonly kind: ZnodeKind;
  /** Only for `ttl`. */
  readonly ttlMs: number | null;
  /** Base64; null if there is no data or it may not be read. */
  readonly data: string | null;
  /** Why the data cannot be shown; null if it can. */
  readonly dataProblem: string | null;
  readonly stat: ZnodeStat;
  readonly acl: readonly { readonly scheme: string; readonly id: string; readonly perms: string }[];
  /** Why the ACL cannot be shown; null if it can. */
  readonly aclProblem: string | null;
}

/** A Stat. 64-bit ids are hexadecimal, times in ms since 1970. */
export interface ZnodeStat {
  readonly czxid: string;
  readonly mzxid: string;
  readonly pzxid: string;
  readonly ctime: number;
  readonly mtime: number;
  readonly version: number;
  readonly cversion: number;
  readonly aversion: number;
  readonly ephemeralOwner: string;
  readonly dataLength: number;
  readonly numChildren: number;
}

/** What the servers tell of a session; null where it is not known. */
export interface SessionView {
  /** `host:port` of the client. */
  readonly client: string | null;
  /** The server that it is connected to. */
  readonly server: string | null;
  readonly timeoutMs: number | null;
  /** Time until it expires if its client stays silent. */
  readonly expiresInMs: number | null;
  /** Ephemeral znodes that end with it. */
  readonly ephemerals: number;
  /** Why its client is not known; null if it is. */
  readonly problem: string | null;
}

/** Sessions that watch a znode. */
export interface WatchersReply {
  readonly watchers: readonly Watcher[];
  readonly more: number;
  /** Why some may be missing; null if none are. */
  readonly problem: string | null;
}

export interface Watcher {
  readonly session: string;
  /** The parts of the znode that the session watches. */
  readonly parts: readonly ("data" | "children")[];
  /** True for the console's own session, which watches the znode that the page shows. */
  readonly isConsole: boolean;
  readonly client: string | null;
  readonly server: string;
}

/** Changes of a znode, the newest first. */
export interface HistoryReply {
  readonly changes: readonly HistoryEntry[];
  /** How many older ones are not listed. */
  readonly older: number;
  /** How far the logs reach, or why something may be missing; null if there is nothing to say. */
  readonly note: string | null;
}

export interface HistoryEntry {
  readonly atMs: number;
  /** The session that changed it. */
  readonly session: string;
  readonly kind: "create" | "delete" | "setData" | "setACL";
  /** Version of the data after the change; null if it did not change. */
  readonly version: number | null;
  /**
   * Base64 of the data after the change; null if it changed no data, or this session could not read it then.
   */
  readonly data: string | null;
}

/** Znodes that do not exist any more, the last deleted first. */
export interface DeletedReply {
  readonly znodes: readonly DeletedZnode[];
  readonly more: boolean;
  /** How far the logs reach, or why something may be missing; null if there is nothing to say. */
  readonly note: string | null;
}

export interface DeletedZnode {
  readonly path: string;
  /** When it was deleted. */
  readonly atMs: number;
  /** Deleted znodes below it. */
  readonly below: number;
}

/** One line of the reply to a search. */
export type SearchLine =
  | { readonly kind: "found"; readonly path: string; readonly in: "name" | "data"; readonly excerpt: string }
  | { readonly kind: "progress"; readonly znodes: number }
  /** The last line. `limit` says what ended the search early. */
  | { readonly kind: "end"; readonly znodes: number; readonly unread: number; readonly limit: string | null };

/** A lock, an election, a service or the like, recognised by its znodes. */
export interface RecipeView {
  readonly path: string;
  readonly kind: RecipeKind;
  /** The participants, in the order of the line. */
  readonly members: readonly RecipeMember[];
  /** Number of further members that are not listed. */
  readonly more: number;
}

export type RecipeKind =
  | "lock"
  | "election"
  /** The znodes of a lock and of an election look the same. */
  | "lock or election"
  | "read-write lock"
  | "semaphore"
  | "group"
  | "service";

export interface RecipeMember {
  readonly name: string;
  /** The data as text, cut: an id or an address. */
  readonly label: string;
  readonly state: "holds" | "waits" | "member";
  /** When it joined the line, in ms since 1970. */
  readonly sinceMs: number;
  readonly session: string;
}

/** A znode that was written lately. */
export interface RecentChange {
  readonly path: string;
  readonly atMs: number;
  readonly kind: "created" | "written" | "deleted";
}

export interface RecipesReply {
  /** What changed in the last hour, the newest first, without ephemeral znodes. */
  readonly changes: readonly RecentChange[];
  readonly recipes: readonly RecipeView[];
  readonly znodes: number;
  /** What ended the scan early; null if all was seen. */
  readonly limit: string | null;
}

/** A change that the page asks for. Data is base64. */
export type WriteRequest =
  | { readonly op: "create"; readonly path: string; readonly data: string }
  /** Sets the data only if the znode still has this version. */
  | { readonly op: "set"; readonly path: string; readonly data: string; readonly version: number }
  | { readonly op: "delete"; readonly path: string; readonly version: number }
  /** Entries such as `digest:user:hash:cdrwa`. They are set only if the ACL still has this version. */
  | {
    readonly op: "setAcl";
    readonly path: string;
    readonly acl: readonly string[];
    readonly version: number;
  }
  /** Deletes whole subtrees. Refused if they have more than `znodes` znodes. */
  | { readonly op: "deleteAll"; readonly paths: readonly string[]; readonly znodes: number }
  /** Copies or moves the whole subtree. */
  | { readonly op: "copy" | "move"; readonly path: string; readonly to: string }
  /** Includes all that was below it. Refused unless exactly this many znodes are missing. */
  | { readonly op: "undelete"; readonly path: string; readonly znodes: number };

/** Size of the subtrees that a change would affect. */
export interface SubtreeSize {
  readonly znodes: number;
}

/** What putting a deleted znode back would do. */
export interface UndeletePlan {
  /** How many znodes would be created, with the first of their paths. */
  readonly znodes: number;
  readonly paths: readonly string[];
  /** How many exist again, and would stay as they are. */
  readonly kept: number;
}

/** State of the console's own session. */
export interface ConnectionView {
  readonly state: string;
  readonly server: string | null;
  readonly reason: string | null;
}

/** What the stream of events carries, by the event's name. */
export interface PageEvents {
  readonly hello: {
    readonly servers: string;
    readonly chroot: string;
    readonly mayWrite: boolean;
    /** The servers belong to a local ensemble. */
    readonly isLocal: boolean;
    /** Who has logged in; null if there is no login. */
    readonly user: string | null;
    /** The console can read the txn logs of a server. */
    readonly hasHistory: boolean;
    readonly version: string;
    /** Differs each time the console is started. */
    readonly started: string;
  };
  readonly session: ConnectionView;
  readonly ensemble: EnsembleView;
  /** Children of an open znode have changed, or the whole tree must be read again. */
  readonly tree: Record<string, never>;
  /** The znode that the page shows has changed. */
  readonly znode: { readonly path: string };
}
