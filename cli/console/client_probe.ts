/**
 * Shows whether clients are served: sends a request that needs a quorum four times a second, and records how
 * long each takes.
 */
import { ZkError } from "../../mod.ts";
import type { Probe } from "./ensemble_messages.ts";

const intervalMs = 250;
/** A request that is pending longer than this is shown without waiting for its reply. */
const shownAfterMs = 100;
const probesMax = 720;

export class ClientProbe {
  readonly #request: () => Promise<void>;
  readonly #onChange: () => void;
  #probes: readonly Probe[] = [];
  #sentMs: number | null = null;
  /** Incremented on each start, so that the loop of an earlier start exits. */
  #round = 0;
  #isRunning = false;

  /** @param request Sends a request. It rejects with a ZkError if the connection is lost. */
  constructor(request: () => Promise<void>, onChange: () => void) {
    this.#request = request;
    this.#onChange = onChange;
  }

  /** @param sinceMs Omit requests that finished at or before this time, in ms since 1970. */
  view(sinceMs: number): readonly Probe[] {
    const known = this.#probes.filter(({ atMs, tookMs }) => atMs + tookMs > sinceMs);
    const atMs = this.#sentMs;
    if (atMs === null || Date.now() - atMs < shownAfterMs) return known;
    return [...known, { atMs, tookMs: Date.now() - atMs, result: "waiting" }];
  }

  start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run(++this.#round);
  }

  stop(): void {
    this.#isRunning = false;
  }

  async #run(round: number): Promise<void> {
    while (this.#isRunning && round === this.#round) {
      const atMs = Date.now();
      const startMs = performance.now();
      this.#sentMs = atMs;
      const waiting = setInterval(this.#onChange, intervalMs);
      let result: Probe["result"] = "answered";
      try {
        await this.#request();
      } catch (error) {
        if (!(error instanceof ZkError)) throw error;
        result = "failed";
      }
      clearInterval(waiting);
      this.#sentMs = null;
      const tookMs = performance.now() - startMs;
      this.#probes = [...this.#probes.slice(1 - probesMax), { atMs, tookMs, result }];
      await Bun.sleep(Math.max(0, intervalMs - tookMs));
    }
  }
}
