/**
 * One disk of three is damaged again and again under load. The server has to repair itself from the others
 * each time, and no acknowledged write may be lost.
 *
 * Each write raises the version of its znode by one, and each znode has one writer. So the version tells if a
 * write is missing.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ConnectionLossError, openClient, type ZooKeeper } from "../../mod.ts";
import { Chance } from "../kit/memory/chance.ts";
import { alike, createEnsemble, sampleCfg } from "../kit/processes/ensemble.ts";

/** Options of a run. */
export interface DamageOptions {
  readonly seed: number;
  readonly durationMs: number;
  readonly tickMs: number;
  readonly binary: string;
  readonly dir: string;
  readonly say: (line: string) => void;
}

/** Result of a run. */
export interface DamageReport {
  /** Acknowledged writes, and those of unknown fate. */
  writes: number;
  unknown: number;
  /** By kind. */
  damages: Record<string, number>;
  /**
   * How often the server took the data of its leader. The other damages were of files that it did not need.
   */
  repairs: number;
  /** Longest time from the start of the damaged server until it served, ms. */
  worstRepairMs: number;
  troubles: string[];
}

const writers = 24;
/** Writes in flight of each writer, each to a znode of its own. */
const lanes = 8;
const servesWithinMs = 60_000;
const sectorBytes = 512;
const headerBytes = 16;

interface Lane {
  readonly path: string;
  acknowledged: number;
  unknown: number;
}

/** Damages the files of a server that is off. @returns What it did. */
function damage(directory: string, chance: Chance): string {
  const files = readdirSync(directory).filter((name) => /^(log|snapshot)\.|Epoch$/.test(name)).sort();
  const kind = chance.pick(["lost disk", "lost file", "flipped bit", "zeroed sector", "old sector"]);
  if (kind === "lost disk" || files.length === 0) {
    rmSync(directory, { recursive: true, force: true });
    return "lost disk";
  }
  const hexOf = (name: string) => name.slice(4).padStart(16, "0");
  const logs = files.filter((name) => name.startsWith("log.")).sort((a, b) => hexOf(a) < hexOf(b) ? -1 : 1);
  const name = chance.pick(files);
  const path = join(directory, name);
  const isLastLog = name === logs.at(-1);
  if (kind === "lost file" && !isLastLog) {
    rmSync(path);
    return kind;
  }
  const bytes = readFileSync(path);
  const used = bytes.findLastIndex((byte) => byte !== 0) + 1;
  // Damage of the last entries looks like a write that a power cut interrupted.
  const end = isLastLog ? used >> 1 : used;
  const start = end > 2 * headerBytes ? headerBytes : 0;
  const at = chance.whole(start, Math.max(start, end - 1));
  if (kind === "flipped bit") bytes[at] ^= 1 << chance.whole(0, 7);
  else if (kind === "old sector") bytes.copyWithin(at, start, Math.min(end, start + sectorBytes));
  else bytes.fill(0, at, Math.min(end, at + sectorBytes));
  writeFileSync(path, bytes);
  return kind === "lost file" ? "zeroed sector" : kind;
}

/** Runs it. @throws {Error} The ensemble does not come up. */
export async function damageAgainAndAgain(options: DamageOptions): Promise<DamageReport> {
  const { seed, durationMs, tickMs, say } = options;
  const chance = new Chance(seed);
  const report: DamageReport = {
    writes: 0,
    unknown: 0,
    damages: {},
    repairs: 0,
    worstRepairMs: 0,
    troubles: [],
  };
  const ensemble = await createEnsemble(alike("zoon"), {
    ...options,
    base: sampleCfg(tickMs),
    cfg: {
      // Logs roll all the time, so that there are old ones to damage.
      snapCount: "5000",
      "autopurge.snapRetainCount": "3",
      "autopurge.purgeInterval": "1",
    },
    onDeath: (what) => report.troubles.push(what),
  });
  const victim = ensemble.member(3);
  const sessions: Session[] = [];
  let isOver = false;
  try {
    await ensemble.start();
    const lanesOf: Lane[] = [];
    const loads: Promise<void>[] = [];
    for (let writer = 0; writer < writers; writer++) {
      const session = new Session(() =>
        openClient(ensemble.connectString, { sessionTimeoutMs: tickMs * 20 })
      );
      sessions.push(session);
      await session.zk.connected(servesWithinMs);
      for (let index = 0; index < lanes; index++) {
        const lane = { path: `/w${writer}-${index}`, acknowledged: 0, unknown: 0 };
        await session.zk.create(lane.path, "0");
        lanesOf.push(lane);
        loads.push(write(session, lane, () => isOver));
      }
    }
    const endMs = performance.now() + durationMs;
    while (performance.now() < endMs && report.troubles.length === 0) {
      await victim.kill();
      const what = damage(victim.versionDir, chance);
      report.damages[what] = (report.damages[what] ?? 0) + 1;
      const startMs = performance.now();
      await ensemble.start();
      const repairMs = performance.now() - startMs;
      // A server that only lags may be sent a snapshot, too.
      const isRepaired = what === "lost disk" || /has healed itself/.test(victim.log());
      if (isRepaired) {
        report.repairs++;
        report.worstRepairMs = Math.max(report.worstRepairMs, repairMs);
      }
      const count = await check(victim.address, lanesOf, report);
      say(
        `${what}: ${isRepaired ? "repaired" : "whole"} after ${
          Math.round(repairMs)
        } ms, ${count} writes are there`,
      );
      await Bun.sleep(chance.whole(100, 2000));
    }
    isOver = true;
    await Promise.all(loads);
    for (const { address } of ensemble.members) await check(address, lanesOf, report);
    report.writes = lanesOf.reduce((sum, lane) => sum + lane.acknowledged, 0);
    report.unknown = lanesOf.reduce((sum, lane) => sum + lane.unknown, 0);
  } finally {
    isOver = true;
    await Promise.all(sessions.map(({ zk }) => zk.close().catch(() => {})));
    await ensemble.destroy();
  }
  return report;
}

/** A client that opens another session after its last one has ended. */
class Session {
  zk: ZooKeeper;
  readonly #open: () => ZooKeeper;

  constructor(open: () => ZooKeeper) {
    this.#open = open;
    this.zk = open();
  }

  /** Several writes may notice the end of the same session. */
  renew(ended: ZooKeeper): void {
    if (this.zk === ended) this.zk = this.#open();
  }
}

async function write(session: Session, lane: Lane, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    const { zk } = session;
    try {
      await zk.setData(lane.path, String(lane.acknowledged));
      lane.acknowledged++;
    } catch (error) {
      // Nobody knows what became of the write.
      lane.unknown++;
      if (!(error instanceof ConnectionLossError)) session.renew(zk);
      await Bun.sleep(50);
    }
  }
}

/** Compares a server with what was acknowledged before. @returns The number of those writes. */
async function check(address: string, lanes: readonly Lane[], report: DamageReport): Promise<number> {
  const expected = lanes.map(({ acknowledged }) => acknowledged);
  const zk = openClient(address);
  try {
    await zk.connected(servesWithinMs);
    await zk.sync("/");
    await Promise.all(lanes.map(async ({ path }, index) => {
      const version = (await zk.exists(path))?.version ?? -1;
      if (version < expected[index]) {
        report.troubles.push(
          `${address} has ${version} writes of ${path}, and ${expected[index]} were acknowledged`,
        );
      }
    }));
  } finally {
    await zk.close();
  }
  return expected.reduce((sum, count) => sum + count, 0);
}
