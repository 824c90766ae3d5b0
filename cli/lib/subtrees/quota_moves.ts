/** Moves the quotas of a subtree after its znodes. Quotas are stored by path, so they do not follow. */
import { NoAuthError, ZkError, type ZooKeeper } from "../../../mod.ts";
import { ifMissing } from "../../../src/client/errors.ts";
import type { StatsTrack } from "../../../src/tree/stats_track.ts";
import { isOutcomeUnknown } from "../kit/error_text.ts";
import { CliError, failure } from "../kit/errors.ts";
import { quotaLimitsPath, quotaRoot } from "../kit/reserved_paths.ts";
import { quoteForShell } from "../kit/text/shell_word.ts";
import { showText } from "../kit/text/show.ts";
import { checkNoQuotaAround, createQuota, readRecord, removeQuotaZnodes } from "./quota_znodes.ts";

export interface QuotaMove {
  readonly from: string;
  readonly to: string;
  readonly limits: StatsTrack;
}

/** Once the znodes are moved, the few requests that are left are not interrupted. */
const neverAborted = new AbortController().signal;

/** @throws {CliError} If the move would lose the quota. @throws {ZkError} */
export async function planQuotaMove(client: ZooKeeper, from: string, to: string): Promise<QuotaMove> {
  const limits = await client.getChildren(quotaRoot + from)
    .then(() => readRecord(client, quotaLimitsPath(from)))
    .catch((error: unknown) => {
      if (!(error instanceof NoAuthError)) throw error;
      const [root, unread] = [from, error.path ?? quotaRoot].map((path) => showText(path));
      throw failure(
        `A quota in ${root} cannot be moved: no permission to read ${unread}. ` +
          "Nothing was moved. Use a login that may read and delete that znode",
        { code: "NOAUTH", path: from },
      );
    });
  await checkNoQuotaAround(client, to, neverAborted).catch((error: unknown) => {
    if (!(error instanceof CliError)) throw error;
    throw failure(
      `The quota of ${from} cannot be moved: ${error.message}, and quotas cannot be nested. ` +
        "Nothing was moved. Remove one of them with the shell's delquota first",
      { code: error.code, path: from },
    );
  });
  return { from, to, limits };
}

/** Sets all new quotas before it removes an old one. @throws {CliError} It lists the steps that are left. */
export async function moveQuotas(client: ZooKeeper, moves: readonly QuotaMove[]): Promise<void> {
  let [copied, removed] = [0, 0];
  try {
    for (; copied < moves.length; copied++) await copyQuota(client, moves[copied]);
    for (; removed < moves.length; removed++) await removeQuotaZnodes(client, moves[removed].from);
  } catch (error) {
    if (!(error instanceof ZkError || error instanceof CliError)) throw error;
    const { from, to } = moves[copied < moves.length ? copied : removed];
    const [source, target] = [from, to].map((path) => showText(path));
    const isUnknown = isOutcomeUnknown(error);
    const state = copied < moves.length
      ? `but the quota of ${source} ${isUnknown ? "may not have been" : "was not"} moved to ${target}`
      : `and ${target} has the quota, but ${source} ${isUnknown ? "may still have" : "still has"} it, too`;
    const cause = error instanceof ZkError && error.cause instanceof ZkError ? error.cause : error;
    const reason = cause instanceof ZkError
      ? `${showText(cause.path ?? target)}: ${cause.reason}`
      : cause.message;
    const login = cause instanceof NoAuthError ? " with a login that has the permission" : "";
    const steps = formatQuotaSteps(moves.slice(copied), moves.slice(removed));
    throw failure(
      `${reason}\nAll znodes were moved, ${state}. To finish${login}, run in zoon shell: ${steps}`,
      {
        code: isUnknown ? "CONNECTIONLOSS" : "PARTIAL",
        path: from,
        cause: error,
      },
    );
  }
}

async function copyQuota(client: ZooKeeper, { from, to }: QuotaMove): Promise<void> {
  // The limits may have changed during a long move.
  const limits = await readRecord(client, quotaLimitsPath(from)).catch(ifMissing);
  if (limits === null) return;
  await checkNoQuotaAround(client, to, neverAborted);
  if (await client.exists(quotaLimitsPath(to)) !== null) await removeQuotaZnodes(client, to);
  await createQuota(client, to, limits);
}

/** @returns The shell's commands that set the new quotas and remove the old ones. Each can be repeated. */
export function formatQuotaSteps(unset: readonly QuotaMove[], unremoved = unset): string {
  const sets = unset.flatMap(({ to, limits: { count, bytes, countHardLimit, byteHardLimit } }) =>
    Object.entries({ n: count, b: bytes, N: countHardLimit, B: byteHardLimit })
      .filter(([, value]) => value >= 0n)
      .map(([flag, value]) => `setquota -${flag} ${value} ${quoteForShell(to)}`)
  );
  const removals = unremoved.map(({ from }) => `delquota ${quoteForShell(from)}`);
  return [...sets, ...removals].map((command) => `"${command}"`).join(", then ");
}
