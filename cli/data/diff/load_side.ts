/** Finds out what an operand of `zoon diff` means, and loads it. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { basename } from "node:path";
import { NoNodeError, ZkError } from "../../../mod.ts";
import { decodeText } from "../../../src/base/text.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { openAcl } from "../../../src/protocol/acl.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { encodeTxnBody, encodeTxnHeader } from "../../../src/protocol/txn.ts";
import type { TxnBody } from "../../../src/protocol/txn_types.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { readBackup } from "../../lib/server_files/read_backup.ts";
import type { CredentialFlags } from "../../lib/kit/connect/client_flags.ts";
import { readCredentials } from "../../lib/kit/connect/credentials.ts";
import { CliError, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { isServersOwn } from "../../lib/kit/explain_refusal.ts";
import { loadMoment } from "../../lib/server_files/load_moment.ts";
import { newTree } from "../../lib/kit/new_tree.ts";
import { isMoment } from "../../lib/kit/text/times.ts";
import { openSession } from "../../lib/kit/connect/session.ts";
import { placeIn, type ZnodeContent } from "../../lib/subtrees/subtree.ts";
import { readSubtree, type ZnodeCopy } from "../../lib/subtrees/subtree_copy.ts";
import { readDirectory } from "../../lib/subtrees/subtree_directory.ts";
import { isJsonFile, subtreeFromJson } from "../../lib/subtrees/subtree_json.ts";

/** Flags that apply to both sides. */
export interface SideFlags extends CredentialFlags {
  readonly dataDir?: string;
}

/** What `zoon shell export` wrote. */
export interface Export {
  /** The path that was exported; null for a directory, which does not tell it. */
  readonly path: string | null;
  readonly znodes: readonly ZnodeContent[];
}

/** @returns Null if the operand is no export. @throws {CliError} It is one, and has a mistake. */
export async function readExport(text: string): Promise<Export | null> {
  if (isJsonFile(text)) {
    try {
      return subtreeFromJson(decodeText(readFileSync(text)));
    } catch (error) {
      throw error instanceof CliError ? wrongUsage(`${text}: ${error.message}`) : error;
    }
  }
  if (!isExportedDirectory(text)) return null;
  return { path: null, znodes: (await readDirectory(text, { signal: new AbortController().signal })).znodes };
}

/** True for a directory that has files, and none that a server keeps. */
function isExportedDirectory(path: string): boolean {
  const serverFile = /^(?:version-2(?:\..*)?|zoo\.cfg|myid|(?:snapshot|log)\.[0-9a-f]+(?:\.gz|\.snappy)?)$/;
  try {
    const names = readdirSync(path);
    return names.length > 0 && ![basename(path), ...names].some((name) => serverFile.test(name));
  } catch {
    return false;
  }
}

/**
 * @returns A tree with the export at `path`, where `import` would put it. If `path` names a part of what was
 *   exported, the export stays at its own path.
 */
export function placeExport({ path: own, znodes }: Export, path: string): DataTree {
  const isPart = own !== null &&
    (path.startsWith(`${own}/`) || znodes.some(({ relativePath }) => placeIn(own, relativePath) === path));
  return buildTree(isPart ? own : path, znodes);
}

/**
 * @param text A data directory, a snapshot or backup file, servers, or else a moment of the server in
 *   `dataDir`.
 * @param path Of a running ensemble only this subtree is read.
 * @throws {CliError} If it is none of these, or cannot be read.
 */
export async function loadSide(text: string, path: string, flags: SideFlags): Promise<DataTree> {
  const found = statSync(text, { throwIfNoEntry: false });
  if (found?.isDirectory()) return await loadMoment(text, "now");
  if (found !== undefined) return readBackup(text, newTree(false)).tree;
  if (isConnectionString(text)) return await readEnsemble(text, path, flags);
  if (text.includes("/")) throw wrongUsage(`${text} does not exist`);
  if (!await isMoment(text)) {
    throw wrongUsage(`"${text}" is no file or directory here, no host:port, and no time such as "2h ago"`);
  }
  return await loadMoment(flags.dataDir, text);
}

/** True if an operand names a running ensemble. */
export function isEnsemble(text: string): boolean {
  return !existsSync(text) && isConnectionString(text);
}

/** True for `host:port,…`, and neither for `14:00` nor for `2026-12-21T08:00`. */
function isConnectionString(text: string): boolean {
  return /^\S+:\d+(,|\/|$)/.test(text) && !/^\d+[:-]/.test(text);
}

/** @returns A tree of what a client sees. It has no times and versions. */
async function readEnsemble(servers: string, path: string, flags: CredentialFlags): Promise<DataTree> {
  const client = await openSession(servers, {
    ...readCredentials(flags),
    // A single server may be a mirror, which is read-only. Among several, a read-only one is cut off and
    // would show old data.
    readOnlyAllowed: !servers.includes(","),
  });
  try {
    return buildTree(path, await readSubtree(client, path, new AbortController().signal));
  } catch (error) {
    if (error instanceof NoNodeError) return newTree(false);
    throw error instanceof ZkError ? failure(`${servers}: ${error.path ?? path}: ${error.reason}`) : error;
  } finally {
    await client.close();
  }
}

function buildTree(path: string, znodes: readonly (ZnodeContent & Partial<ZnodeCopy>)[]): DataTree {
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
    create(path.slice(0, slash), { data: null, acl: openAcl }, 0n);
  }
  for (const znode of znodes) {
    const place = placeIn(path, znode.relativePath);
    if (place !== "/") create(place, znode, znode.stat?.ephemeralOwner ?? 0n);
  }
  // A create does not set these: a new tree has them already, or computes their data (the usage of quotas).
  for (const { relativePath, data, acl } of znodes) {
    const place = placeIn(path, relativePath);
    if (place !== "/" && !isServersOwn(place)) continue;
    apply({ type: OpCode.setData, path: place, data, version: 0 });
    apply({ type: OpCode.setACL, path: place, acl, aversion: 0 });
  }
  return tree;
}
