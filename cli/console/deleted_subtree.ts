/**
 * Reads a deleted subtree from the files of a server. This loads the server's whole tree as it was before the
 * deletion, which may take gigabytes of memory, so another process does it and prints the znodes.
 */
import { z } from "zod";
import { nodeDisk } from "../../src/io/disk/node_disk.ts";
import { noZnode } from "../../src/tree/znode_store.ts";
import { loadZxid } from "../lib/server_data/look_back/load_moment.ts";
import { findStorage } from "../lib/server_data/server_storage.ts";
import { failure } from "../lib/kit/errors.ts";
import { LineOutput } from "../lib/kit/output.ts";
import { hex } from "../lib/kit/text/hex.ts";
import { ephemeralError, loadTreeBeforeDeletion } from "../lib/subtrees/before_deletion.ts";
import { listAncestorPaths } from "../lib/subtrees/nested_paths.ts";
import { listZnodes, readZnodeAt } from "../lib/subtrees/tree_znodes.ts";
import { printedAcl, readJsonLines } from "./zoon_process.ts";
import type { ServerFiles } from "./znode_history.ts";
import type { ZnodeContent } from "../lib/subtrees/subtree.ts";

const timeMaxMs = 60_000;
/** Maximum number of znodes in the subtree: all of them are in memory at once. */
const znodesMax = 100_000;

const line = z.object({
  relativePath: z.string(),
  data: z.base64().nullable(),
  acl: printedAcl,
  kind: z.union([z.literal("persistent"), z.literal("container"), z.object({ ttlMs: z.number() })])
    .optional(),
  sequence: z.number().optional(),
});

/**
 * The other process: prints the ancestors of a znode, the znode, and all that was below it before it was last
 * deleted. Ephemerals are left out.
 *
 * @param path As the server has it, without a chroot.
 * @param at The zxid of the state to print, in place of the one before the last deletion.
 * @throws {CliError} It was not found. The message says why.
 */
export function printDeletedSubtree(
  path: string,
  at: number | undefined,
  { logs, snapshots }: ServerFiles,
): void {
  const dirs = { logs: findStorage(logs).dirs.logs, snapshots: findStorage(snapshots).dirs.snapshots };
  const files = { disk: nodeDisk, dirs };
  const tree = at === undefined
    ? loadTreeBeforeDeletion(files, path)?.tree
    : loadZxid(files, at, `zxid ${hex(at)}`);
  if (tree === undefined) throw failure(`The logs have no deletion of ${path}`);
  if (tree.store.findPath(path) === noZnode) throw failure(`${path} did not exist at that time`);
  const output = new LineOutput();
  const print = ({ data, ...znode }: ZnodeContent) =>
    output.print(`${JSON.stringify({ ...znode, data: data && data.toBase64() })}\n`);
  for (const ancestor of listAncestorPaths(path)) print(readZnodeAt(tree, ancestor));
  for (const znode of listZnodes(tree, path)) print(znode);
  output.end();
}

/**
 * Starts the other process and reads what it prints.
 *
 * @returns The ancestors by their paths, and the subtree with parents before their children.
 * @throws {CliError} It cannot be found, or is too large; says why.
 */
export async function readDeletedSubtree(
  path: string,
  at: number | undefined,
  { logs, snapshots }: ServerFiles,
  signal: AbortSignal,
): Promise<{ ancestors: ReadonlyMap<string, ZnodeContent>; subtree: ZnodeContent[] }> {
  const args = ["console", "--print-deleted", path, "--log-dir", logs, "--snapshot-dir", snapshots];
  if (at !== undefined) args.push("--at", String(at));
  const znodes: ZnodeContent[] = [];
  const { exitCode, messages } = await readJsonLines(args, { timeout: timeMaxMs, signal }, (value) => {
    if (znodes.length === znodesMax) {
      throw failure(`The subtree had more than ${znodesMax} znodes. Restore it with zoon undelete.`);
    }
    const { data, ...znode } = line.parse(value);
    znodes.push({ ...znode, data: data === null ? null : Buffer.from(data, "base64") });
  });
  if (exitCode === null) {
    throw failure(`Reading the files took longer than ${timeMaxMs / 1000} s. Use zoon undelete.`);
  }
  if (exitCode !== 0) throw failure(messages);
  const ancestors = new Map(listAncestorPaths(path).map((ancestor, at) => [ancestor, znodes[at]]));
  if (znodes.length === ancestors.size) throw ephemeralError(path);
  return { ancestors, subtree: znodes.slice(ancestors.size) };
}
