/** Texts about a sick server, shared by the server and the CLI: the `srvr` line and the remedy. */
import type { SicknessStatus } from "./status_view.ts";

const remedies: Readonly<Record<SicknessStatus["cause"], string>> = {
  disk:
    "look for a failing or overloaded device (dmesg, iostat -x 1), or give dataLogDir a disk of its own. " +
    "The server recovers by itself when the disk does",
  standstill: "look for an exhausted CPU quota, swapping, or a paused machine. " +
    "If such pauses are normal there, raise silentLeaderMs on all servers",
  port: "open that port for the other servers, and check its address in their server.N lines",
};

export const sicknessCauses = Object.keys(remedies) as readonly SicknessStatus["cause"][];

export function getSicknessRemedy({ cause }: Pick<SicknessStatus, "cause">): string {
  return remedies[cause];
}

/**
 * True if clients should use another server. A slow disk alone does not count: if all disks are slow, the
 * clients have no better server to go to.
 */
export function hasFallenBehind(
  sickness: SicknessStatus | undefined,
): sickness is SicknessStatus & { isBehind: true } {
  return sickness?.cause === "disk" && sickness.isBehind;
}

/** @returns One sentence about the server, without the remedy. */
export function describeSickness(sickness: SicknessStatus): string {
  const { cause, reason } = sickness;
  if (cause === "standstill") return reason;
  if (cause === "port") return `it cannot lead: ${reason}`;
  const condition = hasFallenBehind(sickness) ? "slow, and lacks txns that the others have" : "slow";
  return `its disk is ${condition}: ${reason}`;
}

/**
 * @returns The line for `srvr`, the only four-letter word that is always enabled; "" for a healthy server.
 */
export function formatSicknessLine(sickness: SicknessStatus | undefined): string {
  if (sickness === undefined) return "";
  const { cause, reason, isBehind } = sickness;
  return `Sickness: ${cause}${isBehind ? ", behind" : ""}; ${reason.replace(/\s+/g, " ")}\n`;
}

/** @returns The fields for `mntr` and the HTTP commands. None for a healthy server. */
export function makeSicknessFields(sickness: SicknessStatus | undefined): Record<string, string | number> {
  return sickness === undefined ? {} : {
    sick_cause: sickness.cause,
    sick_reason: sickness.reason,
    sick_behind: Number(sickness.isBehind),
    sick_next: getSicknessRemedy(sickness),
  };
}

/** Parses the line that {@link formatSicknessLine} adds to a `srvr` reply. */
export function readSicknessLine(srvr: string): SicknessStatus | undefined {
  const [, name, behind, reason] = /^Sickness: (\w+)(, behind)?; (.*)$/m.exec(srvr) ?? [];
  const cause = sicknessCauses.find((each) => each === name);
  return cause && { cause, reason, isBehind: behind !== undefined };
}
