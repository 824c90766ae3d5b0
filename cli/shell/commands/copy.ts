import type { ZooKeeper } from "../../../mod.ts";
import { ifMissing } from "../../../src/client/errors.ts";
import { groupDigits } from "../../lib/kit/text/quantities.ts";
import { stepsToJson } from "../../lib/subtrees/plans/plan_text.ts";
import { describeLowQueues } from "../../lib/subtrees/sequence_counters.ts";
import { readSubtree, type ZnodeCopy } from "../../lib/subtrees/subtree_copy.ts";
import {
  applyTransfer,
  checkMovePaths,
  planTransfer,
  type TransferRequest,
} from "../../lib/subtrees/transfer.ts";
import type { Call } from "../call/command_syntax.ts";
import { type Answer, defineCommand, type Shell } from "../session/shell_command.ts";
import { makeApplyOptions, reportChanges } from "./plan_report.ts";

/** Not in Apache's shell. */
export const copyCommand = defineCommand({
  name: "cp",
  family: "znodes",
  usage: "source destination",
  about: "Copy a znode and its subtree, with data and ACLs",
  flags: {
    recursive: { short: "r", about: "Accepted as in cp(1): copies are always recursive" },
  },
  operands: [
    { name: "source", kind: "path" },
    { name: "destination", kind: "path" },
  ],
  details:
    "The destination must not exist, but its parent must. Ephemeral znodes are left out, as they belong to a session. " +
    "A copy of up to 1 MB is atomic. Sequence counters are kept; quotas are not.",
  examples: ["cp /app /backup/app"],
  async run(call, shell) {
    return await runTransfer("copy", call, await readWithProgress(shell.client, call.text(0), shell), shell);
  },
});

/** Not in Apache's shell. */
export const moveCommand = defineCommand({
  name: "mv",
  family: "znodes",
  usage: "source destination",
  about: "Move a znode and its subtree",
  flags: { "if-exists": { about: "Do nothing if the source does not exist" } },
  operands: [
    { name: "source", kind: "path" },
    { name: "destination", kind: "path" },
  ],
  details:
    "The destination must not exist, but its parent must. Up to 1 MB moves in one transaction. Larger " +
    "subtrees are copied and then deleted, unless another client has changed a znode meanwhile. " +
    "Sequence counters and quotas are moved too; a move that would lose the counter of a queue is refused. " +
    "TTLs restart. On Apache's servers, containers and TTL znodes become persistent, since their kind is not reported.",
  examples: ["mv /app /app-old", "mv --if-exists /app/db /app/database"],
  check: (call) => checkMovePaths(call.text(0), call.text(1)),
  async run(call, shell) {
    const [from, to, mayBeMissing] = [call.text(0), call.text(1), call.flags["if-exists"]];
    // A server that lags behind could miss a source that another client has created.
    if (mayBeMissing) await shell.client.sync(from);
    const reading = readWithProgress(shell.client, from, shell);
    const source = await (mayBeMissing ? reading.catch(ifMissing) : reading);
    if (source !== null) return await runTransfer("move", call, source, shell);
    shell.onMissing(from);
    return { text: null, json: () => ({ from, to, moved: 0, ...stepsToJson([]) }) };
  },
});

async function runTransfer(
  op: TransferRequest["op"],
  call: Pick<Call, "text">,
  source: readonly ZnodeCopy[],
  shell: Shell,
): Promise<Answer> {
  const [from, to] = [call.text(0), call.text(1)];
  const { client, interruption } = shell;
  const transfer = await planTransfer(client, { op, from, to }, source);
  const { nodes: { length }, skipped } = transfer;
  const writes = op === "move" ? 2 * length : length;
  const { steps, lowQueues } = await reportChanges(
    shell,
    (report) => applyTransfer(client, transfer, makeApplyOptions(report, writes, shell, interruption)),
  );
  for (const warning of transfer.warnings) shell.warn(warning);
  const counts: Record<string, number> = op === "move" ? { moved: length } : { copied: length, skipped };
  return {
    text: null,
    json: () => ({ from, to, ...counts, ...stepsToJson(steps) }),
    incomplete: describeLowQueues(lowQueues),
  };
}

export function readWithProgress(client: ZooKeeper, path: string, shell: Shell): Promise<ZnodeCopy[]> {
  const progress = shell.progress();
  return readSubtree(
    client,
    path,
    shell.signal,
    (count) => progress.update(() => `${groupDigits(count)} znodes read`),
  );
}
