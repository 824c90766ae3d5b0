import type { CommandFields } from "../command.ts";
import { makeElectionMetrics } from "../election_text.ts";
import { type Json, NumberText } from "../http/jackson.ts";
import { zxidToHex } from "../../protocol/zxid.ts";
import type { Summary } from "../../metrics/histogram.ts";
import { votersOf } from "../../quorum/membership.ts";
import { readGauges, readNamespaceMetrics } from "../gauges.ts";
import { formatJavaDouble } from "../java_text.ts";
import { markMntrValue } from "../mntr_text.ts";
import { readOwnMetrics } from "../own_metrics.ts";
import { makeSicknessFields } from "../sickness_text.ts";
import type { StatusView } from "../status_view.ts";
import { describeMirror } from "./mirror.ts";

/**
 * A name without `zk_`, and its value. A number is printed as a whole number, and a fraction is passed as
 * text that always has a point: InfluxDB drops a sample in which a field changes its type.
 */
type Field = readonly [name: string, value: string | number];

const quantiles = { p50: 0.5, p95: 0.95, p99: 0.99, p999: 0.999 };

/**
 * @returns The reply to `mntr`: `zk_<name>`, a tab and the value per line, with Apache's names
 *   (MonitorCommand, ZooKeeperServer.registerMetrics, ServerMetrics). Apache prints them in hash order, Zoon
 *   in a fixed one.
 */
export function mntr(view: StatusView): string {
  return formatLines(readFields(view));
}

function readFields(view: StatusView): Field[] {
  const fields: Field[] = [];
  const show = (name: string, value: string | number) => fields.push([name, value]);
  const showAll = (values: Record<string, string | number>) => fields.push(...Object.entries(values));
  const showSummary = (name: string, summary: Summary) => {
    show(`avg_${name}`, formatJavaDouble(summary.average));
    show(`min_${name}`, summary.minimum);
    show(`max_${name}`, summary.maximum);
    show(`cnt_${name}`, summary.count);
    show(`sum_${name}`, summary.sum);
  };

  show("version", view.process.version);
  show("server_state", view.mode);
  if (view.ensemble !== undefined) show("peer_state", view.ensemble.peerState);
  for (const [name, value] of readGauges(view)) show(name, value);
  // Apache names no followers since 3.6, but ClickHouse's table system.zookeeper_info finds the leader by
  // them.
  const leader = view.ensemble?.leader;
  if (leader !== undefined) show("followers", leader.learners - leader.syncedObservers);
  const details = readDetails(view);
  for (const { mntr, value } of readOwnMetrics(view)) {
    if (mntr !== null) fields.push([mntr, value], ...details[mntr] ?? []);
  }
  showAll(makeDigestFields(view));
  const healed = view.ensemble?.healed;
  if (healed !== undefined) {
    show("healed_at_ms", healed.atMs);
    show("healed_by_server", healed.leader);
    show("healed_reason", healed.reason);
  }
  const mirror = view.ensemble?.mirror;
  if (mirror !== undefined) {
    show("mirror_state", describeMirror(mirror));
    if (mirror.behindTxns !== undefined) show("mirror_behind_txns", mirror.behindTxns);
    if (mirror.behindMs !== undefined) show("mirror_behind_ms", mirror.behindMs);
  }
  showAll(makeWaitingFields(view));
  for (const { name, values } of readNamespaceMetrics(view)) {
    for (const [key, value] of values) show(`${key}_${name}`, value);
  }

  const { counters, summaries, histograms, traffic } = view.metrics;
  for (const [key, bytes] of traffic.summaries("reads")) showSummary(`${key}_read_per_namespace`, bytes);
  for (const [key, bytes] of traffic.summaries("writes")) showSummary(`${key}_write_per_namespace`, bytes);
  for (const [name, counter] of counters) show(name, counter.value);
  for (const [name, summary] of summaries) showSummary(name, summary);
  for (const [name, histogram] of histograms) {
    showSummary(name, histogram);
    for (const [label, at] of Object.entries(quantiles)) show(`${label}_${name}`, histogram.quantile(at));
  }
  return fields;
}

/** @returns The fields that `/metrics` lacks or has in another form, by the metric that they follow. */
function readDetails(view: StatusView): Readonly<Record<string, readonly Field[]>> {
  const { largestSubtree } = view.treeSize;
  return {
    disk_error: readHealthFields(view),
    tree_full_refused_writes: largestSubtree === undefined
      ? []
      : [["largest_subtree", largestSubtree.path], ["largest_subtree_bytes", largestSubtree.bytes]],
    sequence_numbers_left: [["sequence_path", view.highestCounter?.path ?? ""]],
  };
}

function readHealthFields(view: StatusView): Field[] {
  const fields: Field[] = [];
  const show = (name: string, value: string | number) => fields.push([name, value]);
  const diskError = view.diskError ?? view.snapshotError;
  if (diskError !== undefined) show("disk_error_code", diskError.code);
  if (diskError !== view.diskError) show("disk_error_only", "snapshots");
  show("sick", view.sickness === undefined ? 0 : 1);
  fields.push(...Object.entries(makeSicknessFields(view.sickness)));
  if (view.recentFsyncMs !== undefined) show("recent_fsync_ms", view.recentFsyncMs.toFixed(1));
  for (const [id, address] of view.ensemble?.blockedPorts ?? []) show(`blocked_quorum_port_${id}`, address);
  for (const [id, ms] of view.ensemble?.lateAcks ?? []) show(`late_ack_ms_${id}`, ms);
  const election = view.ensemble?.election;
  for (const [name, winner] of election ? makeElectionMetrics(election) : []) show(name, winner);
  if (view.ensemble !== undefined) {
    show("recent_elections", view.metrics.recentElections);
    show("recent_looking_count", view.metrics.electionTime.recentCount);
  }
  return fields;
}

/** @returns The lines for a member that serves no clients: its newest txn, and why it is not serving. */
export function formatNotServingLines(view: StatusView): string {
  if (view.ensemble === undefined) return "";
  const elections = view.metrics.recentElections;
  const searches = view.metrics.electionTime.recentCount;
  return formatLines(Object.entries({
    ...(view.lastZxid >= 0 && { last_zxid: `0x${zxidToHex(view.lastZxid)}` }),
    ...makeWaitingFields(view),
    ...makeVoterFields(view),
    ...(view.digestDiffers && makeDigestFields(view)),
    ...(view.sickness && { sick: 1, ...makeSicknessFields(view.sickness) }),
    ...(elections > 0 && { recent_elections: elections }),
    ...(searches > 0 && { recent_looking_count: searches }),
  }));
}

/** @returns Whether a digest mismatch lasts, and in which workers; nothing if there has been none. */
export function makeDigestFields(view: StatusView): Record<string, number> {
  if (view.metrics.digestMismatches.value === 0) return {};
  return {
    digest_differs: Number(view.digestDiffers),
    ...Object.fromEntries(view.differingWorkers.map((index) => [`digest_differs_worker_${index}`, 1])),
  };
}

/**
 * @returns The voter count, which `zoon status` needs while there is no leader. Omitted if the ensemble uses
 *   groups, where a count is meaningless.
 */
function makeVoterFields({ ensemble, config }: StatusView): Record<string, number> {
  const membership = ensemble?.member?.membership;
  if (membership === undefined || membership.groups !== undefined) return {};
  const voters = votersOf(membership);
  return { voters: voters.length, is_voter: Number(voters.some(({ id }) => id === config.serverId)) };
}

/** @returns The fields that say why a member serves no clients. */
function makeWaitingFields({ ensemble, config }: StatusView): Record<string, string | number> {
  if (ensemble?.waiting === undefined) return {};
  const { cause, reason, has, next, damage, awaited } = ensemble.waiting;
  return {
    waiting_cause: cause,
    waiting_reason: reason,
    waiting_has: has,
    waiting_next: next,
    ...(config.serverId !== undefined && { waiting_server_id: config.serverId }),
    ...(damage && { healing_reason: damage }),
    ...(damage && awaited.length > 0 && { healing_awaits_servers: awaited.join(",") }),
  };
}

function formatLines(fields: readonly Field[]): string {
  return fields.map(([name, value]) => `zk_${name}\t${markMntrValue(formatValue(value))}\n`).join("");
}

/** @returns The value on one line, without control characters. Other blanks may belong to a path. */
function formatValue(value: Field[1]): string {
  return typeof value === "number" ? String(Math.round(value)) : value.replace(/\p{Cc}\s*/gu, " ");
}

/**
 * @returns The `mntr` values keyed by name, without the `zk_` prefix. Numbers keep their formatting, such as
 *   `0.0`.
 */
export function monitor(view: StatusView): CommandFields {
  const fields: Record<string, Json> = {};
  for (const [name, value] of readFields(view)) {
    const text = formatValue(value);
    fields[name] = /^-?\d+(\.\d+)?(E-?\d+)?$/.test(text) ? new NumberText(text) : text;
  }
  return fields;
}
