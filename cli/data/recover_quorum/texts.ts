import { findLostTxns } from "../../../src/consensus/history.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import type { ServerId } from "../../../src/quorum/quorum.ts";
import { hasMismatch } from "../../lib/server_data/digest_mismatch.ts";
import { getProgramName } from "../../lib/kit/self.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { formatTableLines } from "../../lib/kit/text/table.ts";
import { showTime } from "../../lib/kit/text/times.ts";
import { formatDiscardedTxns, formatZxidRange } from "../../lib/server_data/replace_data.ts";
import type { OtherMember } from "./other_member.ts";
import type { Source } from "./sources.ts";
import { getDataDirectory } from "../../lib/server_data/server_storage.ts";

const columns = [
  { title: "server" },
  { title: "epoch", right: true },
  { title: "last txn" },
  { title: "written" },
  { title: "znodes", right: true },
  { title: "members" },
  { title: "data" },
] as const;

/** @returns A report of the local data, and of the state of the other members. */
export function formatFoundData(
  sources: readonly Source[],
  best: Source,
  others: readonly OtherMember[],
): string {
  const rows = sources.map(({ id, survivor, memberships }) => {
    const { data, tree, newestMs } = survivor;
    const members = memberships.toSorted((one, other) => other.version - one.version)[0]?.servers ?? [];
    return [
      id === undefined ? "?" : String(id),
      String(data.currentEpoch),
      `0x${zxidToHex(tree.lastProcessedZxid)}`,
      newestMs === null ? "" : showTime(newestMs),
      String(tree.store.size),
      members.map((member) => member.id).join(),
      data.state,
    ];
  });
  const damages = sources.flatMap(({ id, survivor }) =>
    survivor.damages.map((damage) => `Server ${id ?? "?"}: ${damage}`)
  );
  return joinLines([
    ...formatTableLines(columns, rows),
    ...(sources.length > 1 ? [`The best data is in ${getDataDirectory(best.storage)}.`] : []),
    ...damages,
    ...others.map(({ id, host, answers, seen }) =>
      `Server ${id} (${host}) ${answers ? "answers on its" : "does not answer:"} ${seen}`
    ),
    "",
  ]);
}

/** @returns What will change, and what may be lost. */
export function formatRecoveryPlan(
  own: ServerId,
  gone: readonly ServerId[],
  best: Source,
  sources: readonly Source[],
): string {
  const { tree, data, newestMs, damages } = best.survivor;
  const newer = sources.filter(({ survivor }) =>
    survivor.data.zxid > tree.lastProcessedZxid && survivor.damages.length > 0
  );
  const since = newestMs === null ? `txn 0x${zxidToHex(tree.lastProcessedZxid)}` : showTime(newestMs);
  const { size: sessions } = tree.sessions;
  return joinLines([
    "If you continue:",
    `- Server ${own} is the only member, and serves alone. Its old data and zoo.cfg are kept.`,
    `- Writes after ${since} are lost, if there were any: only lost servers can have them.`,
    ...new Set(sources.flatMap(({ survivor }) => {
      const txns = findLostTxns(survivor.data, data);
      return formatDiscardedTxns(txns === null ? undefined : formatZxidRange(txns.after, txns.upTo)).map((
        line,
      ) => `- ${line}.`);
    })),
    ...newer.map(({ storage }) =>
      `- ${getDataDirectory(storage)} has newer txns, but is damaged. ` +
      "To keep them, repair it first: zoon backup repair"
    ),
    ...(damages.length === 0 ? [] : [
      "- The damaged data is lost, too. If a server with intact data survives, use that one instead.",
    ]),
    ...describeMismatches(sources).map((line) => `- ${line}`),
    ...(sessions === 0 ? [] : [
      `- All sessions end (${sessions}), with their ephemeral znodes (${tree.ephemerals.count}). Clients reconnect automatically.`,
    ]),
    `- ${formatOldDataWarning(gone)}`,
  ]);
}

/** @returns What was done, and what to do next. */
export function formatNextSteps(
  own: ServerId,
  gone: readonly ServerId[],
  zooCfg: string,
  kept: readonly string[],
  sources: readonly Source[],
): string {
  return joinLines([
    `Server ${own} is the only member now.`,
    ...kept.map((path) => `Old files: ${path}`),
    ...describeMismatches(sources),
    `Next: start it, for example with: ${getProgramName()} server ${quoteForShell(zooCfg)}`,
    `Then add new servers: see "${getProgramName()} help guide members".`,
    formatOldDataWarning(gone),
  ]);
}

function describeMismatches(sources: readonly Source[]): string[] {
  const differing = sources.filter(({ survivor }) => hasMismatch(survivor.tree));
  return differing.map(({ storage }) => getDataDirectory(storage)).map((directory) =>
    `The data in ${directory} differs from its digest, and the new ensemble will not report that. ` +
    "Keep the old files, and a copy of each data directory that you empty."
  );
}

function formatOldDataWarning(gone: readonly ServerId[]): string {
  return `Never start ${formatServerIds(gone).toLowerCase()} again with old data: ` +
    "clients could then be served both old and new data. Empty the data directories first.";
}

/** @returns For example `Servers 2 and 3`. */
export function formatServerIds(ids: readonly ServerId[]): string {
  if (ids.length === 1) return `Server ${ids[0]}`;
  return `Servers ${ids.slice(0, -1).join(", ")} and ${ids.at(-1)}`;
}

function joinLines(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
