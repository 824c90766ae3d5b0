/**
 * `npm run sim -- --liveness`. An ordinary run heals all faults before it asks for progress, so it cannot see
 * that one sick server holds up the others. This run keeps the faults of a minority:
 *
 * 1. Perhaps ordinary faults happen for a while, and heal.
 * 2. A minority falls sick (`sickness.ts`). The others are a quorum, and stay healthy.
 * 3. Perhaps the sick servers get a chance to lead: by `rqld`, by `preferredLeaders`, or by a restart of the
 *    leader.
 * 4. Clients record their waits and the age of their reads (`probe.ts`). These must keep bounds
 *    (`bounds.ts`).
 *
 * Only then all is healed, and the run ends as any other. All checkers of safety run throughout.
 */
import { defaults } from "../../../src/config/ensemble_config.ts";
import { Chance } from "../../kit/memory/chance.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { drawParameters, noFaults, type ParameterChanges, type Parameters } from "../parameters.ts";
import { type Outcome, type Run, runEnsemble, type SimulationOptions } from "../simulation.ts";
import { complaintOf } from "./bounds.ts";
import { startProbes } from "./probe.ts";
import { isOfDisk, type Sickness, sicknesses } from "./sickness.ts";

/** For how long the minority is sick, ms: beyond `syncLimit` and `initLimit`. */
const sickMs = 30_000;
/** Time after the ordinary faults, ms. Their last effects end in it. */
const recoveryMs = 12_000;

const weights: Record<Sickness, number> = {
  hangingDisk: 4,
  slowDisk: 4,
  fullDisk: 2,
  quorumPort: 3,
  electionPort: 2,
  oneWayLinks: 2,
  oneWayLink: 1,
  flappingLinks: 2,
  crashLoop: 2,
  pauses: 3,
  frozen: 1,
  dead: 1,
};

export function simulateLiveness(seed: number, options: SimulationOptions = {}): Outcome {
  const chance = new Chance(seed ^ 0x11fe);
  return runEnsemble(parametersOf(seed, chance, options.changes), options, (run) => {
    const { ensemble, faults } = run;
    faults.begin();
    ensemble.run(ensemble.parameters.chaosMs);
    faults.heal();
    ensemble.run(ensemble.parameters.chaosMs > 0 ? recoveryMs : 1000);
    const counts = new Map<string, number>(faults.counts);
    if (ensemble.violations.length > 0) return counts;
    for (const kind of keepSick(run, chance)) {
      counts.set(`lasting ${kind}`, (counts.get(`lasting ${kind}`) ?? 0) + 1);
    }
    return counts;
  });
}

/** Usual timers, and a network and disks that are quick until they fail. */
function parametersOf(seed: number, chance: Chance, changes: ParameterChanges = {}): Parameters {
  const voters = changes.voters ?? chance.pick([3, 3, 5]);
  const observers = chance.pick([0, 0, 0, 1]);
  const workers = chance.pick([0, 0, 0, 0, 1]);
  return drawParameters(seed, {
    ...{ voters, observers, hierarchical: false, hasMirror: false },
    ...{ workers, serversWithWorkers: workers * voters, localSessions: false, readOnlyMode: false },
    ...{ tickMs: 2000, initLimit: 10, syncLimit: 5, silentLeaderMs: defaults.silentLeaderMs, ownKeys: [] },
    ...{ latencyMs: chance.pick([0.05, 0.2, 1]), jitterMs: chance.pick([0, 0.1, 1]), turnMsMax: 0.1 },
    ...{ dripChance: 0, ghostChance: 0, noNameChance: 0, clockSpread: chance.pick([0, 0.02]) },
    ...{ syncMs: chance.pick([0.5, 2, 8]), slowSyncChance: 0, sectorLoss: false },
    ...{
      snapCount: chance.pick([100, 10_000]),
      committedTxnsKept: 500,
      zxidCounterMax: defaults.zxidCounterMax,
    },
    ...{ clients: seed % 2 === 0 ? 0 : 2, thinkMs: 200, sessionTicks: chance.whole(2, 15), isCalm: false },
    preferredLeader: chance.happens(0.2) ? chance.whole(1, voters) : 0,
    chaosMs: chance.pick([0, 0, 4000]),
    faultMs: 500,
    faults: { ...noFaults, cut: 15, isolate: 15, pause: 15, kill: 15, powerCut: 15, stop: 15, handOver: 15 },
    ...changes,
  });
}

/** Steps 2 to 4. @returns The faults that it has caused. */
function keepSick({ ensemble, note }: Run, chance: Chance): Sickness[] {
  const { servers, scheduler, parameters: { voters, preferredLeader } } = ensemble;
  const probes = startProbes(ensemble, [...servers.map((server) => [server]), servers, servers]);
  if (probes === null) {
    ensemble.report("Progress", "a healthy ensemble does not serve all clients");
    return [];
  }
  const story: string[] = [];
  const tell = (what: string) => {
    story.push(`tick ${Math.round(ensemble.nowMs)}: ${what}`);
    note(what);
  };
  const untilMs = ensemble.nowMs + sickMs;
  const { restartMs } = ensemble;
  ensemble.restartMs = null;
  const sick = new Map<SimServer, Sickness>();
  const lossesMs: number[] = [];
  const changes = [{ leader: ensemble.leader()!, atMs: -Infinity }];
  const keptOut = new Map<SimServer, readonly SimServer[]>();
  const resyncs: { server: SimServer; fromMs: number; toMs: number }[] = [];
  ensemble.listeners.push({
    onTrace(server, event) {
      if (event.kind === "receive" && (event.packet === "TRUNC" || event.packet === "SNAP")) {
        resyncs.push({ server, fromMs: ensemble.nowMs, toMs: Infinity });
      }
      if (event.kind === "upToDate" || event.kind === "established") {
        for (const one of resyncs) if (one.server === server) one.toMs = Math.min(one.toMs, ensemble.nowMs);
      }
      if (event.kind === "established") changes.push({ leader: server, atMs: ensemble.nowMs });
    },
  });

  const likely = [servers[preferredLeader - 1], chance.happens(0.5) ? ensemble.leader() : undefined];
  const order = new Set([
    ...likely.filter((one) => one !== undefined),
    ...chance.shuffled(servers.slice(0, voters)),
  ]);
  for (const server of [...order].slice(0, chance.whole(1, Math.floor((voters - 1) / 2)))) {
    const sickness = chance.weighted(weights);
    const role = server.state;
    sick.set(server, sickness);
    const onRelapse = () => {
      if ((ensemble.leader() ?? server) === server) lossesMs.push(ensemble.nowMs);
    };
    const keepsOut = (others: readonly SimServer[]) => keptOut.set(server, others);
    const details = sicknesses[sickness]({ ensemble, server, chance, untilMs, onRelapse, keepsOut });
    tell(`server ${server.id} (${role}) has ${sickness}${details ? ` (${details})` : ""}`);
  }
  if (![...sick.values()].every(isOfDisk)) lossesMs.push(ensemble.nowMs);

  const sometime = (act: () => void) =>
    scheduler.after(chance.pick([500, 3000, 15_000]) * chance.between(0, 1), act);
  for (let count = chance.pick([0, 0, 1, 3]); count > 0; count--) {
    sometime(() => {
      const server = chance.pick([...sick.keys()]);
      tell(`rqld to server ${server.id}`);
      ensemble.sendWord(server, "rqld");
    });
  }
  if (chance.happens(0.4)) {
    sometime(() => {
      const leader = ensemble.leader();
      if (leader === undefined || sick.has(leader)) return;
      tell(`the leader, server ${leader.id}, is killed and started again`);
      leader.kill();
      scheduler.after(chance.between(0, 100), () => {
        lossesMs.push(ensemble.nowMs);
        leader.start();
      });
    });
  }

  ensemble.run(sickMs);
  for (const probe of probes) probe.end();
  ensemble.restartMs = restartMs;
  const course = { sick, lossesMs, keptOut, resyncs, changes };
  for (const complaint of probes.map((probe) => complaintOf(probe, course))) {
    if (complaint !== null) ensemble.report(complaint[0], [complaint[1], ...story].join("\n  "));
  }
  return [...sick.values()];
}
