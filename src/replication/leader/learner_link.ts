import type { LearnerProgress } from "../../consensus/learner_progress.ts";
import type { QuorumPacket } from "../../protocol/quorum_packet.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { QuorumLink, QuorumLinkOwner } from "../quorum_link.ts";

/** Handles what learners send. */
export interface LearnerLinkHost {
  onPacket(learner: LearnerLink, packet: QuorumPacket): void;
  /** The learner has acked up to {@link LearnerLink.ackedUpTo}. */
  onAcked(learner: LearnerLink): void;
  onPartOfPacket(learner: LearnerLink): void;
  onLinkClosed(learner: LearnerLink, reason: string): void;
}

/** The leader's end of a learner's connection. */
export class LearnerLink implements QuorumLinkOwner {
  readonly link: QuorumLink;
  readonly progress: LearnerProgress;
  /** The newest ack of the packets at hand; -1 for none. One ack stands for all before it, so only this one counts. */
  ackedUpTo: Zxid = -1;
  /** Bits of `LearnerFeature`. */
  features = 0;
  /** What was committed when it was synchronized. Its ack of NEWLEADER stands for all of that. */
  syncedUpTo: Zxid = -1;
  /** When it was sent UPTODATE, monotonic ms. */
  upToDateMs = Infinity;
  readonly #host: LearnerLinkHost;

  constructor(host: LearnerLinkHost, link: QuorumLink, progress: LearnerProgress) {
    this.#host = host;
    this.link = link;
    this.progress = progress;
  }

  /** Owns the sessions of the learner's clients. It outlasts this link, as the learner may come back with its clients. */
  get sessionOwner(): unknown {
    return this.progress.serverId >= 0 ? this.progress.serverId : this;
  }

  /** True if it is up to date and has this bit of `LearnerFeature`. */
  has(feature: number): boolean {
    return this.progress.phase === "broadcast" && (this.features & feature) !== 0;
  }

  onPacket(packet: QuorumPacket): void {
    this.#host.onPacket(this, packet);
  }

  onInputEnd(): void {
    if (this.ackedUpTo >= 0) this.#host.onAcked(this);
  }

  onPartOfPacket(): void {
    this.#host.onPartOfPacket(this);
  }

  onLinkClosed(reason: string): void {
    this.#host.onLinkClosed(this, reason);
  }
}
