/**
 * Measures the peak memory of the servers on this machine during a round.
 *
 * Linux knows only a process's peak since its start. If that peak rises during the round, it is the round's
 * peak, too. Otherwise the highest sample of the resident memory stands for it.
 */
import { readSystemFile } from "../../src/io/process/system_file.ts";
import { sumOf } from "./statistics.ts";

const sampleMs = 200;

/**
 * @param field `VmRSS` is the resident memory of a process, and `VmHWM` its peak since its start.
 * @returns NaN if the system does not tell.
 */
export function readMemoryBytes(pid: number, field: string): number {
  const status = readSystemFile(`/proc/${pid}/status`);
  return 1024 * Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, "m").exec(status)?.[1]);
}

export class ServerMemory {
  /** For each server, its processes. */
  readonly #servers: readonly (readonly number[])[];
  readonly #peaksBefore: ReadonlyMap<number, number>;
  readonly #peaks = new Map<number, number>();
  readonly #timer = setInterval(() => this.#servers.forEach((pids) => this.#sample(pids)), sampleMs);

  constructor(servers: readonly (readonly number[])[]) {
    this.#servers = servers;
    this.#peaksBefore = new Map(servers.flat().map((pid) => [pid, readMemoryBytes(pid, "VmHWM")]));
  }

  /**
   * @param restarted The processes that each server has now, if a fault may have replaced them.
   * @returns For each server, the sum of its processes' peaks; 0 if it is not known.
   */
  readPeaks(restarted: readonly (readonly number[])[]): number[] {
    return this.#servers.map((pids, at) => Math.max(this.#sample(pids), this.#sample(restarted[at] ?? [])));
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  /** @returns The sum of these processes' peaks so far. */
  #sample(pids: readonly number[]): number {
    return sumOf(pids.map((pid) => {
      const peak = readMemoryBytes(pid, "VmHWM");
      const bytes = peak > (this.#peaksBefore.get(pid) ?? 0) ? peak : readMemoryBytes(pid, "VmRSS") || 0;
      this.#peaks.set(pid, Math.max(this.#peaks.get(pid) ?? 0, bytes));
      return this.#peaks.get(pid)!;
    }));
  }
}
