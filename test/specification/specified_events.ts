import type { TraceEvent } from "../../src/base/trace.ts";
import { counterOf, epochOf, makeZxid } from "../../src/protocol/zxid.ts";
import type { EndOfProcess } from "../simulation/checkers/checker.ts";
import type { EnsembleListener } from "../simulation/sim_ensemble.ts";
import type { SimServer } from "../simulation/machine/sim_server.ts";

/** An event of a run, in the words of Replay.tla. */
export interface SpecifiedEvent {
  /** What happened: a case of `Step` in Replay.tla. */
  readonly is: string;
  readonly server: number;
  /** The other server; 0 if there is none. */
  readonly peer: number;
  readonly zxid: number;
  /** When, in virtual ms. */
  readonly atMs: number;
}

/** The connection over which a leader brings a follower to its own state. */
interface FollowerLink {
  readonly link: number;
  /** Number of the election after which the follower connected. */
  readonly election: number;
  isInformed: boolean;
  isEpochAcked: boolean;
  /**
   * The leader has sent it the missing history. Before that, packets may go to an older connection of the
   * same server.
   */
  isSynced: boolean;
  isNewLeaderAcked: boolean;
}

/** What is known of a server that takes part: null between its roles. */
type Phase = "leading" | "following" | "up to date" | null;

/** Messages whose sending the replay checks. */
const checkedSends = new Set(["LEADERINFO", "ACKEPOCH", "NEWLEADER", "UPTODATE", "PROPOSAL", "COMMIT"]);

/**
 * What a follower does in several writes to its disk is one step of the specification. By the event that
 * begins it: the event after which all of it is on the disk.
 */
const steps: ReadonlyMap<string, string> = new Map([
  ["LEADERINFO", "epoch of ACKEPOCH"],
  ["DIFF, TRUNC or SNAP", "current epoch"],
]);

/**
 * Turns the traces of voters into events for Apache's specification. That has no observers, so they are left
 * out.
 *
 * It ends with the first thing that the specification does not know: a follower that asks for a snapshot
 * since its disk cannot go back to an older state, or a server that stops in the middle of a specified step.
 */
export class SpecifiedEvents implements EnsembleListener {
  readonly events: SpecifiedEvent[] = [];
  /** Number of events after that end. They are not replayed. */
  leftOut = 0;
  readonly #voters: number;
  readonly #nowMs: () => number;
  readonly #phases = new Map<number, Phase>();
  readonly #leaders = new Map<number, number>();
  /** By leader and follower. */
  readonly #links = new Map<string, FollowerLink>();
  /** By server: how many elections it has ended. */
  readonly #elections = new Map<number, number>();
  /** Leaders that have chosen the epoch of their leadership. */
  readonly #hasEpoch = new Set<number>();
  /** And those that have begun it. */
  readonly #hasBegun = new Set<number>();
  /** Proposals that a leader has made and sent to nobody yet. */
  readonly #unsent = new Map<number, number[]>();
  /** The newest txn that each server has given its log. */
  readonly #logged = new Map<number, number>();
  /** What a follower has received while its disk took the leader's history. It handles that after its ack. */
  readonly #behindNewLeader = new Map<number, [is: string, zxid: number][]>();
  /** Proposals before NEWLEADER that had no commit by then. A follower logs them only after UPTODATE. */
  readonly #unlogged = new Map<number, number[]>();
  /** By server: the event that ends its present step. */
  readonly #pending = new Map<number, string>();
  /** By server: the epoch of its last LEADERINFO, and the epoch that it has accepted. */
  readonly #offered = new Map<number, number>();
  readonly #accepted = new Map<number, number>();
  /** By follower: its last COMMIT, and the newest txn that it has committed by itself. */
  readonly #receivedCommits = new Map<number, number>();
  readonly #ownCommits = new Map<number, number>();
  #isOver = false;

  /** @param voters Servers 1 to this one are voters. */
  constructor(voters: number, nowMs: () => number) {
    this.#voters = voters;
    this.#nowMs = nowMs;
  }

  onEnded({ id }: SimServer, _how: EndOfProcess): void {
    this.#leave(id);
  }

  onTrace({ id }: SimServer, event: TraceEvent): void {
    if (!this.#isVoter(id) || ("peer" in event && !this.#isVoter(event.peer))) return;
    const phase = this.#phases.get(id) ?? null;
    switch (event.kind) {
      case "state":
        this.#leave(id);
        if (event.leader !== undefined) this.#onElected(id, event.leader);
        return;
      case "load":
        if (event.from === "disk" && phase === null) this.#add("loaded", id, event.zxid);
        return;
      case "durable":
        return this.#add("fsynced", id, event.zxid);
      case "acceptedEpoch":
        return this.#onAcceptedEpoch(id, event.epoch);
      case "currentEpoch":
        this.#hasBegun.add(id);
        return this.#add("current epoch", id, makeZxid(event.epoch, 0));
      case "established":
        return this.#add("established", id, makeZxid(event.epoch, 0));
      case "propose":
        this.#unsent.get(id)?.push(event.zxid);
        return;
      case "log":
        this.#logged.set(id, event.zxid);
        if (phase === "up to date") this.#add("logged", id, event.zxid, this.#leaders.get(id));
        return;
      case "commit":
        if (phase === "leading") this.#add("committed", id, event.zxid);
        else if (phase === "up to date") this.#onFollowerCommit(id, event.zxid);
        return;
      case "apply":
        if (phase === "up to date") this.#add("applied", id, event.zxid, this.#leaders.get(id));
        return;
      case "ackEpoch":
        if (event.zxid < 0) this.#isOver = true;
        break;
    }
    if (phase === "leading") this.#onLeaderTrace(id, event);
    else if (phase !== null) this.#onFollowerTrace(id, event, phase);
  }

  #isVoter(id: number): boolean {
    return id >= 1 && id <= this.#voters;
  }

  #add(is: string, server: number, zxid: number, peer = 0): void {
    const end = steps.get(is);
    if (end !== undefined) this.#pending.set(server, end);
    else if (this.#pending.get(server) === is) this.#pending.delete(server);
    if (this.#isOver) this.leftOut++;
    else this.events.push({ is, server, peer, zxid, atMs: this.#nowMs() });
  }

  #onFollowerCommit(follower: number, zxid: number): void {
    const isOwn = zxid > (this.#receivedCommits.get(follower) ?? 0);
    if (isOwn) this.#ownCommits.set(follower, zxid);
    this.#add(isOwn ? "own commit" : "COMMIT", follower, zxid, this.#leaders.get(follower));
  }

  #onElected(server: number, leader: number): void {
    if (!this.#isVoter(leader)) {
      this.#isOver = true;
      return;
    }
    this.#phases.set(server, server === leader ? "leading" : "following");
    this.#leaders.set(server, leader);
    this.#elections.set(server, (this.#elections.get(server) ?? 0) + 1);
    this.#hasEpoch.delete(server);
    this.#hasBegun.delete(server);
    this.#unsent.set(server, []);
    this.#add("elected", server, 0, leader);
  }

  #leave(server: number): void {
    if (this.#pending.delete(server)) this.#isOver = true;
    // Proposals that were sent to nobody count if they are in its log.
    this.#onProposed(server, this.#logged.get(server) ?? 0);
    this.#unsent.delete(server);
    this.#behindNewLeader.delete(server);
    this.#receivedCommits.delete(server);
    this.#ownCommits.delete(server);
    if ((this.#phases.get(server) ?? null) !== null) this.#add("left", server, 0);
    // The specified follower has logged them at NEWLEADER.
    const [firstUnlogged] = this.#unlogged.get(server) ?? [];
    if (firstUnlogged !== undefined) this.#add("loaded", server, firstUnlogged - 1);
    this.#unlogged.delete(server);
    this.#phases.set(server, null);
    for (let peer = 1; peer <= this.#voters; peer++) this.#links.delete(`${server} ${peer}`);
  }

  /** With a quorum, the specified leader writes its epoch in the same step. */
  #hasQuorum(leader: number, having?: "isEpochAcked"): boolean {
    const followers = [...this.#links].filter(([key, link]) =>
      key.startsWith(`${leader} `) && (!having || link[having])
    );
    return 2 * (followers.length + 1) > this.#voters;
  }

  #onAcceptedEpoch(server: number, epoch: number): void {
    // A leader that steps down for a follower with a later epoch accepts that epoch, to begin above it the
    // next time.
    const isPromise = this.#phases.get(server) === "leading" && this.#hasEpoch.has(server);
    this.#hasEpoch.add(server);
    this.#accepted.set(server, epoch);
    this.#add(isPromise ? "promised epoch" : "accepted epoch", server, makeZxid(epoch, 0));
  }

  /**
   * The specified leader sends a proposal at once, the simulated one with others. What matters is its place
   * among the commits.
   */
  #onProposed(leader: number, upTo: number): void {
    const unsent = this.#unsent.get(leader) ?? [];
    while (unsent.length > 0 && unsent[0] <= upTo) this.#add("proposed", leader, unsent.shift()!);
  }

  #onLeaderTrace(id: number, event: TraceEvent): void {
    if (!("peer" in event)) return;
    const { peer } = event;
    const key = `${id} ${peer}`;
    const link = this.#links.get(key);
    switch (event.kind) {
      case "learnerInfo": {
        const election = this.#elections.get(peer) ?? 0;
        // The network may deliver a connection twice. The leader goes on with the one on which the follower
        // has answered.
        if (link?.isEpochAcked === true && link.election === election) return;
        this.#links.set(key, {
          link: event.link,
          election,
          isInformed: false,
          isEpochAcked: false,
          isSynced: false,
          isNewLeaderAcked: false,
        });
        if (!this.#hasEpoch.has(id) && this.#hasQuorum(id)) this.#pending.set(id, "accepted epoch");
        this.#add("connected", id, makeZxid(event.epoch, 0), peer);
        return this.#add("FOLLOWERINFO", id, 0, peer);
      }
      case "learnerLeft":
        if (link?.link !== event.link) return;
        this.#links.delete(key);
        return this.#add("disconnected", id, 0, peer);
      case "sync":
        if (link !== undefined) link.isSynced = true;
        return this.#add(`synchronize ${event.how}`, id, event.zxid, peer);
      case "receive":
        if (event.packet === "ACKEPOCH") {
          if (link !== undefined) link.isEpochAcked = true;
          if (!this.#hasBegun.has(id) && this.#hasQuorum(id, "isEpochAcked")) {
            this.#pending.set(id, "current epoch");
          }
          return this.#add("ACKEPOCH", id, 0, peer);
        }
        if (event.packet !== "ACK" || counterOf(event.zxid) !== 0) return;
        if (link?.isSynced !== true || link.isNewLeaderAcked) return;
        link.isNewLeaderAcked = true;
        return this.#add("ACK of NEWLEADER", id, 0, peer);
      case "send":
        if (event.packet === "PROPOSAL") this.#onProposed(id, event.zxid);
        if (event.packet === "LEADERINFO") {
          if (link?.isInformed !== false) return;
          link.isInformed = true;
          // The follower has left while the leader wrote its epoch, and with it the specified message.
          if (!this.#phases.get(peer) || link.election !== this.#elections.get(peer)) return;
        } else if (link?.isSynced !== true) return;
        return this.#onSend(id, event.packet, event.zxid, peer);
    }
  }

  #onFollowerTrace(id: number, event: TraceEvent, phase: Phase): void {
    const leader = this.#leaders.get(id)!;
    if (event.kind === "ackEpoch") {
      const epoch = event.epoch === -1 ? -1 : makeZxid(event.epoch, 0);
      this.#add("epoch of ACKEPOCH", id, epoch, leader);
      // A follower whose ack does not count accepts the epoch later, so its step is not complete yet.
      if (epoch === -1 && this.#offered.get(id)! > (this.#accepted.get(id) ?? 0)) {
        this.#pending.set(id, "accepted epoch");
      }
      return;
    }
    if (event.kind === "send") {
      if (event.packet !== "ACK") return this.#onSend(id, event.packet, event.zxid, leader);
      if (counterOf(event.zxid) !== 0) return this.#add("send ACK", id, event.zxid, leader);
      if (phase === "following") this.#add("send ACK of NEWLEADER", id, event.zxid, leader);
      for (const [is, zxid] of this.#behindNewLeader.get(id) ?? []) this.#add(is, id, zxid, leader);
      this.#behindNewLeader.delete(id);
      return;
    }
    if (event.kind !== "receive") return;
    if (event.packet === "COMMIT") {
      this.#receivedCommits.set(id, event.zxid);
      if (event.zxid <= (this.#ownCommits.get(id) ?? 0)) this.#add("late COMMIT", id, event.zxid, leader);
    }
    switch (event.packet) {
      case "LEADERINFO":
        this.#offered.set(id, epochOf(event.zxid));
        return this.#add(event.packet, id, 0, leader);
      case "NEWLEADER":
        this.#behindNewLeader.set(id, []);
        return this.#add(event.packet, id, 0, leader);
      case "DIFF":
      case "TRUNC":
      case "SNAP":
        return this.#add("DIFF, TRUNC or SNAP", id, 0, leader);
      case "PROPOSAL":
      case "COMMIT":
        if (phase !== "following") return;
        if (this.#behindNewLeader.get(id)?.push([`early ${event.packet}`, event.zxid])) return;
        if (event.packet === "PROPOSAL") this.#unlogged.getOrInsert(id, []).push(event.zxid);
        else this.#unlogged.get(id)?.shift();
        return this.#add(`early ${event.packet}`, id, event.zxid, leader);
      case "UPTODATE":
        if (phase !== "following") return;
        this.#phases.set(id, "up to date");
        this.#unlogged.delete(id);
        return this.#add("UPTODATE", id, 0, leader);
    }
  }

  #onSend(from: number, packet: string, zxid: number, to: number): void {
    if (checkedSends.has(packet)) this.#add(`send ${packet}`, from, Math.max(0, zxid), to);
  }
}
