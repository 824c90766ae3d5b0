import { assert } from "../base/assert.ts";
import type { Notification } from "../protocol/notification.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { ElectionMembership } from "./election_host.ts";
import { beats, isLaterRound, type Vote } from "./vote.ts";

/**
 * Remembers the winner of this server's last election, and notices when the winner will not lead after all.
 *
 * An election does not end at the same moment on all servers. Apache's servers end it last, because they
 * always wait 200 ms for a better vote. So until the new epoch is established, the winner or its voters may
 * still switch to a better candidate. No message announces such a switch, so this class looks for it in their
 * votes. Otherwise this server would wait for a timeout before it looked for a leader again.
 */
export class ElectedLeader {
  #vote: Vote;
  #isEstablished = false;
  /**
   * Voters whose latest vote was for another server or in another round:
   * `lostVoters is not empty => vote.leader = self`.
   */
  readonly #lostVoters = new Set<ServerId>();

  constructor(vote: Vote) {
    this.#vote = vote;
  }

  /** The winning vote. Once the leader's epoch is established, the vote carries that epoch. */
  get vote(): Vote {
    return this.#vote;
  }

  /** @returns True if the vote changed. */
  establish(peerEpoch: number): boolean {
    this.#isEstablished = true;
    if (this.#vote.peerEpoch === peerEpoch) return false;
    this.#vote = { ...this.#vote, peerEpoch };
    return true;
  }

  /**
   * True if `from` is the elected leader, and now votes for another server or in a later round. Within a
   * round a server never returns to a worse vote, so its vote for another server must be newer than its vote
   * for itself.
   */
  hasMovedOn(from: ServerId, { leader, electionEpoch }: Notification): boolean {
    if (!this.#isProvisional || from !== this.#vote.leader) return false;
    const round = this.#vote.electionEpoch;
    return isLaterRound(electionEpoch, round) || (electionEpoch === round && leader !== from);
  }

  /**
   * True if this server is the leader and too few of its voters are left. That happens when a broken
   * connection delivers old votes first, or when others can reach a better candidate that this server cannot.
   * Apache's leader waits the whole initLimit for such voters.
   */
  hasLostQuorum(from: ServerId, notification: Notification, membership: ElectionMembership): boolean {
    const { self, quorums } = membership;
    const { state, leader, electionEpoch } = notification;
    if (!this.#isProvisional || this.#vote.leader !== self || state === "OBSERVING") return false;
    const isSameRound = electionEpoch === this.#vote.electionEpoch;
    if (leader === self && (state !== "LOOKING" || isSameRound)) {
      this.#lostVoters.delete(from);
      return false;
    }
    const voters = new Set(quorums.flatMap((quorum) => quorum.voters));
    if (state === "LOOKING" && isSameRound) {
      // A vote for a worse candidate only means that its sender had not yet heard of this server.
      if (!beats(notification, this.#vote, (sid) => membership.weightOf(sid))) return false;
      // The better candidate is lost as a voter too: it votes for itself or for an even better server.
      if (voters.has(leader)) this.#lostVoters.add(leader);
    }
    this.#lostVoters.add(from);
    for (const sid of this.#lostVoters) voters.delete(sid);
    return quorums.some((quorum) => !quorum.contains(voters));
  }

  /** Checks the formula beside the field. Only tests call it. */
  checkInvariants(self: ServerId): void {
    assert(this.#lostVoters.size === 0 || this.#vote.leader === self, "only the winner counts lost voters");
  }

  /**
   * False once the epoch is established, and for a leader that a reconfiguration designated, since no
   * election round chose that leader.
   */
  get #isProvisional(): boolean {
    return !this.#isEstablished && this.#vote.electionEpoch >= 0;
  }
}
