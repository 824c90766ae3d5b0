#!/usr/bin/env bun
/**
 * `npm run chaos`: kills, pauses and isolates real servers under load, and checks every reply that clients
 * got.
 */
import { copyFileSync, existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { runProcessSync } from "../kit/processes/process.ts";
import { keepTempDir, makeTempDir } from "../kit/processes/temporary.ts";
import { type ChaosReport, ChaosRun } from "./chaos_run.ts";
import { damageAgainAndAgain } from "./damage_run.ts";
import { faults } from "./faults.ts";
import { runLocks } from "./lock_run.ts";
import { enterMountNamespace, SmallDisk } from "./small_disk.ts";
import { saturate, type SaturationReport } from "./saturation_run.ts";
import { apacheVersions } from "../interop/apache_install.ts";
import { flavors as allFlavors } from "../interop/target.ts";
import { binary } from "../../packaging/executable/build.ts";

const help = `Usage: npm run chaos [-- flags]

Runs dist/zoon as an ensemble of real processes, kills, stops, pauses and cuts them off under load, and checks
what clients were told: no acknowledged write lost, none done twice, one order of writes, sessions that never go
back, watches before data, ephemerals with their sessions, equal trees in the end, and that all serve again.

  --minutes M      how long there are faults, without recovery and checks (default: 2)
  --seed N         seed of faults and load (default: random); real time makes each run a little different
  --servers N      3 to 7 (default 3)
  --observers K    how many of them are observers; at least 3 must be voters (default: 0)
  --workers N      processes of each server (default 1)
  --tick MS        tickTime (default 400, 2000 with --saturate); initLimit is 10 and syncLimit 5, as in Apache's sample zoo.cfg
  --clients N      default 6
  --round S        seconds of faults between two checks (default: 45)
  --faults WORDS   only faults whose name contains one of these words (a,b,…)
  --saturate       no faults, but more load than the machine can handle, which may cause no election; tickTime is
                   2000 then
  --locks          other faults: holders of a lock are killed, paused and cut off, and no addition that they make
                   to a counter outside of ZooKeeper may be lost
  --damage         one disk of three is damaged again and again under load. The server has to repair itself each time, and
                   no acknowledged write may be lost
  --apache         Apache ZooKeeper instead of Zoon
  --mixed K        the last K servers are Apache's, and all servers take snapshots more often
  --release R      of Apache's servers: ${
    apacheVersions.join(", ")
  } (default: 3.8 with --apache, else the newest)
  --binary FILE    default dist/zoon
  --json           print the report as JSON at the end; progress goes to stderr
  --keep           keep data and logs also after success

Faults: ${faults.map(({ name }) => name).join(", ")}

Example: npm run chaos -- --minutes 5 --seed 7`;

const { values } = parseArgs({
  options: {
    minutes: { type: "string", default: "2" },
    seed: { type: "string" },
    servers: { type: "string", default: "3" },
    observers: { type: "string", default: "0" },
    workers: { type: "string", default: "1" },
    tick: { type: "string" },
    clients: { type: "string", default: "6" },
    round: { type: "string", default: "45" },
    faults: { type: "string", default: "" },
    saturate: { type: "boolean", default: false },
    locks: { type: "boolean", default: false },
    damage: { type: "boolean", default: false },
    apache: { type: "boolean", default: false },
    mixed: { type: "string", default: "0" },
    release: { type: "string" },
    binary: { type: "string", default: binary },
    json: { type: "boolean", default: false },
    keep: { type: "boolean", default: false },
    help: { type: "boolean", short: "h", default: false },
  },
});
/** The server whose disk is filled. */
const smallDiskServer = 1;
const release = values.release ?? (values.apache ? "3.8" : apacheVersions.at(-1));
const apache = allFlavors.find((one) => one === `apache-${release}`);
const flavor = values.apache ? apache! : "zoon";
const mixed = Number(values.mixed);
const minutes = Number(values.minutes);
const servers = Number(values.servers);
const observers = Number(values.observers);
const workers = Number(values.workers);
const seed = values.seed === undefined ? Math.floor(Math.random() * 2 ** 31) : Number(values.seed);
const tickMs = Number(values.tick ?? (values.saturate ? 2000 : 400));
const clients = Number(values.clients);
const roundMs = Number(values.round) * 1000;
const usable = minutes > 0 && servers >= 3 && servers <= 7 && Number.isSafeInteger(servers) &&
  Number.isSafeInteger(workers) && workers >= 1 && !(values.apache && workers > 1) &&
  Number.isSafeInteger(observers) && observers >= 0 && servers - observers >= 3 &&
  apache !== undefined && Number.isSafeInteger(mixed) && mixed >= 0 && mixed < servers &&
  !(mixed > 0 && (values.apache || values.saturate || values.locks || values.damage)) &&
  Number.isSafeInteger(seed) && tickMs >= 50 && clients >= 1 && roundMs >= 1000;
if (values.help || !usable) {
  (values.help ? console.log : console.error)(help);
  process.exit(values.help ? 0 : 2);
}
if (!values.apache && !existsSync(values.binary)) {
  console.error(`There is no executable at ${values.binary}; run "npm run build" first`);
  process.exit(2);
}

if (values.locks) process.exit(await playLocks());

if (!values.saturate && !values.damage) await enterMountNamespace();
process.exit(await play());

async function play(): Promise<number> {
  const dir = makeTempDir();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => process.exit(130));
  // Copied, so that a build during the run does not change it.
  const own = join(dir, "zoon");
  if (!values.apache) {
    copyFileSync(values.binary, own);
    // The executable may be older than src/: report its own version.
    say(runProcessSync([own, "--version"]).out.trim());
  }
  const run = values.damage ? playDamage : values.saturate ? playLoad : playFaults;
  const good = await run(dir, own);
  if (!good || values.keep) {
    keepTempDir(dir);
    say(`data and logs are kept in ${dir}`);
  }
  return good ? 0 : 1;
}

async function playLocks(): Promise<number> {
  say(`seed ${seed}: ${clients} holders of one lock, ${minutes} minutes of faults`);
  const report = await runLocks({ seed, durationMs: minutes * 60_000, holders: clients, say });
  for (const trouble of report.troubles) say(`FAILED: ${trouble}`);
  const { additions, refused, faults } = report;
  console.log(
    values.json
      ? JSON.stringify(report, null, 2)
      : `${additions} additions, ${refused} late writes refused, faults: ${JSON.stringify(faults)}\n` +
        `${report.troubles.length === 0 ? "1 passed, 0 failed" : "0 passed, 1 failed"}`,
  );
  return report.troubles.length === 0 && additions > 0 ? 0 : 1;
}

async function playLoad(dir: string, own: string): Promise<boolean> {
  say(`${servers} servers of ${flavor} under load for ${minutes} minutes, data in ${dir}`);
  const durationMs = minutes * 60_000;
  const report = await saturate({ flavor, servers, durationMs, tickMs, binary: own, dir, say });
  for (const trouble of report.troubles) say(`FAILED: ${trouble}`);
  console.log(values.json ? JSON.stringify(report, null, 2) : saturationSummary(report));
  return report.elections === 0 && report.modeChanges === 0 && report.troubles.length === 0;
}

async function playDamage(dir: string, own: string): Promise<boolean> {
  say(`seed ${seed}: one disk of three is damaged for ${minutes} minutes, data in ${dir}`);
  const durationMs = minutes * 60_000;
  const report = await damageAgainAndAgain({ seed, durationMs, tickMs, binary: own, dir, say });
  for (const trouble of report.troubles) say(`FAILED: ${trouble}`);
  const damages = Object.entries(report.damages).map(([what, count]) => `${what} ${count}`).join(", ");
  console.log(
    values.json
      ? JSON.stringify(report, null, 2)
      : `${report.writes} acknowledged writes, ${report.unknown} of unknown fate; damages: ${damages}; ` +
        `${report.repairs} repairs, the longest took ${Math.round(report.worstRepairMs)} ms\n` +
        `${report.troubles.length === 0 ? "1 passed, 0 failed" : "0 passed, 1 failed"}`,
  );
  return report.troubles.length === 0 && report.writes > 0;
}

async function playFaults(dir: string, own: string): Promise<boolean> {
  const smallDisks = new Map<number, SmallDisk>();
  // Apache's server ends if its disk is full. That does not count as a failure of the ensemble.
  if (flavor === "zoon") {
    const disk = SmallDisk.mount(join(dir, String(smallDiskServer)));
    if (disk !== null) smallDisks.set(smallDiskServer, disk);
  }
  const flavors = Array.from({ length: servers }, (_, index) => index < servers - mixed ? flavor : apache!);
  say(`seed ${seed}: ${flavors.join(", ")}; ${minutes} minutes of faults, data in ${dir}`);
  const words = values.faults.split(",").map((word) => word.trim()).filter((word) => word !== "");
  const run = await ChaosRun.create({
    flavors,
    observers,
    seed,
    durationMs: minutes * 60_000,
    roundMs,
    tickMs,
    clients,
    binary: own,
    workers,
    smallDisks,
    dir,
    chosen: ({ name }) => words.length === 0 || words.some((word) => name.includes(word)),
    say,
  });
  const report = await run.run();
  const good = report.failed === 0 && report.passed > 0;
  for (const [id, disk] of smallDisks) {
    if (!good || values.keep) disk.keep(join(dir, `${id}-kept`));
    disk.unmount();
  }
  console.log(values.json ? JSON.stringify(report, null, 2) : summary(report));
  return good;
}

function say(line: string): void {
  (values.json ? console.error : console.log)(line);
}

function saturationSummary(report: SaturationReport): string {
  const { median, min, max } = report.writesPerSecond;
  const failed =
    [report.elections, report.modeChanges, report.troubles.length].filter((count) => count > 0).length;
  return [
    "",
    `${report.minutes} minutes of ${report.flavor} under load: ${report.writes} writes (${median}/s, ${min} to ${max}), ` +
    `${report.reads} reads, slowest write ${Math.round(report.worstWriteMs)} ms`,
    `elections: ${report.elections}, changes of mode: ${report.modeChanges}, troubles: ${report.troubles.length}`,
    `${3 - failed} passed, ${failed} failed`,
  ].join("\n");
}

function summary(report: ChaosReport): string {
  const { operations, sessions } = report;
  const lines = [
    "",
    `${report.rounds} rounds, ${
      report.faultMinutes.toFixed(1)
    } minutes of faults on ${report.servers} servers ` +
    `(${report.flavor}), seed ${report.seed}`,
    `operations: ${operations.ok} ok (${operations.writesAcknowledged} writes), ${operations.fail} refused, ` +
    `${operations.unknown} of unknown fate`,
    `sessions: ${sessions.opened} opened, ${sessions.closed} closed, ${sessions.expired} expired, ` +
    `${sessions.abandoned} abandoned`,
    `elections: ${report.elections}; all served again after ${report.healMs.median} ms in the median, ` +
    `${report.healMs.max} ms at most` +
    (report.flavor !== "zoon" ? `; syncs without the newest writes: ${report.syncsExcused}` : ""),
    "",
    "fault                                     times  median gap  longest gap",
  ];
  for (const [name, { count, medianMs, maxMs }] of Object.entries(report.gapsByFault)) {
    lines.push(
      `${name.padEnd(42)}${String(count).padStart(5)}${`${medianMs} ms`.padStart(12)}${
        `${maxMs} ms`.padStart(13)
      }`,
    );
  }
  const gaps = Object.entries(report.gaps).map(([name, count]) => `${name}: ${count}`);
  lines.push("", `longest time without an acknowledged write per fault: ${gaps.join(", ")}`, "");
  for (const { round, property, message } of report.violations) {
    lines.push(`FAILED in round ${round}: ${property}: ${message}`);
  }
  lines.push(`${report.passed} passed, ${report.failed} failed`);
  return lines.join("\n");
}
