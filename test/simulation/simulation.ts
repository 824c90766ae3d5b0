import { counterOf, epochOf } from "../../src/protocol/zxid.ts";
import { votersOf } from "../../src/quorum/membership.ts";
import type { SimServer } from "./machine/sim_server.ts";
import { Faults } from "./faults.ts";
import { imageOf, readImage } from "./operator/machines.ts";
import { drawParameters, type FaultKind, type ParameterChanges, type Parameters } from "./parameters.ts";
import { demandNoLeftovers, demandNoWaits, demandNoWaitsOnFullDisk } from "./rest/at_rest.ts";
import { SimEnsemble, type Violation } from "./sim_ensemble.ts";
import { TraceWriter } from "./trace_writer.ts";

/** Options of a run. */
export interface SimulationOptions {
  readonly changes?: ParameterChanges;
  /** Called with each line of the trace. */
  readonly trace?: (line: string) => void;
  /** Called with the ensemble before its servers start. */
  readonly prepare?: (ensemble: SimEnsemble) => void;
  /** Adds a checker that fails at the first txn, to test that failures are reported. */
  readonly alwaysFail?: boolean;
  /** Adds the checks of rest/at_rest.ts. They need `revealFields`. */
  readonly checksRest?: boolean;
  /** Called with the ensemble at the end of the run. */
  readonly inspect?: (ensemble: SimEnsemble) => void;
}

/** Result of a run. */
export interface Outcome {
  readonly parameters: Parameters;
  /** Null if every property held. */
  readonly violation: Violation | null;
  readonly simulatedMs: number;
  /** Events that happened in it. */
  readonly steps: number;
  readonly faults: ReadonlyMap<string, number>;
  /** Txns that were committed. */
  readonly txns: number;
  /** Leaderships that were established. */
  readonly epochs: number;
  /** True if too many servers lost their data to go on. */
  readonly isHopeless: boolean;
  /** Hash of all events: equal for two runs of one seed. */
  readonly fingerprint: number;
}

/** Time after healing until every server must serve and every client must have written. */
const progressMs = 60_000;
/** Then this time until all requests are answered and all servers are equal. */
const quietMs = 60_000;
const firstLeaderMs = 30_000;

/**
 * Runs one ensemble. Faults happen as the seed says, and the checkers look at every event. Then everything is
 * healed, and the ensemble must go on: with a leader, all servers serving, and an acknowledged write of every
 * client. At the end all servers must have the same data.
 */
export function simulate(seed: number, options: SimulationOptions = {}): Outcome {
  return runEnsemble(drawParameters(seed, options.changes), options, ({ ensemble, faults, note }) => {
    faults.stallFirst();
    faults.begin();
    ensemble.run(ensemble.parameters.chaosMs);
    demandAnyQuorum({ ensemble, faults, note });
    return faults.counts;
  });
}

/**
 * A crash is not damage. So in a run with crashes, all power fails once more, and a random quorum must serve
 * before the other servers start.
 */
function demandAnyQuorum({ ensemble, faults, note }: Run): void {
  const has = (...kinds: FaultKind[]) => kinds.some((kind) => faults.counts.has(kind));
  if (!has("kill", "powerCut", "blackout", "crashInCall", "slowDisk") || ensemble.violations.length > 0) {
    return;
  }
  // Then a quorum may lack data, or may not know that it is one.
  if (has("damageDisk", "failSync", "failRead", "reconfig")) return;
  // A server that never had data cannot tell that its disk was not replaced.
  const quorum = new Set(ensemble.servers.filter(({ storedEpoch }) => storedEpoch > 0).map(({ id }) => id));
  if (!ensemble.isQuorum(quorum)) return;
  for (const id of ensemble.chance.shuffled([...quorum])) {
    quorum.delete(id);
    if (!ensemble.isQuorum(quorum)) quorum.add(id);
  }
  note(`all power fails, and comes back for ${[...quorum]}`);
  faults.end();
  for (const server of ensemble.servers) {
    server.isKeptOff = !quorum.has(server.id);
    server.cutPower("order");
  }
  ensemble.startAll();
  const serves = ensemble.run(progressMs, () => quorum.values().every((id) => ensemble.server(id).isServing));
  if (!serves) ensemble.report("Progress", `after a power cut the quorum ${[...quorum]} does not serve`);
  for (const server of ensemble.servers) server.isKeptOff = false;
}

/** An ensemble that has committed its first txn. */
export interface Run {
  readonly ensemble: SimEnsemble;
  /** Not begun yet. */
  readonly faults: Faults;
  /** Writes a line into the trace. */
  note(what: string): void;
}

/**
 * Starts an ensemble and its clients, lets `harm` cause faults, heals them and judges the end.
 *
 * @param harm Returns the number of faults of each kind.
 */
export function runEnsemble(
  parameters: Parameters,
  options: SimulationOptions,
  harm: (run: Run) => ReadonlyMap<string, number>,
): Outcome {
  const ensemble = new SimEnsemble(parameters);
  options.prepare?.(ensemble);
  const writer = options.trace === undefined ? null : new TraceWriter(ensemble, options.trace);
  if (writer !== null) ensemble.listeners.push(writer);
  if (options.alwaysFail === true) {
    ensemble.history.onCommitted(() => ensemble.report("AlwaysFails", "this checker always fails"));
  }
  let epochs = 0;
  ensemble.listeners.push({
    onTrace: (_server, event) => {
      if (event.kind === "established") epochs++;
    },
  });
  const note = (what: string) => writer?.note(what);
  const faults = new Faults(ensemble, note);
  ensemble.startAll();
  for (let index = 0; index < parameters.clients; index++) ensemble.addClient();
  // The first faults need something to break.
  const isUp = () => parameters.clients === 0 ? epochs > 0 : ensemble.history.txns.length > 0;
  ensemble.run(firstLeaderMs, isUp);
  const counts = harm({ ensemble, faults, note });
  const isHopeless = heal(ensemble, faults, writer, options.checksRest === true);
  if (options.checksRest === true && !isHopeless && ensemble.violations.length === 0) {
    note("the clients go");
    demandNoLeftovers(ensemble);
  }
  options.inspect?.(ensemble);
  return {
    parameters,
    violation: ensemble.violations[0] ?? null,
    simulatedMs: ensemble.nowMs,
    steps: ensemble.scheduler.steps,
    faults: counts,
    txns: ensemble.history.txns.length,
    epochs,
    isHopeless,
    fingerprint: ensemble.fingerprint,
  };
}

/** @returns True if there are too few servers left to go on. */
function heal(
  ensemble: SimEnsemble,
  faults: Faults,
  writer: TraceWriter | null,
  checksRest: boolean,
): boolean {
  if (ensemble.violations.length > 0) return false;
  writer?.note("everything is healed");
  faults.heal();
  if (isHopeless(ensemble)) faults.startNonMembers();
  if (isHopeless(ensemble)) return true;
  const { clients } = ensemble;
  const restsAtHealing = checksRest && ensemble.parameters.restsAtHealing;
  if (restsAtHealing) clients.forEach((client) => client.rest());
  let writesSinceMs = restsAtHealing ? -Infinity : ensemble.nowMs;
  const goesOn = () => ensemble.run(progressMs, () => missingProgress(ensemble, writesSinceMs) === null);
  let wentOn = goesOn();
  const damaged = wentOn ? [] : undecided(ensemble, faults);
  for (const [at, server] of [...damaged, ...damaged].entries()) {
    writer?.note(`an operator declares server ${server.id} new`);
    server.kill();
    // `initialize` alone does not give up txns that can still be read.
    if (at >= damaged.length) ensemble.wipe(server);
    server.disk.put("/data/initialize", new Uint8Array());
    server.start();
    wentOn = goesOn();
    if (wentOn || ensemble.violations.length > 0) break;
  }
  const outside = wentOn ? [] : beforeLostHistory(ensemble);
  for (const server of outside) {
    writer?.note(`an operator empties server ${server.id}`);
    server.kill();
    ensemble.wipe(server);
    server.start();
  }
  if (outside.length > 0) wentOn = goesOn();
  if (wentOn && restsAtHealing) {
    demandNoWaits(ensemble);
    writesSinceMs = ensemble.nowMs;
    for (const client of clients) client.work();
    wentOn = goesOn();
  }
  if (ensemble.violations.length > 0 || isHopeless(ensemble)) return isHopeless(ensemble);
  if (!wentOn) {
    ensemble.report(
      "Progress",
      `${missingProgress(ensemble, writesSinceMs)}, ${progressMs} ms after all was healed`,
    );
    return false;
  }
  if (checksRest && ensemble.parameters.faults.crowd > 0) {
    // What earlier crowds have left may have ended with a process.
    writer?.note("a last crowd comes");
    faults.sendLastCrowd();
  }
  if (checksRest && ensemble.servers.length === 1) {
    writer?.note("the last writes meet a full disk");
    demandNoWaitsOnFullDisk(ensemble);
  }
  for (const client of clients) client.rest();
  if (checksRest) demandNoWaits(ensemble);
  const isQuiet = ensemble.run(quietMs, () => busyWith(ensemble) === null);
  if (ensemble.violations.length > 0) return false;
  if (isQuiet) ensemble.judgeQuiet();
  else ensemble.report("Progress", `${busyWith(ensemble)}, ${quietMs} ms after the clients came to rest`);
  faults.demandRepairs();
  return false;
}

/**
 * Servers may have lost txns that only they had, or have been in a later epoch than all whole ones. Nobody
 * can tell whether these txns, or any of that epoch, were committed. Then an operator has to decide, as the
 * log says. The simulation knows that a whole copy is left. In all other cases the servers must go on by
 * themselves.
 *
 * @returns Damaged servers, if those without data are so many that they can have committed something that no
 *   other server has; else none.
 */
function undecided(ensemble: SimEnsemble, faults: Faults): SimServer[] {
  const without = ensemble.servers.filter(({ state, zxid }) => state === "LOOKING" && zxid <= 0);
  // Observers may have more, but elect nobody.
  const others = votersOf(ensemble.membership).map(({ id }) => ensemble.server(id))
    .filter((server) => !without.includes(server));
  const newest = Math.max(...others.map(({ zxid }) => zxid));
  const epoch = Math.max(...others.map((server) => server.currentEpoch));
  const mayHaveMore = faults.hasLostAfter(newest) || without.some((server) => server.currentEpoch > epoch);
  return mayHaveMore && ensemble.isQuorum(new Set(without.map(({ id }) => id)))
    ? without.filter(({ zxid }) => zxid < 0)
    : [];
}

/**
 * A leader that has lost both files of its history cannot show that it has the txns of earlier epochs.
 *
 * @returns The servers that stay out for that reason, until an operator does what their logs say.
 */
function beforeLostHistory(ensemble: SimEnsemble): SimServer[] {
  const dataOf = (server: SimServer) => readImage(imageOf(server)).data;
  const leader = ensemble.leader() ?? findOnlyPossibleLeader(ensemble);
  const gap = leader && dataOf(leader).history.findLast(({ isGap }) => isGap);
  if (gap === undefined) return [];
  return ensemble.servers.filter((server) => !server.isServing).filter((server) => {
    const { committed } = dataOf(server);
    return committed > 0 && epochOf(committed) < gap.epoch;
  });
}

/** @returns The voter with the newest data, if the other voters that have data are no quorum. */
function findOnlyPossibleLeader(ensemble: SimEnsemble): SimServer | undefined {
  const [newest, ...others] = votersOf(ensemble.membership).map(({ id }) => ensemble.server(id))
    .filter(({ zxid }) => zxid > 0).sort((one, other) => other.zxid - one.zxid);
  return ensemble.isQuorum(new Set(others.map(({ id }) => id))) ? undefined : newest;
}

function isHopeless(ensemble: SimEnsemble): boolean {
  const living = ensemble.servers.filter(({ refusal }) => refusal === null);
  return !ensemble.canGoOn(new Set(living.map(({ id }) => id)));
}

/** @returns Why the ensemble cannot be said to go on, or null. */
function missingProgress(ensemble: SimEnsemble, sinceMs: number): string | null {
  const leader = ensemble.leader();
  if (leader === undefined) return "there is no leader";
  for (const { id } of ensemble.membership.servers) {
    const server = ensemble.server(id);
    if (server.refusal !== null) continue;
    if (!server.isServing) return `server ${id} (${server.state}) does not serve`;
    const idle = server.workers.find(({ isServing }) => !isServing);
    if (idle !== undefined) return `worker ${idle.index} of server ${id} does not serve`;
  }
  for (const client of ensemble.clients) {
    if (client.lastWriteMs <= sinceMs) return `no write of ${client.name} was acknowledged`;
  }
  return null;
}

/** @returns What is not finished yet, or null. */
function busyWith(ensemble: SimEnsemble): string | null {
  const { lastZxid } = ensemble.history;
  for (const { id } of ensemble.membership.servers) {
    const server = ensemble.server(id);
    if (server.refusal !== null) continue;
    for (const { zxid, isServing } of [server, ...server.workers]) {
      const isThere = zxid === lastZxid || (zxid > lastZxid && counterOf(zxid) === 0);
      if (!isServing || !isThere) {
        return `server ${id} is at 0x${zxid.toString(16)} and not at 0x${lastZxid.toString(16)}`;
      }
    }
  }
  for (const client of ensemble.clients) {
    if ((client.session?.pendingCount ?? 0) > 0) return `${client.name} waits for an answer`;
  }
  return null;
}
