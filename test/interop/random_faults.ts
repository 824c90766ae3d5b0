/**
 * Puts an ensemble through random faults and changes of implementation under load, by a seed.
 */
import { silentLogger } from "../../src/base/log.ts";
import { type Random, randomBelow, seededRandom } from "../../src/base/random.ts";
import { nodeDisk } from "../../src/io/disk/node_disk.ts";
import { CorruptLogError } from "../../src/storage/errors.ts";
import { listByZxid } from "../../src/storage/file_names.ts";
import { LogReader } from "../../src/storage/log/log_reader.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { checkReplies } from "./check_replies.ts";
import { createEnsemble, type Ensemble, type Member } from "../kit/processes/ensemble.ts";
import { figuresOf, type LoadFigures, StockLoad } from "./stock_load.ts";

/** Options of a run. */
export interface RandomFaultsOptions {
  seed: number;
  /** Number of faults, each followed by recovery. */
  steps: number;
  /** Implementations that members may have. Each member starts with one of them. */
  flavors: readonly Flavor[];
  /** Told of each step before it is done. */
  say: (line: string) => void;
}

/** Result of a run. */
export interface RandomFaultsReport {
  load: LoadFigures;
  /** Faults in words: acknowledged writes that are lost, and trees that differ. */
  broken: string[];
}

/** Writes that must be acknowledged between two steps. */
const progressWrites = 40;
/** Steps between two looks at all trees. */
const lookEvery = 4;
/** If a step takes longer, the members' logs are printed. */
const slowStepMs = 8_000;
/** Longest pause of a member. */
const pauseMsMax = 5_000;
/** Its peers wait for less. */
const impatientCfg = { syncLimit: "6", silentLeaderMs: "2000" };
const syncThreadFailure = "Severe unrecoverable error, from thread : SyncThread";

type Step = (
  ensemble: Ensemble,
  random: Random,
  flavors: readonly Flavor[],
) => [string, () => Promise<void>];

/** Each step has a name and a function. All steps end with every member running. */
const steps: readonly Step[] = [
  (ensemble, random) => {
    const member = oneOf(ensemble.members, random);
    return [`kill ${member.label}`, async () => {
      await member.kill();
      member.start();
    }];
  },
  (ensemble, random) => {
    const member = oneOf(ensemble.members, random);
    return [`stop ${member.label}`, async () => {
      await member.stop();
      member.start();
    }];
  },
  (ensemble, random) => {
    const member = oneOf(ensemble.members, random);
    const ms = 200 + randomBelow(random, pauseMsMax);
    return [`pause ${member.label} for ${ms} ms`, async () => {
      member.pause();
      await Bun.sleep(ms);
      member.resume();
    }];
  },
  (ensemble, random, flavors) => {
    const member = oneOf(ensemble.members, random);
    const flavor = oneOf(flavors, random);
    const fresh = randomBelow(random, 2) === 0;
    const how = randomBelow(random, 2) === 0 ? "kill" : "stop";
    return [
      `${how} ${member.label}, continue as ${flavor}${fresh ? " on an empty directory" : ""}`,
      async () => {
        await member[how]();
        member.flavor = flavor;
        if (fresh) await startEmpty(ensemble, member);
        else member.start();
      },
    ];
  },
  (ensemble, random, flavors) => {
    const spared = oneOf(ensemble.members, random);
    const others = ensemble.members.filter((member) => member !== spared);
    const flavor = oneOf(flavors, random);
    return [`kill all but ${spared.label}, one continues as ${flavor}`, async () => {
      await Promise.all(others.map((member) => member.kill()));
      others[0].flavor = flavor;
      for (const member of others) member.start();
    }];
  },
  (ensemble, random, flavors) => {
    const next = ensemble.members.map(() => oneOf(flavors, random));
    return [`kill all, continue as ${next.join(", ")}`, async () => {
      await Promise.all(ensemble.members.map((member) => member.kill()));
      for (const [i, member] of ensemble.members.entries()) member.flavor = next[i];
      for (const member of ensemble.members) member.start();
    }];
  },
];

function oneOf<T>(all: readonly T[], random: Random): T {
  return all[randomBelow(random, all.length)];
}

/**
 * An Apache 3.8.0 follower can lose the thread that writes its log, and continue with a gap there. Its tree
 * is right only until it starts again.
 */
function hasDamagedOwnLog(member: Member): boolean {
  if (member.flavor !== "apache-3.8" || !member.log().includes(syncThreadFailure)) return false;
  const directory = member.versionDir;
  // A gap before the newest snapshot is normal: a leader sent that snapshot.
  const fromZxid = listByZxid(nodeDisk, directory, "snapshot").at(-1)!.zxid + 1;
  try {
    using reader = new LogReader({
      disk: nodeDisk,
      directory,
      fromZxid,
      gapless: true,
      logger: silentLogger,
    });
    while (reader.next());
    return false;
  } catch (error) {
    if (error instanceof CorruptLogError) return true;
    throw error;
  }
}

/** Starts a stopped member on an empty directory, once the others serve without it. */
async function startEmpty(ensemble: Ensemble, member: Member): Promise<void> {
  member.wipe();
  await ensemble.settled();
  member.start();
}

/**
 * Runs the steps.
 * @throws {Error} The ensemble or the load does not recover. The message has the members' logs.
 */
export async function runRandomFaults(options: RandomFaultsOptions): Promise<RandomFaultsReport> {
  const random = seededRandom(options.seed);
  const specs = [1, 2, 3].map(() => oneOf(options.flavors, random));
  const has34 = options.flavors.some((flavor) => flavor.startsWith("apache-3.4"));
  const cfg = { ...impatientCfg, ...has34 && { "snapshot.trust.empty": "true" } };
  await using ensemble = await createEnsemble(specs, { cfg });
  try {
    await ensemble.start();
    options.say(`seed ${options.seed}: ${ensemble.members.map((member) => member.label).join(", ")}`);
    using load = await StockLoad.start(ensemble.connectString, "kazoo", has34 ? ["--without-create2"] : []);
    const broken: string[] = [];
    for (let step = 1; step <= options.steps && broken.length === 0; step++) {
      await load.progress(progressWrites);
      const [name, run] = oneOf(steps, random)(ensemble, random, options.flavors);
      options.say(`${step}. ${name}`);
      const began = performance.now();
      await run();
      await ensemble.settled();
      await load.progress(progressWrites);
      for (const member of ensemble.members) {
        if (!member.isRunning) throw new Error(`Member ${member.label} has ended`);
      }
      const tookMs = Math.round(performance.now() - began);
      if (tookMs > slowStepMs) options.say(`that took ${tookMs} ms; ${await ensemble.describe(10_000)}`);
      broken.push(...load.lines().filter((line) => line.kind === "violation").map((line) => line.what ?? ""));
      if (step % lookEvery === 0 || step === options.steps) {
        broken.push(...await checkReplies(ensemble, load));
      }
      for (const member of ensemble.members) {
        if (broken.length > 0 || !hasDamagedOwnLog(member)) continue;
        options.say(`${member.label} has damaged its log, and continues on an empty directory`);
        await member.kill();
        await startEmpty(ensemble, member);
        await ensemble.settled();
      }
    }
    if (broken.length > 0) options.say(await ensemble.describe());
    const journal = await load.finish();
    broken.push(...journal.filter((line) => line.kind === "violation").map((line) => line.what ?? ""));
    return { load: figuresOf(journal), broken: [...new Set(broken)] };
  } catch (error) {
    options.say(await ensemble.describe());
    throw error;
  }
}
