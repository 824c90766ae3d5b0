/**
 * Reads deleted subtrees from the files of a server. This loads the server's whole tree as it was before the
 * deletion, which may take gigabytes of memory, so another process does it and prints the znodes.
 */
import { z } from "zod";
import { nodeDisk } from "../../src/io/disk/node_disk.ts";
import { findStorage } from "../lib/server_data/server_storage.ts";
import { failure } from "../lib/kit/errors.ts";
import { LineOutput } from "../lib/kit/output.ts";
import { groupDigits } from "../lib/kit/text/quantities.ts";
import {
  type DeletedZnode,
  loadDeletedZnodes,
  type LoadedZnodes,
  loadLastDeletion,
} from "../lib/subtrees/before_deletion.ts";
import { listAncestorPaths } from "../lib/subtrees/nested_paths.ts";
import type { Removal } from "../lib/subtrees/removals.ts";
import { printedAcl, readJsonLines } from "./zoon_process.ts";
import type { ServerFiles } from "./znode_history.ts";

const timeMaxMs = 60_000;
/** Maximum number of znodes in the subtrees: all of them are in memory at once. */
export const restoredZnodesMax = 100_000;

/** The input of the other process. Its paths are the server's, without a chroot. */
const question = z.union([
  z.object({ roots: z.array(z.string()), session: z.string(), firstZxid: z.int(), lastZxid: z.int() }),
  // Without a session, it asks for the last deletion.
  z.object({ roots: z.tuple([z.string()]) }),
]);

const supersededLine = z.object({ path: z.string(), zxid: z.number() });

const znodeLine = z.object({
  relativePath: z.string(),
  czxid: z.number(),
  data: z.base64().nullable(),
  acl: printedAcl,
  kind: z.union([z.literal("persistent"), z.literal("container"), z.object({ ttlMs: z.number() })])
    .optional(),
  sequence: z.number().optional(),
});

const line = z.union([znodeLine, supersededLine]);

/** The other process: reads the question from stdin, and prints the znodes. @throws {CliError} */
export async function printDeletedZnodes({ logs, snapshots }: ServerFiles): Promise<void> {
  const asked = question.parse(await Bun.stdin.json());
  const dirs = { logs: findStorage(logs).dirs.logs, snapshots: findStorage(snapshots).dirs.snapshots };
  const files = { disk: nodeDisk, dirs };
  const { roots } = asked;
  const loaded = "session" in asked
    ? loadDeletedZnodes(files, {
      roots,
      runs: [{ ...asked, session: BigInt.asIntN(64, BigInt(asked.session)) }],
      endZxid: asked.lastZxid,
    })
    : loadLastDeletion(files, roots[0]);
  if (loaded === null) throw failure(`The logs have no deletion of ${roots[0]}`);
  const output = new LineOutput();
  for (const { data, ...znode } of loaded.znodes) {
    output.print(`${JSON.stringify({ ...znode, data: data && data.toBase64() })}\n`);
  }
  for (const removal of loaded.superseded) output.print(`${JSON.stringify(removal)}\n`);
  output.end();
}

/**
 * Starts the other process and reads what it prints.
 *
 * @throws {CliError} They cannot be found, or are too many; says why.
 */
export async function readDeletedZnodes(
  asked: z.infer<typeof question>,
  { logs, snapshots }: ServerFiles,
  signal: AbortSignal,
): Promise<Pick<LoadedZnodes, "znodes" | "superseded">> {
  const args = ["console", "--print-deleted", "--log-dir", logs, "--snapshot-dir", snapshots];
  const countMax = restoredZnodesMax + new Set(asked.roots.flatMap(listAncestorPaths)).size;
  const options = { timeout: timeMaxMs, signal, stdin: Buffer.from(JSON.stringify(asked)) };
  const znodes: DeletedZnode[] = [];
  const superseded: Removal[] = [];
  const { exitCode, messages } = await readJsonLines(args, options, (value) => {
    const parsed = line.parse(value);
    if ("zxid" in parsed) return void superseded.push(parsed);
    if (znodes.length === countMax) {
      throw failure(
        `The console restores at most ${groupDigits(restoredZnodesMax)} znodes. Use zoon undelete.`,
      );
    }
    const { data, ...znode } = parsed;
    znodes.push({ ...znode, data: data === null ? null : Buffer.from(data, "base64") });
  });
  if (exitCode === null) {
    throw failure(`Reading the files took longer than ${timeMaxMs / 1000} s. Use zoon undelete.`);
  }
  if (exitCode !== 0) throw failure(messages);
  return { znodes, superseded };
}
