/** Finds out before a delete whether the page can undo it. */
import { type Acl, Perms } from "../../mod.ts";
import { isOpenAcl } from "../lib/kit/text/acl_text.ts";
import { groupDigits } from "../lib/kit/text/quantities.ts";
import { findParent, readParentAcl } from "../lib/subtrees/inherited_acl.ts";
import { hasKeeperFeatures } from "../lib/subtrees/keeper_server.ts";
import { formatShortList } from "../lib/subtrees/plans/plan_text.ts";
import { kindOf } from "../lib/subtrees/znode_kind.ts";
import { restoredZnodesMax } from "./deleted_subtree.ts";
import type { WriteContext } from "./dry_run.ts";

/**
 * @param roots The roots of the subtrees, without ephemerals.
 * @param znodes The number of znodes in them, without ephemerals.
 * @returns The roots that can be put back, and what the preview says about the others.
 */
export async function findWayBack(
  context: WriteContext,
  roots: readonly string[],
  znodes: number,
): Promise<{ readonly restorable: readonly string[]; readonly warnings: readonly string[] }> {
  const { client } = context;
  // Of the servers with Keeper's features, only Zoon reports kinds.
  const isKeeper = await hasKeeperFeatures(client) && await kindOf(client, "/").catch(() => {}) === null;
  if (isKeeper) {
    return {
      restorable: [],
      warnings: ["The delete cannot be undone: Zoon cannot read ClickHouse Keeper's logs"],
    };
  }
  const warnings: string[] = [];
  const restorable: string[] = [];
  for (const [parent, paths] of Map.groupBy(roots, (path) => findParent(client, path))) {
    const acl = await readParentAcl(client, parent);
    if (acl === null || acl === "hidden" || await mayCreateAfterDelete(context, acl)) {
      restorable.push(...paths);
      continue;
    }
    const way = acl.some(({ perms }) => perms & Perms.create)
      ? "zoon undelete can, with a login that has it"
      : "Only the super user has it";
    const list = formatShortList(paths);
    warnings.push(
      `This page cannot put back ${list}: it lacks the permission to create znodes there. ${way}`,
    );
  }
  const obstacle = restorable.length === 0 ? null : await findObstacle(context, restorable, znodes);
  if (obstacle === null) return { restorable, warnings };
  warnings.push(
    `This page cannot undo the delete: ${obstacle}. zoon undelete can, on a machine that has a server's data`,
  );
  return { restorable: [], warnings };
}

async function findObstacle(
  context: WriteContext,
  roots: readonly string[],
  znodes: number,
): Promise<string | null> {
  if (!context.hasLogs) return "the console has no txn logs";
  if (znodes > restoredZnodesMax) return `it restores at most ${groupDigits(restoredZnodesMax)} znodes`;
  // Only a single leaf can be deleted without the permission to read it.
  const leaf = znodes === 1 ? await context.client.getAcl(roots[0]).catch(() => null) : null;
  return leaf === null || await mayAllow(context, leaf.acl, Perms.read) ? null : "it may not read the znode";
}

/** If a delete succeeds without the permission for it, the server does not check ACLs, as with `skipACL`. */
async function mayCreateAfterDelete(context: WriteContext, acl: readonly Acl[]): Promise<boolean> {
  return await mayAllow(context, acl, Perms.create) || !await mayAllow(context, acl, Perms.delete);
}

async function mayAllow({ readRights }: WriteContext, acl: readonly Acl[], perm: number): Promise<boolean> {
  // Reading the rights may take a second session.
  return isOpenAcl(acl) || (await readRights())(acl, perm, true);
}
