/** Says what a layout such as `3+2` means, whether it survives the loss of a site, and its latencies. */
import { formatCount } from "../../lib/kit/text/quantities.ts";
import type { Side } from "../comparison.ts";
import { readSettings } from "../load/plan.ts";
import { listRequestKinds, readLatencyMs } from "../server_figures.ts";
import { sumOf } from "../statistics.ts";
import { joinWords } from "./names.ts";
import { formatMilliseconds } from "./numbers.ts";

/** @returns The voters in each site, for each distinct layout. */
function listLayouts(sides: readonly Side[]): (readonly number[])[] {
  const all = sides.flatMap(({ parameters: { ensemble } }) => ensemble?.sites ? [ensemble.sites] : []);
  return [...new Map(all.map((sites) => [sites.join(), sites])).values()];
}

/** @returns For example `3+2 means 3 voters in site 1 and 2 in site 2.` Nothing without sites. */
export function explainLayouts(sides: readonly Side[]): string[] {
  const sentences = listLayouts(sides).map((sites) => {
    const parts = sites.map((voters, at) =>
      `${at === 0 ? formatCount(voters, "voter") : voters} in site ${at + 1}`
    );
    return `${sites.join("+")} means ${joinWords(parts)}.`;
  });
  if (sentences.length === 0) return [];
  const isPlaced = sides.every(({ parameters: { ensemble } }) =>
    !readSettings(ensemble?.set ?? []).has("preferredLeaders")
  );
  return [[...sentences, ...isPlaced ? ["The bench puts the leader in site 1."] : []].join(" ")];
}

/** @returns For each layout, whether a majority of its voters is left after the loss of any one site. */
export function describeSiteLosses(sides: readonly Side[]): string[] {
  // With groups, a quorum is no plain majority.
  const byMajority = sides.filter(({ parameters: { ensemble } }) =>
    !ensemble?.set.some((setting) => setting.trim().startsWith("group."))
  );
  return listLayouts(byMajority).map((sites) => {
    const fatal = sites.flatMap((voters, at) => 2 * voters >= sumOf(sites) ? `site ${at + 1}` : []);
    const layout = sites.join("+");
    return fatal.length === 0
      ? `${layout} survives the loss of any one site.`
      : `${layout} does not survive the loss of ${fatal.join(" or ")}: the other voters are no quorum.`;
  });
}

/** @returns The median latency in each site: a sentence for reads, and one for writes. */
export function describeSites({ name, total: { sites = [] }, parameters }: Side, isNamed: boolean): string[] {
  const { mix, connections, ensemble } = parameters;
  const begin = (text: string) => isNamed ? `With ${name}, ${text}` : text[0].toUpperCase() + text.slice(1);
  const sentences = listRequestKinds(mix).flatMap((kind) => {
    const medians = sites.flatMap((figures) => {
      const ms = readLatencyMs(figures, kind);
      return ms === null ? [] : `${formatMilliseconds(ms)} ms in site ${figures.site}`;
    });
    return medians.length === 0
      ? []
      : begin(`the median latency of ${kind.plural} is ${joinWords(medians)}.`);
  });
  // With fewer connections than servers, the last servers get none.
  const idle = sites.find(({ site, p50Ms }) =>
    p50Ms === null && connections <= sumOf(ensemble?.sites?.slice(0, site - 1) ?? [])
  );
  if (idle === undefined || sentences.length === 0) return sentences;
  const servers = ensemble!.servers + (ensemble!.observers ?? 0);
  return [
    ...sentences,
    begin(`site ${idle.site} got no connection. --connections ${servers} gives each server one.`),
  ];
}
