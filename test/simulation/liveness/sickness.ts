/** Faults of one server that do not heal. */
import type { Chance } from "../../kit/memory/chance.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { ports } from "../sim_config.ts";
import type { SimEnsemble } from "../sim_ensemble.ts";

/** A server that falls sick. */
export interface Patient {
  readonly ensemble: SimEnsemble;
  readonly server: SimServer;
  readonly chance: Chance;
  /** The end of the run, in virtual ms. */
  readonly untilMs: number;
  /** Its links or its process fail again. */
  onRelapse(): void;
  /** These servers cannot follow it, although it may have a quorum without them. */
  keepsOut(servers: readonly SimServer[]): void;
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
  fullDisk({ server: { disk } }) {
    disk.capacityBytes = 0;
  },
  quorumPort: (patient) => blockPort(patient, ports.quorum),
  electionPort(patient) {
    // Of two servers, the one with the higher id dials the other's election port.
    patient.keepsOut(othersThan(patient).filter(({ id }) => id > patient.server.id));
    return blockPort(patient, ports.election);
  },
  oneWayLinks: (patient) => cutOneWay(patient, othersThan(patient)),
  oneWayLink(patient) {
    const other = patient.chance.pick(othersThan(patient));
    patient.keepsOut([other]);
    return cutOneWay(patient, [other]);
  },
  flappingLinks(patient) {
    const { ensemble: { network }, server: { host }, chance, onRelapse } = patient;
    const forLinks = (act: "cut" | "heal") => {
      for (const other of othersThan(patient)) {
        network[act](host, other.host);
        network[act](other.host, host);
      }
    };
    const cut = () => {
      onRelapse();
      forLinks("cut");
    };
    return repeat(patient, chance.pick([300, 700, 1500, 3000]), cut, () => forLinks("heal"));
  },
  crashLoop(patient) {
    const { server, chance, onRelapse } = patient;
    const crash = () => {
      onRelapse();
      server.kill();
    };
    return repeat(patient, chance.pick([1, 100, 1000]), crash, () => server.start());
  },
  pauses(patient) {
    const forProcesses = (act: "pause" | "resume") => () =>
      processesOf(patient.server).forEach((process) => process?.[act]());
    const pauseMs = patient.chance.pick([300, 700, 1500, 3000]);
    return repeat(patient, pauseMs, forProcesses("pause"), forProcesses("resume"));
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

/** Causes a fault that lasts `faultMs`, again and again. */
function repeat(
  { ensemble, chance, untilMs }: Patient,
  faultMs: number,
  begin: () => void,
  end: () => void,
): string {
  const pauseMs = chance.pick([200, 1000, 5000]);
  for (let atMs = ensemble.nowMs; atMs < untilMs; atMs += faultMs + pauseMs * chance.between(0.5, 1.5)) {
    ensemble.scheduler.at(atMs, begin);
    ensemble.scheduler.at(atMs + faultMs, end);
  }
  return `${faultMs} ms, with some ${pauseMs} ms between`;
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
