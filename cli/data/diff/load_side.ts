/** Determines the kind of a `zoon diff` operand, and loads it. */
import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { type Acl, NoNodeError, ZkError, type ZooKeeper } from "../../../mod.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import { srvScheme } from "../../../src/client/connection_string.ts";
import { inputBytesMax } from "../../../src/io/disk/read_input.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { openAcl } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { encodeTxnBody, encodeTxnHeader } from "../../../src/protocol/txn.ts";
import type { TxnBody } from "../../../src/protocol/txn_types.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { readBackup } from "../../lib/server_data/read_backup.ts";
import { readCredentials } from "../../lib/connect/credentials.ts";
import { CliError, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { isReservedPath } from "../../lib/kit/reserved_paths.ts";
import { loadCheckedMoment } from "../../lib/current_data/log_end.ts";
import { loadMoment } from "../../lib/server_data/look_back/load_moment.ts";
import { findStorage } from "../../lib/server_data/server_storage.ts";
import { chooseTargetData } from "../../lib/server_data/look_back/target_data.ts";
import { readNamedFile } from "../../lib/kit/files/read_named_file.ts";
import { type Logins, readLogins } from "../../lib/subtrees/logins.ts";
import { newTree } from "../../lib/server_data/new_tree.ts";
import { isTimeOrZxid } from "../../lib/kit/text/times.ts";
import { openSession } from "../../lib/connect/session.ts";
import { fetchAcl } from "../../lib/subtrees/acls.ts";
import { joinSubtreePath, type ZnodeContent } from "../../lib/subtrees/subtree.ts";
import { readSubtree, type ZnodeCopy } from "../../lib/subtrees/subtree_copy.ts";
import { readDirectory } from "../../lib/subtrees/subtree_directory.ts";
import { isJsonFile, startsLikeJson, subtreeFromJson } from "../../lib/subtrees/subtree_json.ts";
import { encodeStoredStat } from "./stored_stat.ts";
import type { DiffFlags } from "./command.ts";

const unreadableAcl: readonly Acl[] = [{ scheme: "world", id: "anyone", perms: 0 }];

/** What `zoon shell export` wrote. */
export interface Export {
  /** The path that was exported; null for a directory, which does not record it. */
  readonly path: string | null;
  readonly znodes: readonly ZnodeContent[];
}

export interface Side {
  readonly tree: DataTree;
  /** The logins of the session that read a running ensemble; present only if requested. */
  readonly logins?: Logins;
  /** True for a running server that does not tell which znodes are containers or have a TTL. */
  readonly hidesKinds?: boolean;
}

/** @returns Null if the operand is not an export. @throws {CliError} If it is an invalid export. */
export async function readExport(text: string): Promise<Export | null> {
  if (isJsonFile(text) || isPipe(text)) {
    const bytes = readNamedFile(text, inputBytesMax.export);
    if (!startsLikeJson(bytes)) {
      const problem = bytes.length === 0 ? "is empty" : "does not contain JSON";
      throw wrongUsage(`${text} ${problem}. A pipe can hold only an export; save a backup to a file first`);
    }
    try {
      return subtreeFromJson(bytes);
    } catch (error) {
      throw error instanceof CliError ? wrongUsage(`${text}: ${error.message}`) : error;
    }
  }
  if (!isExportedDirectory(text)) return null;
  return { path: null, znodes: (await readDirectory(text, { signal: new AbortController().signal })).znodes };
}

/** True for a pipe, such as a shell's `<(command)`. It can be read only once. */
function isPipe(path: string): boolean {
  const found = existsSync(path) ? statSync(path) : undefined;
  return found !== undefined && (found.isFIFO() || found.isSocket());
}

/** True for a non-empty directory that neither contains nor points to a server's data. */
function isExportedDirectory(path: string): boolean {
  try {
    if (readdirSync(path).length === 0 || /^version-2($|\.)/.test(basename(path))) return false;
  } catch {
    return false;
  }
  try {
    const { snapshots, logs } = findStorage(path).dirs;
    return listByZxid(nodeDisk, snapshots, "snapshot").length + listByZxid(nodeDisk, logs, "log").length ===
      0;
  } catch {
    // The directory has no server data, or has an invalid zoo.cfg.
    return !existsSync(join(path, "version-2"));
  }
}

/**
 * @returns A tree with the export at `path`, where `import` would put it. If `path` names a part of what was
 *   exported, the export stays at its own path.
 */
export function buildTreeFromExport({ path: own, znodes }: Export, path: string): DataTree {
  const isPart = own !== null &&
    (path.startsWith(`${own}/`) ||
      znodes.some(({ relativePath }) => joinSubtreePath(own, relativePath) === path));
  return buildTree(isPart ? own : path, znodes);
}

/**
 * @param text A data directory, a snapshot or backup file, servers, or else a moment of the server in
 *   `dataDir`.
 * @param other The other operand. If it names servers, a moment is one of their data.
 * @param path Of a running ensemble only this subtree is read.
 * @param withLogins Also ask a running ensemble for the logins of the session.
 * @throws {CliError} If it is none of these, or cannot be read.
 */
export async function loadSide(
  text: string,
  other: string,
  path: string,
  flags: DiffFlags,
  withLogins: boolean,
): Promise<Side> {
  const found = statSync(text, { throwIfNoEntry: false });
  if (found?.isDirectory()) return { tree: await loadMoment(text, "now") };
  if (found !== undefined) return readBackup(text, newTree(false));
  if (isConnectionString(text)) return await readEnsemble(text, path, flags, withLogins);
  if (text.includes("/")) throw wrongUsage(`${text} does not exist`);
  if (!await isTimeOrZxid(text)) {
    throw wrongUsage(
      `"${text}" is not an existing file or directory, a host:port, or a time such as "2h ago"`,
    );
  }
  const { dataDir } = isEnsemble(other) ? await chooseTargetData({ ...flags, server: other }) : flags;
  return { tree: await loadCheckedMoment(dataDir, text) };
}

/** True if an operand names a running ensemble. */
export function isEnsemble(text: string): boolean {
  return !existsSync(text) && isConnectionString(text);
}

/** True for `host:port,…` and `dns-srv://…`; false for times such as `14:00` and `2026-12-21T08:00`. */
function isConnectionString(text: string): boolean {
  return text.startsWith(srvScheme) || (/^\S+:\d+(,|\/|$)/.test(text) && !/^\d+[:-]/.test(text));
}

/** @returns The subtree at `path` as a client sees it. */
async function readEnsemble(
  servers: string,
  path: string,
  flags: DiffFlags,
  withLogins: boolean,
): Promise<Side> {
  await using client = await openSession(servers, {
    ...readCredentials(flags),
    // A single server may be a mirror, which is read-only. Among several, a read-only one is cut off and
    // would show old data.
    readOnlyAllowed: !servers.includes(","),
  });
  try {
    const logins = withLogins ? await readLogins(client) : null;
    // A server that lags behind could show data that another client has replaced.
    if (client.state !== "connectedReadOnly") await client.sync(path);
    const znodes = await readSubtree(client, path, new AbortController().signal).catch(
      (error: unknown): ZnodeCopy[] => {
        if (error instanceof NoNodeError) return [];
        throw error;
      },
    );
    // The digest covers /zookeeper itself, which a subtree at "/" leaves out.
    if (flags.stats && path === "/" && client.chroot === "") znodes.push(await readOwnFolder(client));
    const tree = buildTree(path, znodes, await readAclAbove(client, path));
    if (!flags.stats) return { tree, logins };
    for (const znode of znodes) {
      const ref = tree.store.findPath(joinSubtreePath(path, znode.relativePath));
      if (ref !== noZnode) tree.store.setStat(ref, encodeStoredStat(znode), 0);
    }
    return { tree, logins, hidesKinds: znodes.every(({ kind }) => kind === undefined) };
  } catch (error) {
    throw error instanceof ZkError ? failure(`${servers}: ${error.path ?? path}: ${error.reason}`) : error;
  }
}

async function readOwnFolder(client: ZooKeeper): Promise<ZnodeCopy> {
  const path = "/zookeeper";
  const [{ data, stat }, { acl }] = await Promise.all([client.getData(path), fetchAcl(client, path)]);
  return { relativePath: path, data, acl, stat };
}

/** @returns The ACL of a path's nearest existing ancestor. */
async function readAclAbove(client: ZooKeeper, path: string): Promise<readonly Acl[]> {
  try {
    return path === "/" ? openAcl : (await fetchAcl(client, parentPath(path))).acl;
  } catch (error) {
    return error instanceof NoNodeError ? await readAclAbove(client, parentPath(path)) : unreadableAcl;
  }
}

/** @param aclAbove ACL for the znodes above the path. */
function buildTree(
  path: string,
  znodes: readonly (ZnodeContent & Partial<ZnodeCopy>)[],
  aclAbove = openAcl,
): DataTree {
  const tree = newTree(false);
  const apply = (body: TxnBody, owner = 0n) => {
    const writer = new JuteWriter();
    encodeTxnHeader(writer, { clientId: owner, cxid: 0, zxid: 1, timeMs: 0, type: body.type });
    encodeTxnBody(writer, body);
    tree.apply(writer.bytes, 0, writer.length, null, null);
  };
  const create = (place: string, { data, acl }: Pick<ZnodeCopy, "data" | "acl">, owner: bigint) =>
    apply(
      { type: OpCode.create, path: place, data, acl, ephemeral: owner !== 0n, parentCVersion: -1 },
      owner,
    );
  for (let slash = path.indexOf("/", 1); slash > 0; slash = path.indexOf("/", slash + 1)) {
    create(path.slice(0, slash), { data: null, acl: aclAbove }, 0n);
  }
  apply({ type: OpCode.setACL, path: "/", acl: aclAbove, aversion: 0 });
  for (const znode of znodes) {
    const place = joinSubtreePath(path, znode.relativePath);
    if (place !== "/") create(place, znode, znode.stat?.ephemeralOwner ?? 0n);
  }
  // A create does not set the root or reserved znodes: a new tree already has them, or computes their
  // data (the usage of quotas).
  for (const { relativePath, data, acl } of znodes) {
    const place = joinSubtreePath(path, relativePath);
    if (place !== "/" && !isReservedPath(place)) continue;
    apply({ type: OpCode.setData, path: place, data, version: 0 });
    apply({ type: OpCode.setACL, path: place, acl, aversion: 0 });
  }
  return tree;
}
