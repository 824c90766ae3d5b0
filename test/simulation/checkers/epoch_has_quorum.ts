import type { TraceEvent } from "../../../src/base/trace.ts";
import { epochOf } from "../../../src/protocol/zxid.ts";
import { begunEpoch } from "./_begun_epoch.ts";
import type { Checker, Fail } from "./checker.ts";
import type { Voters } from "./committed_is_durable.ts";

/** What a leader has heard since it was elected. */
interface Leadership {
  /** The newest epoch that each learner had accepted when it connected. */
  readonly accepted: Map<number, number>;
  /** Learners whose ack of the epoch counts. */
  readonly acked: Set<number>;
  isChosen: boolean;
}

/** A leader's epoch is later than those that a quorum had accepted, and begins when a quorum has acked it. */
export class EpochHasQuorum implements Checker {
  readonly property = "EpochHasQuorum";
  readonly #voters: Voters;
  readonly #fail: Fail;
  readonly #leaderships = new Map<number, Leadership>();
  readonly #accepted = new Map<number, number>();
  /** Version of the membership that each server has put in force since its start. A crash may lose it. */
  readonly #versions = new Map<number, number>();

  constructor(voters: Voters, fail: Fail) {
    this.#voters = voters;
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#leaderships.delete(server);
    this.#versions.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    const leadership = this.#leaderships.get(server);
    switch (event.kind) {
      case "state":
        if (event.state !== "LEADING") this.#leaderships.delete(server);
        else this.#leaderships.set(server, { accepted: new Map(), acked: new Set(), isChosen: false });
        return;
      case "acceptedEpoch":
        this.#accepted.set(server, event.epoch);
        return;
      case "config":
        this.#versions.set(server, event.version);
        return;
      case "learnerInfo":
        leadership?.accepted.set(event.peer, event.epoch);
        return;
      case "send":
        if (event.packet === "LEADERINFO" && leadership?.isChosen === false) {
          this.#onChosen(server, leadership, epochOf(event.zxid));
        }
        break;
      case "ackEpoch":
        if (event.epoch !== -1) leadership?.acked.add(event.peer);
    }
    const epoch = begunEpoch(event);
    if (leadership === undefined || epoch === undefined) return;
    this.#leaderships.delete(server);
    if ((this.#accepted.get(server) ?? 0) < epoch) {
      return this.#fail(`server ${server} begins epoch ${epoch}, which its own disk has not accepted`);
    }
    if (this.#isQuorum(server, leadership.acked)) return;
    const version = this.#versions.get(server) ?? -1;
    if (this.#voters.sufficeDuringChange?.(new Set(leadership.acked).add(server), version)) return;
    this.#fail(`server ${server} begins epoch ${epoch}, acked only by [${[...leadership.acked].join(", ")}]`);
  }

  #onChosen(server: number, leadership: Leadership, epoch: number): void {
    leadership.isChosen = true;
    const below = [...leadership.accepted].filter(([, accepted]) => accepted < epoch).map(([id]) => id);
    if (this.#isQuorum(server, new Set(below))) return;
    this.#fail(
      `server ${server} chooses epoch ${epoch}, and only [${below.join(", ")}] had accepted no later one`,
    );
  }

  #isQuorum(leader: number, others: ReadonlySet<number>): boolean {
    return this.#voters.isQuorum(new Set(others).add(leader));
  }
}
