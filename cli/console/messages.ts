/**
 * What the console's page and its server tell each other, as JSON. Types only: the page imports this file,
 * too.
 */
import type { Stat } from "../../src/protocol/stat.ts";
import type { EnsembleView } from "./ensemble_messages.ts";

export interface TreeRow {
  readonly path: string;
  readonly name: string;
  /** Depth of the znode in the tree; 0 for the root. */
  readonly depth: number;
  readonly isOpen: boolean;
  /** Null if the znode was deleted a moment ago. */
  readonly info: RowInfo | null;
}

/** The details that a tree row shows about a znode. */
export interface RowInfo {
  readonly children: number;
  readonly dataBytes: number;
  readonly kind: ZnodeKind;
  /** True if the console may not read the znode. The other fields are then unknown. */
  readonly isHidden: boolean;
}

/**
 * "lasting" means any non-ephemeral kind. It is used for Apache's servers, which do not report the exact
 * kind.
 */
export type ZnodeKind = "lasting" | "persistent" | "ephemeral" | "container" | "ttl";

/** Requests a range of the tree's lines, given which znodes are expanded. */
export interface RowsRequest {
  readonly open: readonly string[];
  readonly from: number;
  readonly count: number;
  /** A path to locate. If the path is visible, the rows around it are sent instead of the requested range. */
  readonly find?: string;
  /** The znodes that the user has marked. */
  readonly marked?: readonly string[];
}

export interface RowsReply {
  /** Total number of lines with these znodes expanded. */
  readonly total: number;
  readonly from: number;
  readonly rows: readonly TreeRow[];
  /** Line number of the path in {@link RowsRequest.find}; null if that path is not in the tree. */
  readonly found: number | null;
  /** The marked znodes that do not exist. */
  readonly missing: readonly string[];
}

/** Everything about one znode. */
export interface ZnodeDetails {
  readonly path: string;
  readonly kind: ZnodeKind;
  /** The znode's TTL in ms; null unless `kind` is "ttl". */
  readonly ttlMs: number | null;
  /** The data in base64; null if there is no data, or no permission to read it. */
  readonly data: string | null;
  /** Why the data cannot be shown; null if it can. */
  readonly dataProblem: string | null;
  readonly stat: ZnodeStat;
  readonly acl: readonly { readonly scheme: string; readonly id: string; readonly perms: string }[];
  /** Why the ACL cannot be shown; null if it can. */
  readonly aclProblem: string | null;
}

type StatId = "czxid" | "mzxid" | "pzxid" | "ephemeralOwner";

/** A Stat whose 64-bit ids are hexadecimal. */
export type ZnodeStat = Omit<Stat, StatId> & Readonly<Record<StatId, string>>;

/** What the servers report about a session. Unknown fields are null. */
export interface SessionView {
  /** `host:port` of the client. */
  readonly client: string | null;
  /** The server that the session's client is connected to. */
  readonly server: string | null;
  readonly timeoutMs: number | null;
  /** Time until the session expires if its client stays silent. */
  readonly expiresInMs: number | null;
  /** Number of ephemeral znodes that the session owns. */
  readonly ephemerals: number;
  /** Why the session's client is unknown; null if the client is known. */
  readonly problem: string | null;
  /** Which answers of the servers are missing; null if none is. */
  readonly note: string | null;
}

/** Sessions that watch a znode. */
export interface WatchersReply {
  readonly watchers: readonly Watcher[];
  readonly more: number;
  /** Why some watchers may be missing; null if none are. */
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
  /** Number of older changes that are not listed. */
  readonly older: number;
  /** A note on how far back the txn logs go, or why changes may be missing; null if none is needed. */
  readonly note: string | null;
}

export interface HistoryEntry {
  readonly atMs: number;
  /** The session that made the change. */
  readonly session: string;
  readonly kind: "create" | "delete" | "setData" | "setACL";
  /** Version of the data after the change; null if it did not change. */
  readonly version: number | null;
  /**
   * Base64 of the data after the change; null if it changed no data, or this session could not read it then.
   */
  readonly data: string | null;
  /** True if the data was null. `data` is then empty. */
  readonly isNull?: true;
}

/** Deleted znodes, most recently deleted first. */
export interface DeletedReply {
  readonly znodes: readonly DeletedZnode[];
  readonly more: boolean;
  /** A note on how far back the txn logs go, or why deletions may be missing; null if none is needed. */
  readonly note: string | null;
}

export interface DeletedZnode {
  readonly path: string;
  /** When the znode was deleted, in ms since 1970. */
  readonly atMs: number;
  /** Number of deleted descendants. */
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
  /** The participants, in queue order. */
  readonly members: readonly RecipeMember[];
  /** Number of further members that are not listed. */
  readonly more: number;
  /** True if the members have the layouts of libraries that may ignore each other. */
  readonly isMixed?: boolean;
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
  /** The data as truncated text: an id or an address. Null if the znode may not be read. */
  readonly label: string | null;
  readonly state: "holds" | "may hold" | "waits" | "member" | "disabled";
  /** When the participant joined the queue, in ms since 1970. */
  readonly sinceMs: number;
  /** Null if the znode may not be read, or is a static instance of a service. */
  readonly session: string | null;
}

/** A recently written znode. */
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
  /** Number of znodes that could not be read. Recipes below them are missing. */
  readonly unread: number;
  /** Why the scan ended early; null if it covered the whole tree. */
  readonly limit: string | null;
}

/** The state of a znode that a change is based on. A znode that is created anew repeats its versions. */
export interface ZnodeVersion {
  readonly czxid: string;
  /** The version of the data, or that of the ACL if the ACL is changed. */
  readonly version: number;
}

/** A change that the page asks for. Data is base64. */
export type WriteRequest =
  | { readonly op: "create"; readonly path: string; readonly data: string }
  | { readonly op: "set"; readonly path: string; readonly data: string | null } & ZnodeVersion
  /** Entries such as `digest:user:hash:cdrwa`. */
  | { readonly op: "setAcl"; readonly path: string; readonly acl: readonly string[] } & ZnodeVersion
  /** Deletes whole subtrees. */
  | { readonly op: "deleteAll"; readonly paths: readonly string[] }
  /** Copies or moves the whole subtree. */
  | { readonly op: "copy" | "move"; readonly path: string; readonly to: string }
  /** Restores what the last deletion of a subtree removed. */
  | { readonly op: "undelete"; readonly path: string }
  /** Restores what a deletion in this console removed. It needs no preview. */
  | { readonly op: "undo"; readonly deletion: Deletion };

/** The result of a dry run. */
export interface Preview {
  /** Number of znodes that the change affects. */
  readonly znodes: number;
  /** The first few znodes that a restore creates. */
  readonly paths?: readonly string[];
  readonly warnings?: readonly string[];
  /** What the dry run saw. The write sends it back, and is refused if that has changed. */
  readonly seen?: string;
}

/** The result of a write. */
export interface Written {
  /** Why the write failed, and what it has done; absent if it succeeded. */
  readonly problem?: string;
  /** What went otherwise than the preview said. */
  readonly losses?: readonly string[];
  readonly deletion?: Deletion;
}

/** The body of an error response. */
export interface Failure {
  readonly problem: string;
  /** Present if a write has failed after its dry run had passed. */
  readonly written?: Written;
}

/** What is needed to undo one deletion. */
export interface Deletion {
  /** The roots of the deleted subtrees. */
  readonly paths: readonly string[];
  /** The roots that the page can put back. */
  readonly restorable: readonly string[];
  /** The session that deleted them, and the range of its txns. */
  readonly session: string;
  readonly firstZxid: number;
  /** Absent if the outcome is unknown. */
  readonly lastZxid?: number;
  /** What cannot be restored. */
  readonly warnings: readonly string[];
}

/** State of the console's own session. */
export interface ConnectionView {
  readonly state: string;
  readonly server: string | null;
  readonly reason: string | null;
}

/** The payload of each server-sent event, by event name. */
export interface PageEvents {
  readonly hello: {
    readonly servers: string;
    readonly chroot: string;
    readonly mayWrite: boolean;
    /** True if the servers belong to a local ensemble. */
    readonly isLocal: boolean;
    /** Name of the logged-in user; null if the console requires no login. */
    readonly user: string | null;
    /** True if the console can read the txn logs of a server. */
    readonly hasHistory: boolean;
    readonly version: string;
  };
  readonly session: ConnectionView;
  readonly ensemble: EnsembleView;
  /** Sent when the children of an expanded znode have changed, or when the whole tree must be reloaded. */
  readonly tree: Record<string, never>;
  /** The znode that the page shows has changed. */
  readonly znode: { readonly path: string };
}
