/**
 * Keeps the leader of an ensemble with sites where the run wants it: in the first site, unless the user sets
 * `preferredLeaders`. The servers would move it there themselves, but only after 5 s. So the bench asks for
 * the hand-over before each round.
 */
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";
import { findLeaderId } from "../../src/local_ensemble/server_state.ts";
import type { ChildEnsemble } from "../lib/local_ensemble/child_ensemble.ts";
import { fetchLocalServers } from "../lib/local_ensemble/control_client.ts";
import { hasSettled } from "../lib/local_ensemble/has_settled.ts";
import { ensembleHost } from "../lib/connect/which_server/running_ensemble.ts";
import { type EnsemblePlan, findAddedWaitMs, readSettings } from "./load/plan.ts";

/** After this time a round begins with the leader that it has, and the report says so. */
const placeMaxMs = 30_000;
const pollMs = 200;

/** @returns The ids of the servers that should lead; undefined without sites. */
export function listPreferredLeaders({ sites, set }: EnsemblePlan): number[] | undefined {
  return sites && (readSettings(set).get("preferredLeaders")?.split(",").map(Number) ??
    Array.from({ length: sites[0] }, (_, at) => at + 1));
}

export class LeaderPlacement {
  readonly #own: ChildEnsemble;
  readonly #plan: EnsemblePlan;

  /** @param plan Has sites. */
  constructor(own: ChildEnsemble, plan: EnsemblePlan) {
    this.#own = own;
    this.#plan = plan;
  }

  /**
   * Waits until a preferred server leads, and the others follow it.
   *
   * @returns A function that gives the ids of all leaders since then, in order.
   */
  async place(signal: AbortSignal): Promise<() => Promise<number[]>> {
    const preferred = listPreferredLeaders(this.#plan)!;
    const endMs = performance.now() + placeMaxMs + findAddedWaitMs({ ensemble: this.#plan });
    let servers = await this.#fetchServers();
    while (servers.length > 0 && !signal.aborted && performance.now() < endMs) {
      if (hasSettled(servers)) {
        const successor = servers.find(({ id, state }) => preferred.includes(id) && state === "follower");
        if (successor === undefined || preferred.includes(findLeaderId(servers)!)) break;
        const port = Number(successor.client.split(":").at(-1));
        // If the word fails or is not allowed, `preferredLeaders` moves the leader.
        await fourLetterWord({ host: ensembleHost, port }, "rqld", 1_000).catch(() => {});
      }
      await Bun.sleep(pollMs);
      servers = await this.#fetchServers();
    }
    const { leaders } = this.#own;
    const earlier = leaders.length;
    return async () => {
      const last = findLeaderId(await this.#fetchServers());
      return [findLeaderId(servers), ...leaders.slice(earlier), last].filter((id) => id !== undefined);
    };
  }

  #fetchServers() {
    return fetchLocalServers(this.#own.dataDir).catch(() => []);
  }
}
