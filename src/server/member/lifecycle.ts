/**
 * The life cycle of a member, as a pure state machine: events in, effects out. `member.ts` carries them out.
 *
 *     starting ──► looking ──► joining ──► following
 *                   ▲   ▲         ▲   └──► leading ◄──► handing over
 *                   │   └───────┐ │ if a leader is designated
 *             backing off ◄── leaving ◄── joining, following, leading, handing over: the role ends
 *                                     ◄── looking, backing off: the disk refuses txns of the last role
 *                                     ◄── looking: it has won, but must first save txns that it did not log
 *
 *     at a stop:  leading, handing over ──► stopping ──► stopped        all others ──► stopped
 *
 * A sick member keeps its role, and only reports its fault. Five rules keep it from holding up the others:
 *
 * 1. A member votes only while its disk is idle. When a role ends, it writes the files of the next epoch.
 *    So a server with a slow disk votes late, and one with a hanging disk never wins.
 * 2. It does not wait long for a disk that the others can do without. It looks for their leader without a
 *    vote, and joins it as soon as that leader has a quorum.
 * 3. It leaves its role when its queue for the disk is full.
 * 4. Learners give up a winner that does not answer, and a leader that no quorum reaches becomes ineligible.
 * 5. While it is sick, it leaves the leadership to a healthy candidate (consensus/eligibility.ts).
 */
import { assert } from "../../base/assert.ts";
import { backoffMs } from "../../base/backoff.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { IneligibleReason } from "../../consensus/election_input.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import type { ElectionBackoff } from "./election_backoff.ts";
import type { DesignatedLeader, Effect, Event, Facts } from "./lifecycle_events.ts";
import { Successors } from "./successors.ts";

/** Times are monotonic ms. A state with `untilMs` has a timeout. */
export type State =
  | { readonly name: "starting" }
  /** ZAB's election. */
  | { readonly name: "looking" }
  /** ZAB's discovery and synchronization, as leader or learner. */
  | { readonly name: "joining"; readonly leads: boolean; readonly sinceMs: number }
  /** ZAB's broadcast, as follower or observer. */
  | { readonly name: "following" }
  /** ZAB's broadcast, as leader. */
  | { readonly name: "leading" }
  /** The server still leads, and is handing over to the follower `to`. See {@link HandOverStep}. */
  | { readonly name: "handing over"; readonly to: ServerId; readonly untilMs: number } & HandOverStep
  /** The links are closed. The disk finishes its work, and all logged txns are applied to the tree. */
  | { readonly name: "leaving"; readonly next: DesignatedLeader | null; readonly sinceMs: number }
  /** The server waits before the next election. The wait is zero unless roles keep failing. */
  | { readonly name: "backing off"; readonly untilMs: number }
  /** Graceful shutdown: the leader proposes no new writes, and answers those already proposed. */
  | { readonly name: "stopping"; readonly untilMs: number }
  | { readonly name: "stopped" };

/**
 * The steps of a hand-over, in order. If one of the first four fails, the leader goes on leading. There is no
 * election, but the new epoch is found as always, so a wrong choice is safe.
 */
type HandOverStep =
  /** The successor's quorum port must accept a connection. */
  | { readonly step: "probing port" }
  /** The successor must ack a no-op txn, to show that its disk works. */
  | { readonly step: "probing disk"; readonly zxid: Zxid }
  /** New writes wait for the next leader. Earlier ones are applied, so that no log has to be truncated. */
  | { readonly step: "draining" }
  /** The leader has notified the successor, and waits for it to disconnect and start accepting learners. */
  | { readonly step: "telling successor" }
  /**
   * The leader has notified the other learners, and waits for them to disconnect. If the leader closed the
   * links itself, a TCP reset could overtake the notification.
   */
  | { readonly step: "telling others" };

type In<Name extends State["name"]> = Extract<State, { name: Name }>;

export interface LifecycleSettings {
  readonly self: ServerId;
  /** True if `preferredLeaders` lists this server. Such a leader never hands over automatically. */
  readonly isPreferred: boolean;
}

export class Lifecycle {
  readonly #settings: LifecycleSettings;
  readonly #backoff: ElectionBackoff;
  readonly #successors = new Successors();
  /** The server's state at the time of the event being handled. */
  #facts!: Facts;
  #state: State = { name: "starting" };
  /** Rule 4: number of consecutive elected leaders that this learner timed out waiting for. */
  #joinTimeouts = 0;
  /** Rule 4: this server won, but no quorum connected. True until its quorum port accepts a connection. */
  #isUnreachable = false;
  /** Rule 4: this leader's quorum fell silent, perhaps due to a blocked port. True until it serves again. */
  #wasCutOff = false;
  /** True if the disk has refused txns in this role. Other servers may still commit those txns. */
  #hasRefusedTxns = false;

  constructor(settings: LifecycleSettings, backoff: ElectionBackoff) {
    this.#settings = settings;
    this.#backoff = backoff;
  }

  get state(): State {
    return this.#state;
  }

  /** When the next "check" is due, apart from the regular ones. */
  get deadlineMs(): number {
    return "untilMs" in this.#state ? this.#state.untilMs : Infinity;
  }

  /** True while waiting for acks or disconnects. A "check" is then needed after each event-loop turn. */
  get awaitsLearners(): boolean {
    return this.#state.name === "handing over" || this.#state.name === "stopping";
  }

  /**
   * How long a learner waits for the elected leader. The time grows, so that a slow network can succeed, too.
   */
  get joinTimeoutMs(): number {
    return backoffMs(timeouts.join.answer, this.#joinTimeouts);
  }

  /** @returns What the server must do, in this order. An event that does not fit the state is ignored. */
  handle(event: Event, facts: Facts): Effect[] {
    this.#facts = facts;
    const state = this.#state;
    if (state.name === "stopped") return [];
    switch (event.kind) {
      case "start":
        return this.#enterLooking();
      case "elected":
        assert(state.name === "looking", "a leader is elected only while the server is LOOKING");
        return this.#join(event.leader, { kind: "join elected" });
      case "serving":
        assert(state.name === "joining", "a server joins before it serves");
        return this.#serve(state);
      case "end":
        return this.#onEnd(event.reason, event.next);
      case "check":
        return this.#check();
      case "disk failed":
        this.#backoff.onDiskFailed(this.#facts.nowMs, event.wasSnapshot);
        return [];
      case "txns refused":
        this.#hasRefusedTxns = true;
        return [];
      case "port reached":
        return state.name === "following" ? this.#onPortReached() : [];
      case "hand over":
        return this.#onHandOverAsked(event.to, event.reason);
      case "port probed":
        return state.name === "handing over" && state.step === "probing port" && state.to === event.server
          ? this.#onPortProbed(state, event.problem)
          : [];
      case "stop":
        return this.#stop(event.isGraceful);
    }
  }

  #enter(state: State, ...effects: Effect[]): Effect[] {
    this.#state = state;
    return effects;
  }

  /** Checks timeouts and progress after time has passed or the server's state has changed. */
  #check(): Effect[] {
    const [state, facts] = [this.#state, this.#facts];
    if (facts.isDiskQueueFull && ["joining", "following", "leading"].includes(state.name)) {
      return this.#onEnd("too many txns are waiting for the disk", null);
    }
    switch (state.name) {
      case "looking":
        return [{ kind: "set eligibility", ineligible: this.#ineligibleReason }];
      case "joining":
        return facts.ackWaitMs >= timeouts.join.ownDiskMs && facts.isLeaderEstablished
          ? [{ kind: "stop waiting for disk" }]
          : [];
      case "following":
        return [{ kind: "tell health", isSick: facts.isSick }];
      case "leading":
        return this.#checkPreferred();
      case "handing over":
        return this.#checkHandOver(state);
      case "leaving":
        return this.#checkLeaving(state);
      case "backing off":
        return facts.nowMs >= state.untilMs ? this.#enterLooking() : [];
      case "stopping":
        return facts.nowMs >= state.untilMs || facts.isDrained(null) ? this.#stop(false) : [];
      default:
        return [];
    }
  }

  // Transitions from an election to serving clients.

  #enterLooking(): Effect[] {
    return this.#enter({ name: "looking" }, { kind: "look", ineligible: this.#ineligibleReason });
  }

  get #ineligibleReason(): IneligibleReason | null {
    const { disk, isLogApplied, hasWrongTree, hasUnloggedTxns, isSick } = this.#facts;
    if (disk !== "idle" || !isLogApplied) return "disk busy";
    if (hasWrongTree || hasUnloggedTxns) return "wrong tree";
    if (this.#isUnreachable || this.#wasCutOff) return "unreachable";
    return isSick ? "sick" : null;
  }

  #join(leader: ServerId, effect: Effect): Effect[] {
    const leads = leader === this.#settings.self;
    if (leads && this.#facts.hasUnloggedTxns) {
      return [{ kind: "save tree" }, ...this.#leave("its txn log has a gap", null)];
    }
    this.#hasRefusedTxns = false;
    return this.#enter({ name: "joining", leads, sinceMs: this.#facts.nowMs }, effect);
  }

  #serve({ leads }: In<"joining">): Effect[] {
    const { nowMs } = this.#facts;
    this.#joinTimeouts = 0;
    this.#wasCutOff = false;
    this.#backoff.onServing(nowMs);
    if (!leads) return this.#enter({ name: "following" });
    this.#successors.onLeading(nowMs);
    return this.#enter({ name: "leading" }, ...this.#onPortReached());
  }

  #onPortReached(): Effect[] {
    if (!this.#isUnreachable) return [];
    this.#isUnreachable = false;
    return [{ kind: "report port", isReachable: true }];
  }

  // Transitions that end a role.

  #onEnd(reason: string, next: DesignatedLeader | null): Effect[] {
    const [state, facts] = [this.#state, this.#facts];
    switch (state.name) {
      case "starting":
      case "leaving":
        return [];
      case "looking":
      case "backing off":
        // There is no role to end. But if the disk has refused txns, the tree must be loaded again.
        return facts.isLogApplied ? [] : this.#leave(reason, null);
      case "stopping":
        return this.#stop(false);
      case "joining":
        return [...this.#onJoinFailed(state), ...this.#leave(reason, next)];
      case "leading":
        // Only followers without heartbeats stay until the quorum times out. If this server won again, they
        // would wait for initLimit.
        this.#wasCutOff = facts.hasQuorumTimedOut;
        return this.#leave(reason, next);
      case "handing over":
        // In the last step the followers disconnect on purpose.
        return state.step === "telling others" ? this.#finishHandOver(state) : this.#leave(reason, next);
      default:
        return this.#leave(reason, next);
    }
  }

  #onJoinFailed({ leads, sinceMs }: In<"joining">): Effect[] {
    // A failure after half of the timeout counts as a timeout: leader and learners start at different times.
    if (this.#facts.nowMs - sinceMs < this.joinTimeoutMs / 2) return [];
    if (!leads) this.#joinTimeouts++;
    if (!leads || this.#facts.hadQuorum) return [];
    this.#isUnreachable = true;
    return [{ kind: "report port", isReachable: false }];
  }

  #leave(reason: string, next: DesignatedLeader | null): Effect[] {
    const { nowMs, isDiskQueueFull } = this.#facts;
    const dropsClients = this.#hasRefusedTxns || isDiskQueueFull;
    return this.#enter(
      { name: "leaving", next, sinceMs: nowMs },
      { kind: "leave", reason, ...(dropsClients && { dropsClients }) },
    );
  }

  #checkLeaving({ next, sinceMs }: In<"leaving">): Effect[] {
    const { nowMs, disk, isDiskQueueFull, isLogApplied, isObserver } = this.#facts;
    const wouldLead = next?.leader === this.#settings.self;
    // A designated leader needs its disk, so it waits for the disk as long as its learners will wait.
    const waitMs = wouldLead ? timeouts.join.answer.firstMs : timeouts.join.ownDiskMs;
    if (disk === "replacing" || isDiskQueueFull || (disk === "busy" && nowMs < sinceMs + waitMs)) return [];
    if (!isLogApplied) return [{ kind: "apply log" }];
    if (next !== null && (disk === "idle" || !wouldLead)) {
      return this.#join(next.leader, { kind: "join designated", designated: next });
    }
    const delayMs = this.#backoff.onRoleEnded(nowMs, isObserver);
    return delayMs > 0
      ? this.#enter({ name: "backing off", untilMs: nowMs + delayMs })
      : this.#enterLooking();
  }

  #stop(isGraceful: boolean): Effect[] {
    const { name } = this.#state;
    if (!isGraceful || (name !== "leading" && name !== "handing over") || this.#facts.isDrained(null)) {
      return this.#enter({ name: "stopped" }, { kind: "stop" });
    }
    const untilMs = this.#facts.nowMs + timeouts.handOver.stopMs;
    return this.#enter({ name: "stopping", untilMs }, { kind: "pause writes" });
  }

  // Transitions of a leadership hand-over.

  #checkPreferred(): Effect[] {
    if (this.#settings.isPreferred) return [];
    const to = this.#successors.choosePreferred(this.#facts.followers, this.#facts.nowMs);
    return to === undefined ? [] : this.#beginHandOver(to, "it is listed in preferredLeaders");
  }

  #onHandOverAsked(asked: ServerId | null, reason: string): Effect[] {
    const refuse = (reason: string): Effect[] => [{ kind: "refuse hand-over", to: asked, reason }];
    if (this.awaitsLearners) return refuse("a hand-over is already in progress");
    if (this.#state.name !== "leading") return refuse("this server is not the leader");
    const { followers, nowMs } = this.#facts;
    const to = this.#successors.choose(followers.filter(({ id }) => asked === null || id === asked), nowMs);
    if (to !== undefined) return this.#beginHandOver(to, reason);
    const who = asked === null ? "no follower can" : `server ${asked} cannot`;
    return refuse(
      `${who} take over now. A successor must be up to date and not lagging, and a quorum must run Zoon`,
    );
  }

  #beginHandOver(to: ServerId, reason: string): Effect[] {
    return this.#enterStep(to, { step: "probing port" }, { kind: "probe port", server: to, reason });
  }

  #onPortProbed({ to }: In<"handing over">, problem: string | null): Effect[] {
    if (problem !== null) return this.#abortHandOver(to, problem);
    const zxid = this.#facts.lastProposed + 1;
    return this.#enterStep(to, { step: "probing disk", zxid }, { kind: "propose no-op" });
  }

  #checkHandOver(state: In<"handing over">): Effect[] {
    const [{ to, untilMs }, facts] = [state, this.#facts];
    const successor = facts.followers.find(({ id }) => id === to);
    const isLate = facts.nowMs >= untilMs;
    switch (state.step) {
      case "probing port":
        return [];
      case "probing disk":
        if (isLate || !successor?.canTakeOver) {
          return this.#abortHandOver(to, "its acks are too slow: check its disk and its network");
        }
        if (successor.ackedZxid < state.zxid) return [];
        return this.#enterStep(to, { step: "draining" }, { kind: "pause writes" });
      case "draining":
        if (!facts.isDrained(to)) return isLate ? this.#abortHandOver(to, "it did not catch up in time") : [];
        return this.#enterStep(
          to,
          { step: "telling successor" },
          { kind: "name leader", leader: to, recipient: to },
        );
      case "telling successor":
        if (successor !== undefined) {
          return isLate ? this.#abortHandOver(to, "it did not answer in time") : [];
        }
        return this.#enterStep(
          to,
          { step: "telling others" },
          { kind: "name leader", leader: to, recipient: "all" },
        );
      case "telling others":
        return isLate || facts.haveLearnersLeft ? this.#finishHandOver(state) : [];
    }
  }

  #enterStep(to: ServerId, step: HandOverStep, effect: Effect): Effect[] {
    const untilMs = this.#facts.nowMs + stepTimeoutsMs[step.step];
    return this.#enter({ name: "handing over", to, untilMs, ...step }, effect);
  }

  #abortHandOver(to: ServerId, reason: string): Effect[] {
    this.#successors.onFailed(to, this.#facts.nowMs);
    return this.#enter({ name: "leading" }, { kind: "abort hand-over", to, reason });
  }

  #finishHandOver({ to }: In<"handing over">): Effect[] {
    const next = { leader: to, runsZoon: true };
    return this.#leave(`the leadership is handed over to server ${to}`, next);
  }
}

const stepTimeoutsMs: Record<HandOverStep["step"], number> = {
  // No deadline is needed: the connection attempt has its own timeout.
  "probing port": Infinity,
  "probing disk": timeouts.handOver.probeMs,
  draining: timeouts.handOver.stepMs,
  "telling successor": timeouts.handOver.stepMs,
  "telling others": timeouts.handOver.othersMs,
};
