/** Faults of one server that do not heal. */
import type { Chance } from "../../kit/chance.ts";
import type { SimServer } from "../../kit/sim_server.ts";
import { ports } from "../sim_config.ts";
import type { SimEnsemble } from "../sim_ensemble.ts";

/** A server that falls sick. */
export interface Patient {
  readonly ensemble: SimEnsemble;
  readonly server: SimServer;
  readonly chance: Chance;
  /** The end of the run, in virtual ms. */
  readonly untilMs: number;
}

/** Each causes a fault, and may return its details for the report. */
export const sicknesses = {
  hangingDisk({ server, untilMs }) {
    server.diskTimes.slowed = { byMs: Infinity, untilMs };
  },
  slowDisk({ server, chance, untilMs }) {
    const byMs = chance.pick([300, 300, 800, 1500, 4000, 9000]);
    server.diskTimes.slowed = { byMs, untilMs };
    return `${byMs} ms`;
  },
  quorumPort: (patient) => blockPort(patient, ports.quorum),
  electionPort: (patient) => blockPort(patient, ports.election),
  oneWayLinks: (patient) => cutOneWay(patient, othersThan(patient)),
  oneWayLink: (patient) => cutOneWay(patient, [patient.chance.pick(othersThan(patient))]),
  standstills({ ensemble, server, chance, untilMs }) {
    const stillMs = chance.pick([300, 700, 1500, 3000]);
    const runsMs = chance.pick([200, 1000, 5000]);
    for (let atMs = ensemble.nowMs; atMs < untilMs; atMs += stillMs + runsMs * chance.between(0.5, 1.5)) {
      ensemble.scheduler.at(atMs, () => processesOf(server).forEach((process) => process?.pause()));
      ensemble.scheduler.at(
        atMs + stillMs,
        () => processesOf(server).forEach((process) => process?.resume()),
      );
    }
    return `${stillMs} ms, with some ${runsMs} ms between`;
  },
  frozen({ server }) {
    for (const process of processesOf(server)) process?.pause();
  },
  dead({ server, chance }) {
    if (chance.happens(0.5)) server.kill();
    else server.cutPower("order");
  },
} satisfies Record<string, (patient: Patient) => string | void>;

/** A key of {@link sicknesses}. */
export type Sickness = keyof typeof sicknesses;

export function isOfDisk(sickness: Sickness): boolean {
  return sickness === "hangingDisk" || sickness === "slowDisk";
}

function blockPort({ ensemble, server, chance }: Patient, port: number): string {
  const rule = chance.pick(["drops", "drops", "refuses"] as const);
  ensemble.network.blockPort(server.host, port, rule);
  return rule;
}

function cutOneWay({ ensemble, server, chance }: Patient, others: readonly SimServer[]): string {
  const isOutbound = chance.happens(0.5);
  for (const { host } of others) {
    if (isOutbound) ensemble.network.cut(server.host, host);
    else ensemble.network.cut(host, server.host);
  }
  return `${isOutbound ? "to" : "from"} ${others.map(({ id }) => id).join()}`;
}

function othersThan({ ensemble, server }: Patient): SimServer[] {
  return ensemble.servers.filter((other) => other !== server);
}

function processesOf(server: SimServer) {
  return [server, ...server.workers].map(({ process }) => process);
}
