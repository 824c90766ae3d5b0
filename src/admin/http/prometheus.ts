import type { Histogram, Summary } from "../../metrics/histogram.ts";
import { readGauges, readNamespaceMetrics } from "../gauges.ts";
import { formatJavaDouble } from "../java_text.ts";
import { readOwnMetrics } from "../own_metrics.ts";
import { sicknessCauses } from "../sickness_text.ts";
import type { ServerMode, StatusView } from "../status_view.ts";

const modes: readonly ServerMode[] = ["standalone", "leader", "follower", "observer", "read-only"];

/**
 * The metrics for Prometheus in text format 0.0.4. Names and types are those of Apache's provider
 * (PrometheusMetricsProvider 3.9), so existing dashboards and alerts work. Metrics that Apache lacks begin
 * with `zoon_`.
 */
export function formatPrometheus(view: StatusView): string {
  const out = new FamilyText();
  for (const [name, value] of readGauges(view)) {
    // Omit the file descriptor gauges on systems that do not report them.
    if (value !== -1 || !name.endsWith("file_descriptor_count")) out.addValue(name, "gauge", value);
  }
  const { counters, summaries, histograms } = view.metrics;
  for (const [name, counter] of counters) out.addValue(name, "counter", counter.value);
  for (const [name, summary] of summaries) out.addSummary(name, summary, [0.5]);
  for (const [name, histogram] of histograms) out.addSummary(name, histogram, [0.5, 0.9, 0.99]);
  for (const { name, kind, values } of readNamespaceMetrics(view)) {
    if (values.size > 0) out.addLabelledValues(name, kind, "key", values);
  }
  out.addKeyedSums("read_per_namespace", view.metrics.traffic.summaries("reads"));
  out.addKeyedSums("write_per_namespace", view.metrics.traffic.summaries("writes"));
  // These are the standard names that every Prometheus client library uses.
  out.addValue("process_cpu_seconds_total", "counter", view.process.cpuSeconds());
  out.addValue("process_resident_memory_bytes", "gauge", view.process.residentBytes());
  for (const [name, samples] of Map.groupBy(readOwnMetrics(view), ({ prometheus }) => `zoon_${prometheus}`)) {
    const [{ kind, label, value }] = samples;
    if (label === undefined) {
      out.addValue(name, kind, value);
    } else {
      const values = new Map(samples.map((each) => [each.label![1], each.value]));
      out.addLabelledValues(name, kind, label[0], values);
    }
    if (name === "zoon_disk_error") addHealth(out, view);
  }
  const roles = modes.map((mode) => [mode, view.serving && view.mode === mode ? 1 : 0] as const);
  out.addLabelledValues("zoon_role", "gauge", "role", new Map(roles));
  out.addLabelledValues("zoon_build_info", "gauge", "version", new Map([[view.process.version, 1]]));
  return out.text;
}

/** Adds the signs of trouble that `mntr` has in another form. */
function addHealth(out: FamilyText, view: StatusView): void {
  out.addValue("zoon_digest_differs", "gauge", Number(view.digestDiffers));
  const workers = new Map(view.differingWorkers.map((index) => [String(index), 1]));
  if (workers.size > 0) out.addLabelledValues("zoon_worker_digest_differs", "gauge", "worker", workers);
  const causes = sicknessCauses.map((cause) => [cause, view.sickness?.cause === cause ? 1 : 0] as const);
  out.addLabelledValues("zoon_sick", "gauge", "cause", new Map(causes));
  if (view.ensemble?.leader !== undefined) {
    out.addValue("zoon_blocked_quorum_ports", "gauge", view.ensemble.blockedPorts?.size ?? 0);
  }
}

/** Collects metric families. */
class FamilyText {
  text = "";

  addValue(name: string, kind: "gauge" | "counter", value: number | string): void {
    this.#addHeader(name, kind);
    this.text += `${name} ${typeof value === "number" ? formatJavaDouble(value) : value}\n`;
  }

  addLabelledValues(
    name: string,
    kind: "gauge" | "counter",
    label: string,
    values: ReadonlyMap<string, number>,
  ): void {
    this.#addHeader(name, kind);
    for (const [key, value] of values) {
      this.text += `${name}{${label}="${escapeLabel(key)}",} ${formatJavaDouble(value)}\n`;
    }
  }

  addSummary(name: string, summary: Histogram, quantiles: readonly number[]): void {
    this.#addHeader(name, "summary");
    for (const quantile of quantiles) {
      const value = summary.recentCount === 0 ? "NaN" : formatJavaDouble(summary.quantile(quantile));
      this.text += `${name}{quantile="${quantile}",} ${value}\n`;
    }
    this.text += `${name}_count ${formatJavaDouble(summary.count)}\n` +
      `${name}_sum ${formatJavaDouble(summary.sum)}\n`;
  }

  /** Adds one summary per key, without quantiles. */
  addKeyedSums(name: string, summaries: ReadonlyMap<string, Summary>): void {
    if (summaries.size === 0) return;
    this.#addHeader(name, "summary");
    for (const [key, { count, sum }] of summaries) {
      const label = `{key="${escapeLabel(key)}",}`;
      this.text += `${name}_count${label} ${formatJavaDouble(count)}\n` +
        `${name}_sum${label} ${formatJavaDouble(sum)}\n`;
    }
  }

  #addHeader(name: string, kind: string): void {
    this.text += `# HELP ${name} ${name}\n# TYPE ${name} ${kind}\n`;
  }
}

/** Escapes a label's value for the Prometheus text format. */
function escapeLabel(text: string): string {
  return text.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}
