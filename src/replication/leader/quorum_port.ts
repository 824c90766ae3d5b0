import { limits } from "../../base/limits.ts";
import type { Clock } from "../../base/clock.ts";
import { type Listener, ListenError, type Network } from "../../base/network.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { Trace } from "../../base/trace.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { QuorumLink, type QuorumLinkHost } from "../quorum_link.ts";

const notLeading = "this server is not the leader";

export interface QuorumPortOptions {
  readonly network: Network;
  readonly clock: Clock;
  readonly links: QuorumLinkHost;
  readonly trace: Trace | undefined;
  /**
   * A learner connected.
   *
   * @returns "taken" if this server leads, "early" if it may lead soon, else "refused".
   */
  onLearner(link: QuorumLink): "taken" | "early" | "refused";
  /** True for a server of the committed or the last seen membership. */
  isMember(id: ServerId): boolean;
}

/**
 * The quorum port. Apache opens it only while the server leads. Here it is always open, so that a follower
 * that decides a moment before its leader can connect and wait.
 *
 * Limit: limits.earlyLearnersMax. Above it, the oldest connection that has not introduced itself is closed,
 * else the oldest non-member.
 */
export class QuorumPort {
  readonly #options: QuorumPortOptions;
  readonly #early = new Set<QuorumLink>();
  #listeners: Listener[] = [];
  #addresses = "";

  constructor(options: QuorumPortOptions) {
    this.#options = options;
  }

  /**
   * Listens on these addresses and no others. Connections are kept.
   *
   * @param addresses "" for the host means all addresses.
   * @throws {ListenError} If none of them can be opened (Leader's constructor).
   */
  async listen(addresses: readonly { readonly host: string; readonly port: number }[]): Promise<void> {
    const wanted = addresses.map(({ host, port }) => `${host} ${port}`).join(",");
    if (wanted === this.#addresses) return;
    this.#addresses = wanted;
    for (const listener of this.#listeners.splice(0)) listener.close();
    const { network, links, trace } = this.#options;
    let failure: unknown;
    for (const { host, port } of addresses) {
      try {
        this.#listeners.push(
          await network.listen(host, port, (socket) => {
            const link = new QuorumLink(links, socket, trace);
            this.#onLearner(link);
            return link;
          }),
        );
      } catch (error) {
        if (!(error instanceof ListenError)) throw error;
        failure = error;
      }
    }
    if (failure === undefined || this.#listeners.length > 0) return;
    // The next call tries these addresses again.
    if (this.#addresses === wanted) this.#addresses = "";
    throw failure;
  }

  /** @returns The learners that waited for this server to lead. */
  takeEarlyLearners(): QuorumLink[] {
    const links = [...this.#early].filter((link) => !link.isClosed);
    this.#early.clear();
    return links;
  }

  /** Closes the connections of waiting learners, because this server is not the leader. */
  refuseEarlyLearners(): void {
    for (const link of this.#early) link.close(notLeading);
    this.#early.clear();
  }

  close(): void {
    for (const listener of this.#listeners.splice(0)) listener.close();
    this.refuseEarlyLearners();
  }

  #onLearner(link: QuorumLink): void {
    const fate = this.#options.onLearner(link);
    if (fate === "taken") return;
    if (fate === "refused") {
      // Do not close the connection yet. Before a hand-over, the leader probes this port without sending
      // anything, and would treat a reset as a failed probe.
      link.packetBytesMax = limits.learnerGreetingBytesMax;
      link.setOwner({ onPacket: () => link.close(notLeading), onLinkClosed: () => this.#early.delete(link) });
    }
    if (this.#early.size >= limits.earlyLearnersMax) this.#makeRoom();
    this.#early.add(link);
    this.#options.clock.setTimer(timeouts.join.earlyLearnerMs, () => {
      if (this.#early.delete(link)) link.close(notLeading);
    });
  }

  /** Makes room by closing one waiting connection. */
  #makeRoom(): void {
    const members = new Set<ServerId>();
    let victim: QuorumLink | undefined;
    let isSilent = false;
    // Iterate from newest to oldest, so that only the newest connection of each server is kept.
    for (const link of [...this.#early].toReversed()) {
      const id = link.announcedId;
      if (id !== undefined && this.#options.isMember(id) && !members.has(id)) members.add(id);
      else if (id === undefined || !isSilent) {
        victim = link;
        isSilent = id === undefined;
      }
    }
    if (victim === undefined) return;
    this.#early.delete(victim);
    victim.close("too many learners are waiting");
  }
}
