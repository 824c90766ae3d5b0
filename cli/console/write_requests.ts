/** Carries out the changes that the page asks for. */
import { z } from "zod";
import type { Acl, ZooKeeper } from "../../mod.ts";
import { createWithoutStat } from "../../src/client/internals.ts";
import { parseAclEntry } from "../lib/kit/text/acl_text.ts";
import { findLockout } from "../lib/subtrees/acls.ts";
import { failure } from "../lib/kit/errors.ts";
import { checkPath } from "../lib/kit/path_check.ts";
import { copySubtree, dropEphemerals, moveSubtree, readSubtree } from "../lib/subtrees/subtree_copy.ts";
import { deleteSubtree } from "../lib/subtrees/subtree_delete.ts";
import type { SubtreeSize } from "./messages.ts";
import { undelete } from "./undelete.ts";
import type { LogPlace } from "./znode_history.ts";
import { checkDataSize } from "../lib/kit/connect/large_requests.ts";
import { dropNestedPaths } from "../lib/subtrees/nested_paths.ts";

/** Maximum number of znodes in one copy: all of them are in memory at once. */
const copyMax = 100_000;

export const znodePath = z.string().max(10_000).refine((text) => {
  try {
    return checkPath(text) === text;
  } catch {
    return false;
  }
}, "is not a znode path");

const data = z.base64();
const version = z.int().min(0);

/** The shape of the page's `WriteRequest`. */
export const writeRequest = z.discriminatedUnion("op", [
  z.object({ op: z.literal("create"), path: znodePath, data }),
  z.object({ op: z.literal("set"), path: znodePath, data, version }),
  z.object({ op: z.literal("delete"), path: znodePath, version }),
  z.object({
    op: z.literal("setAcl"),
    path: znodePath,
    acl: z.array(z.string().max(1_000)).min(1).max(100),
    version,
  }),
  z.object({
    op: z.literal("deleteAll"),
    paths: z.array(znodePath).min(1).max(1_000),
    znodes: z.int().min(1),
  }),
  z.object({ op: z.enum(["copy", "move"]), path: znodePath, to: znodePath }),
  z.object({ op: z.literal("undelete"), path: znodePath, znodes: z.int().min(1) }),
]);

type Write = z.infer<typeof writeRequest>;

/**
 * @param findLogs Finds the logs from which deleted znodes come back.
 * @throws {ZkError} @throws {CliError} It was refused; the message says what is done and what is not.
 */
export async function write(
  client: ZooKeeper,
  change: Write,
  findLogs: () => Promise<LogPlace>,
  signal: AbortSignal,
): Promise<void> {
  if ("data" in change) await checkDataSize(client, change.path, Buffer.byteLength(change.data, "base64"));
  switch (change.op) {
    case "create":
      await createWithoutStat(client, change.path, Buffer.from(change.data, "base64"));
      return;
    case "set":
      await client.setData(change.path, Buffer.from(change.data, "base64"), change.version);
      return;
    case "delete":
      await client.delete(change.path, change.version);
      return;
    case "setAcl":
      await client.setAcl(change.path, readAcl(change.acl), change.version);
      return;
    case "deleteAll":
      return await deleteAll(client, change, signal);
    case "copy":
    case "move":
      return await copy(client, change, signal);
    case "undelete":
      return await undelete(client, await findLogs(), change, signal);
  }
}

/** @throws {CliError} If an entry is invalid, or the ACL would lock everybody out. */
function readAcl(entries: readonly string[]): Acl[] {
  const acl = entries.map(readAclEntry);
  const lockout = findLockout(acl);
  if (lockout !== undefined) throw failure(`The ACL ${lockout}. Nothing was changed.`);
  return acl;
}

function readAclEntry(text: string): Acl {
  const complaints: string[] = [];
  const entry = parseAclEntry(text, complaints);
  if (entry === null || complaints.length > 0) throw failure(complaints.join("; "));
  return entry;
}

/** Deletes the subtrees, unless they now have more znodes than the user was shown. */
async function deleteAll(
  client: ZooKeeper,
  { paths, znodes }: Extract<Write, { op: "deleteAll" }>,
  signal: AbortSignal,
): Promise<void> {
  if (paths.includes("/")) throw failure("The root cannot be deleted. Delete its children instead.");
  // Sync first, so that the count includes znodes just created through another server.
  await client.sync("/");
  const now = await measureSubtrees(client, paths);
  if (now.znodes > znodes) {
    throw failure(
      `There are ${now.znodes} znodes now, not ${znodes}: somebody has created more. Nothing was deleted.`,
    );
  }
  for (const path of dropNestedPaths(paths)) await deleteSubtree(client, path, { signal });
}

/** @returns The number of znodes in these subtrees. Nested paths are not counted twice. */
export async function measureSubtrees(client: ZooKeeper, paths: readonly string[]): Promise<SubtreeSize> {
  const outer = dropNestedPaths(paths);
  const counts = await Promise.all(outer.map((path) => client.getAllChildrenNumber(path)));
  return { znodes: counts.reduce((sum, count) => sum + count, outer.length) };
}

async function copy(
  client: ZooKeeper,
  { op, path: from, to }: Extract<Write, { op: "copy" | "move" }>,
  signal: AbortSignal,
): Promise<void> {
  if (from === "/") throw failure("The root cannot be copied or moved. Select its children instead.");
  if (to === from || to.startsWith(`${from}/`)) throw failure(`${to} is inside ${from}.`);
  // Sync first, so that the copy includes znodes just created through another server.
  await client.sync("/");
  const { znodes } = await measureSubtrees(client, [from]);
  if (znodes > copyMax) {
    throw failure(
      `${from} has ${znodes} znodes, and the console copies at most ${copyMax}. Use zoon shell.`,
    );
  }
  const nodes = await readSubtree(client, from, signal);
  const lasting = dropEphemerals(nodes);
  if (op === "copy") return await copySubtree(client, { from, to, nodes: lasting }, { signal });
  if (lasting.length < nodes.length) {
    throw failure(`${from} contains ephemeral or TTL znodes. Nothing was moved.`);
  }
  await moveSubtree(client, { from, to, nodes: lasting }, { signal });
}
