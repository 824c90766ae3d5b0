/** Deletes one or more subtrees. */
import { ZkError, type ZooKeeper } from "../../mod.ts";
import { isOutcomeUnknown } from "../lib/kit/error_text.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import { hex } from "../lib/kit/text/hex.ts";
import { formatCount } from "../lib/kit/text/quantities.ts";
import { dropNestedPaths } from "../lib/subtrees/nested_paths.ts";
import { formatShortList } from "../lib/subtrees/plans/plan_text.ts";
import { checkDeletable, deleteSubtree } from "../lib/subtrees/subtree_delete.ts";
import { walk } from "../lib/subtrees/walk.ts";
import { type DryRun, type WriteContext, WriteError } from "./dry_run.ts";
import type { Deletion, WriteRequest } from "./messages.ts";
import { findWayBack } from "./way_back.ts";

/** Znodes below the roots may go and return. No new path may come, except an ephemeral in place of one. */
export async function runDeleteDry(
  context: WriteContext,
  change: Extract<WriteRequest, { op: "deleteAll" }>,
): Promise<DryRun> {
  const { client, signal } = context;
  const paths = dropNestedPaths(change.paths);
  if (paths.includes("/")) throw failure("The root cannot be deleted. Delete its children instead.");
  const ephemerals: string[] = [];
  const hashes: string[] = [];
  let znodes = 0;
  for (const root of paths) {
    checkDeletable(client, root);
    // A single leaf need not be readable: the admin permission gives its Stat, too.
    const only = paths.length === 1 ? await client.getAcl(root).catch(() => null) : null;
    const leaf = only?.stat.numChildren === 0 ? [[{ path: root, stat: only.stat }]] : null;
    for await (const batch of leaf ?? walk(client, root, { signal, readsData: true })) {
      znodes += batch.length;
      for (const { path, stat } of batch) {
        if (stat?.ephemeralOwner) ephemerals.push(path);
        if (path === root) hashes.push(`${stat?.czxid}`);
        else if (!stat?.ephemeralOwner) hashes.push(Bun.hash(path).toString(36));
      }
    }
  }
  const warnings = ephemerals.length === 0
    ? []
    : [`Ephemeral znodes cannot be put back: ${formatShortList(ephemerals)}`];
  const lasting = paths.filter((path) => !ephemerals.includes(path));
  const wayBack = await findWayBack(context, lasting, znodes - ephemerals.length);
  return {
    znodes,
    warnings: [...warnings, ...wayBack.warnings],
    seen: `${znodes}:${hashes.join()}`,
    isCoveredBy(seen) {
      const [count, list = ""] = seen.split(":");
      return znodes <= Number(count) && new Set(hashes).isSubsetOf(new Set(list.split(",")));
    },
    async apply({ onDeletion }) {
      const deletion = {
        paths,
        // A delete that stops halfway may be undone although the whole could not.
        restorable: context.hasLogs ? lasting : [],
        session: hex(client.sessionId),
        firstZxid: client.lastZxid + 1,
        warnings,
      };
      await deleteInTurn(
        client,
        deletion,
        (path, onDeleted) =>
          znodes === 1 ? client.delete(path) : deleteSubtree(client, path, { signal, onDeleted }),
      );
      onDeletion({ ...deletion, restorable: wayBack.restorable, lastZxid: client.lastZxid });
    },
  };
}

/** @throws {WriteError} It names what is deleted. */
async function deleteInTurn(
  client: ZooKeeper,
  deletion: Deletion,
  deleteRoot: (path: string, onDeleted: (count: number) => void) => Promise<unknown>,
): Promise<void> {
  const { paths } = deletion;
  for (const [at, path] of paths.entries()) {
    let count = 0;
    try {
      await deleteRoot(path, (deleted) => count = deleted);
    } catch (error) {
      // The transactions behind the refused one may still succeed.
      const isKnown = !isOutcomeUnknown(error) && await client.sync("/").then(() => true, () => false);
      const isTouched = !isKnown || count > 0;
      const [touched, untouched] = [
        paths.slice(0, at + Number(isTouched)),
        paths.slice(at + Number(isTouched)),
      ];
      const state = [
        at > 0 && `Deleted: ${formatShortList(paths.slice(0, at))}`,
        !isKnown && `The outcome is unknown for: ${formatShortList([path])}`,
        isKnown && count > 0 && `Partly deleted: ${formatShortList([path])} (${formatCount(count, "znode")})`,
        untouched.length > 0 && `Not deleted: ${formatShortList(untouched)}`,
      ].filter(Boolean).join("\n");
      const restorable = deletion.restorable.filter((each) => touched.includes(each));
      throw new WriteError(
        error instanceof CliError && error.cause instanceof ZkError ? error.cause : error,
        state,
        touched.length === 0
          ? undefined
          : { ...deletion, paths: touched, restorable, lastZxid: isKnown ? client.lastZxid : undefined },
      );
    }
  }
}
