/**
 * Reads whole subtrees, and copies or moves them. The reads are no snapshot: changes that other clients make
 * meanwhile may be missing.
 */
import { MultiError, NodeExistsError, NoNodeError, type Stat, type ZooKeeper } from "../../../mod.ts";
import { failure } from "../kit/errors.ts";
import { isReservedPath } from "../kit/explain_refusal.ts";
import { quoteForShell } from "../kit/text/shell_word.ts";
import { fetchAcl } from "./acls.ts";
import { ApplyError, type ApplyOptions, applyPlan } from "./apply_plan.ts";
import { type ApplyContext, explainApply } from "./explain_apply.ts";
import { toTargetZnode } from "./pending_writes.ts";
import { type Change, completePlan, type Plan, planCreation } from "./plan.ts";
import { createReadBatches } from "./read_batches.ts";
import { nextSequenceNumber } from "./sequence_counters.ts";
import {
  countChildren,
  forEachPipelined,
  groupPaths,
  joinSubtreePath,
  listSubtree,
  type ZnodeContent,
} from "./subtree.ts";
import { kindOf, readKinds } from "./znode_kind.ts";

/** Maximum znodes whose kinds are read in one request. Each znode needs another request for its ACL. */
const groupPathsMax = 32;
const groupsInFlight = 8;

/** A subtree that was read at `from`, and is to be written at `to`. */
export interface Copy<Znode = ZnodeContent> {
  readonly from: string;
  readonly to: string;
  /** The znodes, with parents before their children. */
  readonly nodes: readonly Znode[];
}

export interface ZnodeCopy extends ZnodeContent {
  readonly stat: Stat;
}

/**
 * Reads a znode and all below it. Below `/`, the server's own `/zookeeper` is left out.
 *
 * @returns Parents before their children.
 * @throws {NoNodeError} If the root does not exist. @throws {ZkError} @throws {CliError} If interrupted.
 */
export async function readSubtree(
  client: ZooKeeper,
  root: string,
  signal: AbortSignal,
  onRead: (count: number) => void = () => {},
): Promise<ZnodeCopy[]> {
  const all = await listSubtree(client, root, { signal, readsData: true });
  const paths = root === "/" && client.chroot === "" ? all.filter((path) => !isReservedPath(path)) : all;
  const tellsKinds = await kindOf(client, root) !== null;
  const batches = createReadBatches(client, paths.length);
  const readZnode = async (path: string): Promise<ZnodeCopy | null> => {
    try {
      const read = await batches?.read(path);
      const [{ data, stat }, { acl }] = await Promise.all([
        read?.op === "getData" ? read : client.getData(path),
        fetchAcl(client, path),
      ]);
      return { relativePath: relativeTo(root, path), data, acl, stat };
    } catch (error) {
      // Another client has deleted the znode meanwhile.
      if (path !== root && error instanceof NoNodeError) return null;
      throw error;
    }
  };
  const groups = groupPaths(paths, groupPathsMax);
  const found: ZnodeCopy[][] = [];
  let count = 0;
  await forEachPipelined([...groups.entries()], groupsInFlight, signal, async ([place, group]) => {
    const [kinds, znodes] = await Promise.all([
      tellsKinds ? readKinds(client, group) : [],
      Promise.all(group.map(readZnode)),
    ]);
    found[place] = znodes.flatMap((znode, at) => znode ? { ...znode, kind: kinds[at] ?? undefined } : []);
    onRead(count += group.length);
  });
  return found.flat();
}

/** @returns The znodes that are not ephemeral, with the sequence counters that a copy of them needs. */
export function dropEphemerals(nodes: readonly ZnodeCopy[]): ZnodeCopy[] {
  const lasting = nodes.filter(({ stat }) => stat.ephemeralOwner === 0n);
  const children = countChildren(lasting);
  return lasting.map((node) => {
    const sequence = nextSequenceNumber(node.stat);
    return sequence > (children.get(node.relativePath) ?? 0) ? { ...node, sequence } : node;
  });
}

/**
 * Creates a copy below a parent that exists.
 *
 * @throws {CliError} If something was refused; if the subtree is large, a part of it may exist now.
 * @throws {ZkError} If the root was refused.
 */
export async function copySubtree(client: ZooKeeper, copy: Copy, options: ApplyOptions): Promise<void> {
  const plan = await planCreation(client, copy.to, copy.nodes);
  await write(client, plan, options, { remedy: describeCompletion(copy) }).catch((error: unknown) => {
    throw explainTargetError(error, copy.to, "");
  });
}

/**
 * Moves a subtree: in one transaction if it fits, else by a copy and then deletes that check the versions.
 *
 * @throws {CliError} If somebody changed it meanwhile, or something was refused.
 * @throws {ZkError} If the new root was refused.
 */
export async function moveSubtree(
  client: ZooKeeper,
  move: Copy<ZnodeCopy>,
  options: ApplyOptions,
): Promise<void> {
  const { from, to, nodes } = move;
  const deletes = nodes.toReversed().map(({ relativePath, stat }): Change => (
    { action: "delete", path: joinSubtreePath(from, relativePath), old: toTargetZnode(stat) }
  ));
  const whole = await planCreation(client, to, nodes, deletes);
  const isAtomic = whole.batches.length === 1;
  const advice = isAtomic
    ? {
      remedy: `If ${from} still exists, move it again`,
      aclRemedy: "Use setAcl to remove the extra entries, which are at the end of each ACL",
    }
    : { remedy: `${from} is unchanged. ${describeCompletion(move, `deleteall ${quoteForShell(from)}`)}` };
  // The copy gets its counters and final ACLs before anything is deleted.
  const first = isAtomic ? whole : await planCreation(client, to, nodes);
  await write(client, first, options, advice).catch((error: unknown) => {
    throw explainTargetError(error, to, "; nothing was moved");
  });
  if (isAtomic) return;
  await write(client, await completePlan(client, { changes: deletes, counters: [], warnings: [] }), options, {
    remedy: `${to} is complete, and ${from} still has the rest. ` +
      `deleteall ${quoteForShell(from)} deletes the rest, ` +
      "including anything that other clients have written there since",
    earlier: first.changes,
  });
}

/** A second `cp` or `mv` would refuse the target, which exists now. */
function describeCompletion({ from, to }: Copy, ...more: string[]): string {
  const commands = [
    `export ${quoteForShell(from)} FILE`,
    `import -f --if-different ${quoteForShell(to)} FILE`,
    ...more,
  ];
  const steps = commands.map((command) => `"${command}"`).join(", then ");
  return `To complete the copy, run in zoon shell: ${steps}`;
}

async function write(
  client: ZooKeeper,
  plan: Plan,
  options: ApplyOptions,
  context: ApplyContext,
): Promise<void> {
  try {
    await applyPlan(client, plan, options);
  } catch (error) {
    if (!(error instanceof ApplyError)) throw error;
    const isPartial = error.cause instanceof MultiError && !(error.refusal instanceof NodeExistsError);
    throw await explainApply(client, error, { ...context, code: isPartial ? "PARTIAL" : undefined });
  }
  for (const warning of plan.warnings) options.onLoss?.(warning);
}

/** Explains a refusal of the first create: nothing was written, and the destination is at fault. */
function explainTargetError(error: unknown, to: string, more: string): unknown {
  const stop = (error as Error).cause;
  if (!(stop instanceof ApplyError) || !(stop.cause instanceof MultiError) || stop.refusal?.path !== to) {
    return error;
  }
  return stop.refusal instanceof NodeExistsError
    ? failure(`${to} already exists${more}`, { code: "NODEEXISTS", path: to })
    : stop.refusal;
}

function relativeTo(root: string, path: string): string {
  return root === "/" ? (path === "/" ? "" : path) : path.slice(root.length);
}
