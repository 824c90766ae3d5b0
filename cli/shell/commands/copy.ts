import { ConnectionLossError, ZkError, type ZooKeeper } from "../../../mod.ts";
import { CliError, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { formatZkError } from "../../lib/kit/error_text.ts";
import { type Answer, defineCommand, type Shell } from "../shell_command.ts";
import { findQuotas } from "../../lib/subtrees/find_quotas.ts";
import { hasHiddenHash } from "../../lib/kit/text/acl_text.ts";
import { stepsToJson } from "../../lib/subtrees/plan_text.ts";
import { joinSubtreePath, type ZnodeContent } from "../../lib/subtrees/subtree.ts";
import {
  copySubtree,
  dropEphemerals,
  moveSubtree,
  readSubtree,
  type ZnodeCopy,
} from "../../lib/subtrees/subtree_copy.ts";
import { makeApplyOptions, reportChanges } from "./plan_report.ts";
import { moveQuota } from "./quota.ts";
import { groupDigits } from "../../lib/kit/text/quantities.ts";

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
  async run(call, shell): Promise<Answer> {
    const [from, to] = [call.text(0), call.text(1)];
    const { client, interruption } = shell;
    const all = await readWithProgress(client, from, shell);
    const lasting = dropEphemerals(all);
    if (lasting.length === 0) {
      throw failure(`${from} is ephemeral and cannot be copied`, { path: from });
    }
    const skipped = all.length - lasting.length;
    refuseHiddenAcl(from, lasting);
    const quotas = await findQuotas(client, from);
    const { steps } = await reportChanges(
      shell,
      (report) =>
        copySubtree(
          client,
          { from, to, nodes: lasting },
          makeApplyOptions(report, lasting.length, shell, interruption),
        ),
    );
    warnOfSkippedQuotas(from, quotas, shell);
    warnOfSkippedEphemerals(skipped, shell);
    warnOfUnknownKinds(lasting, shell);
    return { text: null, json: () => ({ from, to, copied: lasting.length, skipped, ...stepsToJson(steps) }) };
  },
});

/** Not in Apache's shell. */
export const moveCommand = defineCommand({
  name: "mv",
  family: "znodes",
  usage: "source destination",
  about: "Move a znode and its subtree",
  operands: [
    { name: "source", kind: "path" },
    { name: "destination", kind: "path" },
  ],
  details:
    "The destination must not exist, but its parent must. Up to 1 MB moves in one transaction. Larger " +
    "subtrees are copied and then deleted; if another client has changed a znode meanwhile, the deletion stops. " +
    "Sequence counters and quotas are moved too. TTLs restart. On Apache's servers, containers and TTL znodes become persistent, since their kind is not reported.",
  examples: ["mv /app /app-old"],
  check(call) {
    const [from, to] = [call.text(0), call.text(1)];
    if (to === from || to.startsWith(`${from}/`) || from === "/") {
      throw wrongUsage(`${from} cannot be moved to ${to}, which is inside it`);
    }
  },
  async run(call, shell): Promise<Answer> {
    const [from, to] = [call.text(0), call.text(1)];
    const { client, interruption } = shell;
    const nodes = await readWithProgress(client, from, shell);
    const ephemeral = nodes.find(({ stat }) => stat.ephemeralOwner !== 0n);
    if (ephemeral !== undefined) {
      const path = `${from}${ephemeral.relativePath}`;
      throw failure(`${path} is ephemeral: it belongs to a session and cannot be moved`, { path });
    }
    refuseHiddenAcl(from, nodes);
    const quotas = await findQuotas(client, from);
    const { steps } = await reportChanges(
      shell,
      (report) =>
        moveSubtree(
          client,
          { from, to, nodes: dropEphemerals(nodes) },
          makeApplyOptions(report, 2 * nodes.length, shell, interruption),
        ),
    );
    for (const path of quotas) {
      await moveQuotaOrWarn(joinSubtreePath(from, path), joinSubtreePath(to, path), shell);
    }
    warnOfUnknownKinds(nodes, shell);
    return { text: null, json: () => ({ from, to, moved: nodes.length, ...stepsToJson(steps) }) };
  },
});

/** Moves a quota to the new path, or warns why it cannot be moved. */
async function moveQuotaOrWarn(from: string, to: string, shell: Shell): Promise<void> {
  const notMoved = (why: string) => shell.warn(`The quota of ${from} was not moved to ${to}: ${why}`);
  if (shell.client.chroot !== "") return notMoved("use setquota and delquota without a chroot");
  try {
    await moveQuota(shell, from, to);
  } catch (error) {
    if (error instanceof CliError) return notMoved(error.message);
    if (!(error instanceof ZkError)) throw error;
    if (error instanceof ConnectionLossError) {
      throw failure(
        `The connection was lost. All znodes were moved, but the quota of ${from} may not have been`,
        {
          code: "CONNECTIONLOSS",
          sentence: formatZkError(error),
          cause: error,
        },
      );
    }
    notMoved(error.reason);
  }
}

/** @param quotas Paths relative to `root`. */
export function warnOfSkippedQuotas(root: string, quotas: readonly string[], shell: Shell): void {
  if (quotas.length === 0) return;
  const paths = quotas.map((path) => joinSubtreePath(root, path)).join(", ");
  shell.warn(`The quota of ${paths} was left out; listquota prints it, and setquota sets it`);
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

export function warnOfSkippedEphemerals(skipped: number, shell: Shell): void {
  if (skipped > 0) shell.warn(`${groupDigits(skipped)} ephemeral znodes were left out`);
}

function warnOfUnknownKinds(nodes: readonly ZnodeContent[], shell: Shell): void {
  if (nodes.every(({ kind }) => kind !== undefined)) return;
  shell.warn(
    "This server does not report which znodes are containers or have a TTL: all new ones are persistent",
  );
}

/**
 * Nobody could log in to a copy of an ACL without its hashes.
 *
 * @returns What to say about the first such znode; null if there is none.
 */
export function describeHiddenAcl(root: string, nodes: readonly ZnodeContent[]): string | null {
  const hidden = nodes.find(({ acl }) => hasHiddenHash(acl));
  if (hidden === undefined) return null;
  const path = joinSubtreePath(root, hidden.relativePath);
  return `The server hides the password hashes in the ACL of ${path}; ` +
    "they are shown only with the admin permission (a)";
}

function refuseHiddenAcl(root: string, nodes: readonly ZnodeContent[]): void {
  const problem = describeHiddenAcl(root, nodes);
  if (problem !== null) {
    throw failure(`${problem}. Nothing was changed`, { code: "NOAUTH", path: root });
  }
}
