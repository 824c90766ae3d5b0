/** The metrics that Apache lacks, and that both `mntr` and `/metrics` show. */
import { computeWarningLevel } from "./limit_table.ts";
import type { StatusView } from "./status_view.ts";

/** One value of a metric. */
export interface OwnMetric {
  /** The name in `mntr`, without `zk_`; null if `mntr` leaves this value out. */
  readonly mntr: string | null;
  /** The name at `/metrics`, without `zoon_`. */
  readonly prometheus: string;
  readonly kind: "gauge" | "counter";
  /** Undefined if the server has none now. */
  readonly value: number | undefined;
  readonly label?: readonly [name: string, value: string];
}

/** @returns The values that the server has now. Both outputs keep their order. */
export function readOwnMetrics(view: StatusView): (OwnMetric & { readonly value: number })[] {
  const { treeSize, highestCounter } = view;
  return [
    // Apache's server exits when the disk is full.
    gauge("disk_error", (view.diskError ?? view.snapshotError) === undefined ? 0 : 1),
    gauge("tree_bytes", treeSize.bytes),
    gauge("max_tree_bytes", treeSize.bytesMax),
    counter("tree_full_refused_writes", treeSize.refusedWrites),
    ...view.limits.flatMap((limit) => [
      byLabel("limit", limit.name, gauge("limit_used", limit.used)),
      { ...byLabel("limit", limit.name, gauge("limit_warning", computeWarningLevel(limit))), mntr: null },
      byLabel("limit", limit.name, gauge("limit_max", limit.max)),
      byLabel("limit", limit.name, counter("limit_refusals", limit.refusals)),
    ]),
    {
      ...gauge("sequence_numbers_left", highestCounter?.numbersLeft),
      label: ["path", highestCounter?.path ?? ""] as const,
    },
    gauge("tls_certificate_days_left", view.certificateDaysLeft),
    ...Array.from(
      view.ensemble?.refusedPeers ?? [],
      ([cause, count]) => byLabel("cause", cause, counter("refused_peers", count)),
    ),
  ].filter((metric): metric is OwnMetric & { value: number } => metric.value !== undefined);
}

function gauge(name: string, value: number | undefined): OwnMetric {
  return { mntr: name, prometheus: name, kind: "gauge", value };
}

function counter(name: string, value: number | undefined): OwnMetric {
  return { ...gauge(name, value), kind: "counter" };
}

/** `mntr` has no labels, so there the label's value ends the name. */
function byLabel(label: string, value: string, metric: OwnMetric): OwnMetric {
  return { ...metric, mntr: `${metric.mntr}_${value}`, label: [label, value] };
}
