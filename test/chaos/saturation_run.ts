/** Puts more load on an ensemble than it can handle. It must keep its leader. */
import { connect } from "../../mod.ts";
import { load } from "../../bench/load.ts";
import { alike, createEnsemble, type Ensemble, sampleCfg } from "../kit/processes/ensemble.ts";
import type { Flavor } from "../kit/processes/server.ts";

/** Options of a run. */
export interface SaturationOptions {
  readonly flavor: Flavor;
  readonly servers: number;
  readonly durationMs: number;
  readonly tickMs: number;
  readonly binary: string;
  readonly dir: string;
  readonly say: (line: string) => void;
}

/** Result of a run. */
export interface SaturationReport {
  flavor: Flavor;
  minutes: number;
  /** Number of further elections, by the epoch of the newest txn. */
  elections: number;
  /** How often a server had another mode than at the start. */
  modeChanges: number;
  writes: number;
  reads: number;
  writesPerSecond: { median: number; min: number; max: number };
  /** Longest time until the reply to a write, ms. */
  worstWriteMs: number;
  /** Lost connections and dead servers. There must be none. */
  troubles: string[];
}

const sliceMsMax = 30_000;
/** Writers and readers on every server: connections, and requests in flight on each. */
const writers = ["--mix", "set", "--connections", "16", "--in-flight", "32"];
const readers = ["--mix", "get", "--connections", "4", "--in-flight", "8"];

/**
 * Runs it.
 *
 * @throws {Error} The ensemble does not come up.
 */
export async function saturate(options: SaturationOptions): Promise<SaturationReport> {
  const { flavor, servers, durationMs, tickMs, say } = options;
  const report: SaturationReport = {
    flavor,
    minutes: durationMs / 60_000,
    elections: 0,
    modeChanges: 0,
    writes: 0,
    reads: 0,
    writesPerSecond: { median: 0, min: 0, max: 0 },
    worstWriteMs: 0,
    troubles: [],
  };
  await using ensemble = await createEnsemble(alike(flavor, servers), {
    ...options,
    base: sampleCfg(tickMs),
    heapMb: 256,
    onDeath: (what) => report.troubles.push(what),
  });
  await ensemble.start();
  const { address } = ensemble.member(1);
  const epochBefore = await epochOf(address);
  const modesBefore = await Promise.all(ensemble.members.map((member) => member.mode()));
  const rates: number[] = [];
  const slices = Math.max(1, Math.ceil(durationMs / sliceMsMax));
  for (let slice = 1; slice <= slices; slice++) {
    const duration = ["--duration", `${Math.round(durationMs / slices)}ms`];
    const loads = ensemble.members.flatMap(({ id, host, port }) =>
      [writers, readers].map(async (flags) => {
        const target = { servers: [{ host, port }], pids: [] };
        try {
          return { flags, figures: await load(options.binary, target, [...flags, ...duration]) };
        } catch (error) {
          throw new Error(`load on server ${id}: ${(error as Error).message}`);
        }
      })
    );
    const done = Promise.allSettled(loads);
    let running = true;
    void done.then(() => running = false);
    while (running) {
      await Promise.race([done, Bun.sleep(1000)]);
      report.modeChanges += await changed(ensemble, modesBefore);
    }
    let writesPerSecond = 0;
    for (const one of await done) {
      if (one.status === "rejected") {
        report.troubles.push(String(one.reason.message));
        continue;
      }
      const { flags, figures: { count, opsPerSecond, maxMs } } = one.value;
      if (flags === readers) report.reads += count;
      else {
        report.writes += count;
        writesPerSecond += opsPerSecond;
        report.worstWriteMs = Math.max(report.worstWriteMs, maxMs);
      }
    }
    rates.push(writesPerSecond);
    report.elections = await epochOf(address) - epochBefore;
    say(
      `${slice}/${slices}: ${Math.round(writesPerSecond)} writes/s, worst ${
        Math.round(report.worstWriteMs)
      } ms, ` +
        `elections ${report.elections}, troubles ${report.troubles.length}`,
    );
  }
  rates.sort((a, b) => a - b);
  report.writesPerSecond = {
    median: Math.round(rates[rates.length >> 1]),
    min: Math.round(rates[0]),
    max: Math.round(rates.at(-1)!),
  };
  return report;
}

/** Under load a reply may be late. Only a different one counts. */
async function changed({ members }: Ensemble, modesBefore: readonly unknown[]): Promise<number> {
  const answers = await Promise.all(members.map((member) => member.word("srvr", 500)));
  return answers.filter((text, index) => text !== "" && !text.includes(`Mode: ${modesBefore[index]}\n`))
    .length;
}

async function epochOf(address: string): Promise<number> {
  await using zk = await connect(address, { connectTimeoutMs: 60_000, sessionTimeoutMs: 40_000 });
  return Math.floor((await zk.setData("/", null)).mzxid / 0x1_0000_0000);
}
