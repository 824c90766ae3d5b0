/**
 * Finds the changes of a znode, and znodes that were deleted.
 *
 * Reading the logs checks no permissions. So each version of the data is shown only to those who could read
 * it then, and each name only to those who could list it, by the ACLs that the logs have for that time.
 * A znode's current or last ACL also protects all earlier versions at its path.
 */
import { NoAuthError, NoNodeError, type ZooKeeper } from "../../mod.ts";
import { withChroot } from "../../src/client/connection_string.ts";
import { ifMissing } from "../../src/client/errors.ts";
import { parentPath } from "../../src/protocol/path.ts";
import { type LoggedChange, searchLogs } from "./log_search.ts";
import type { DeletedReply, DeletedZnode, HistoryEntry, HistoryReply } from "./messages.ts";
import type { PastRights } from "./past_rights.ts";

const changesMax = 100;
const deletedMax = 200;

/** Directories of a server on this machine. */
export interface ServerFiles {
  /** The directory that holds the txn logs: dataLogDir if it is set, otherwise dataDir. */
  readonly logs: string;
  /** The server's dataDir. */
  readonly snapshots: string;
}

/** The location of the logs, and this session's path prefix in them. */
export interface LogSource {
  readonly files: ServerFiles;
  /** Prefix of all paths; "" for none. */
  readonly chroot: string;
  /** Decides whether this session may read a znode with an ACL found in the logs. */
  readonly mayRead: PastRights;
}

/** One znode at a path, from its creation to its deletion. */
interface Life {
  /** By its newest ACL. Undefined until the logs contain one: they may begin after it was created. */
  isReadable?: boolean;
  /** True if this session may read it by its last or current ACL, and each later znode by its last ACL. */
  mayShow?: boolean;
}

/** @throws {ZkError} If the znode's current ACL forbids reading. */
export async function readHistory(client: ZooKeeper, source: LogSource, path: string): Promise<HistoryReply> {
  const isThere = await checkReadPermission(client, path);
  const changes: { readonly entry: HistoryEntry; readonly isReadable?: boolean; readonly life: Life }[] = [];
  let count = 0;
  let life: Life = {};
  const note = await searchLogs(source.files.logs, withChroot(source.chroot, path), [], (change) => {
    count++;
    if (change.kind === "create") life = {};
    if (change.acl !== undefined) life.isReadable = source.mayRead(change.acl);
    changes.push({ entry: toHistoryEntry(change), isReadable: life.isReadable, life });
    if (changes.length > changesMax) changes.shift();
    if (change.kind !== "delete") return;
    // Earlier znodes at this path often had the same data.
    if (life.isReadable) life.mayShow = true;
    else for (const each of changes) each.life.mayShow = false;
    life = {};
  });
  // Otherwise the logs lack the znode's deletion, and may lack its last ACL.
  life.mayShow = isThere;
  return {
    // If the logs contain no ACL for a znode that exists, its current ACL applies to all changes.
    changes: changes.toReversed().map(({ entry, life, isReadable = life.isReadable === undefined }) =>
      isReadable && life.mayShow ? entry : { ...entry, data: null, isNull: undefined }
    ),
    older: count - changes.length,
    note,
  };
}

function toHistoryEntry({ time, session, kind, version, data }: LoggedChange): HistoryEntry {
  const hasData = kind === "create" || kind === "setData";
  return {
    atMs: Date.parse(time),
    session: `0x${session.replace(/^0x/, "")}`,
    kind,
    version: version ?? (kind === "create" ? 0 : null),
    data: hasData ? data ?? "" : null,
    isNull: hasData && data === undefined || undefined,
  };
}

/** @returns False if the znode does not exist any more. */
async function checkReadPermission(client: ZooKeeper, path: string): Promise<boolean> {
  // Sync first, since the connected server may not have seen a recent ACL change yet.
  await client.sync(path);
  return await client.getData(path).catch(ifMissing) !== null;
}

/**
 * Finds deleted znodes below a path. Ephemeral znodes are left out, because programs delete them in
 * normal use.
 *
 * @throws {ZkError} The path may not be read.
 */
export async function listDeletedZnodes(
  client: ZooKeeper,
  source: LogSource,
  path: string,
): Promise<DeletedReply> {
  await checkReadPermission(client, path);
  const deleted = new Map<string, DeletedZnode>();
  const ephemeral = new Set<string>();
  const names = new NameRights(path, source.mayRead);
  const note = await searchLogs(source.files.logs, withChroot(source.chroot, path), ["--below"], (change) => {
    const own = change.path.slice(source.chroot.length) || "/";
    const isVisible = names.applyChange(own, change);
    if (own === path) return;
    deleted.delete(own);
    if (change.ephemeral) ephemeral.add(own);
    if (change.kind !== "delete" || ephemeral.delete(own) || change.sessionEnded || !isVisible) return;
    deleted.set(own, { path: own, atMs: Date.parse(change.time), below: 0 });
  });
  for (const hidden of await names.findHiddenPaths(client, deleted.keys())) deleted.delete(hidden);
  const newest = groupBySubtree(deleted).reverse();
  return { znodes: newest.slice(0, deletedMax), more: newest.length > deletedMax, note };
}

/**
 * Tracks the ACLs in the logs, to decide who could see a name when it was deleted. That took READ on all its
 * ancestors.
 */
class NameRights {
  readonly #top: string;
  readonly #mayRead: PastRights;
  /** Whether each path is readable, as far as the logs tell. */
  readonly #isReadable = new Map<string, boolean>();
  /** Ancestors of a deleted znode whose ACL was unknown at the time of the deletion. */
  readonly #unknown = new Map<string, readonly string[]>();
  /** Znodes whose ACL may have changed since a deletion below them. */
  readonly #changed = new Set<string>();

  /** @param top The root of the subtree that is searched. */
  constructor(top: string, mayRead: PastRights) {
    this.#top = top;
    this.#mayRead = mayRead;
  }

  /** @returns False if the name of a deleted znode may not be shown. */
  applyChange(path: string, { kind, acl }: LoggedChange): boolean {
    if (acl !== undefined) this.#isReadable.set(path, this.#mayRead(acl));
    if (kind !== "setData") this.#changed.add(path);
    if (kind !== "delete") return true;
    this.#isReadable.delete(path);
    const above = this.#listAncestors(path);
    const unknown = above.filter((each) => !this.#isReadable.has(each));
    if (unknown.length > 0) this.#unknown.set(path, unknown);
    else this.#unknown.delete(path);
    return above.every((each) => this.#isReadable.get(each) !== false);
  }

  /**
   * Asks the server about znodes that are older than the logs.
   *
   * @returns Those of the paths whose names may not be shown.
   */
  async findHiddenPaths(client: ZooKeeper, paths: Iterable<string>): Promise<string[]> {
    const answers = new Map<string, Promise<boolean>>();
    const mayList = (path: string) => {
      const answer = answers.get(path) ?? client.getChildren(path).then(() => true, (error) => {
        if (error instanceof NoAuthError || error instanceof NoNodeError) return false;
        throw error;
      });
      answers.set(path, answer);
      return answer;
    };
    const hidden: string[] = [];
    for (const path of paths) {
      for (const above of this.#unknown.get(path) ?? []) {
        if (!this.#changed.has(above) && await mayList(above)) continue;
        hidden.push(path);
        break;
      }
    }
    return hidden;
  }

  /** @returns The ancestors of `path`, up to and including the root of the searched subtree. */
  #listAncestors(path: string): string[] {
    const above: string[] = [];
    let at = path;
    while (at !== this.#top && at !== "/") {
      at = parentPath(at);
      above.push(at);
    }
    return above;
  }
}

/** @returns Deleted subtrees, keyed by their root, in order of deletion. */
export function groupBySubtree(deleted: ReadonlyMap<string, DeletedZnode>): DeletedZnode[] {
  const counts = new Map<string, number>();
  for (const path of deleted.keys()) {
    let top = path;
    for (let at = path.lastIndexOf("/"); at > 0; at = path.lastIndexOf("/", at - 1)) {
      if (deleted.has(path.slice(0, at))) top = path.slice(0, at);
    }
    counts.set(top, (counts.get(top) ?? -1) + 1);
  }
  return [...deleted.values()].filter(({ path }) => counts.has(path))
    .map((znode) => ({ ...znode, below: counts.get(znode.path)! }));
}
