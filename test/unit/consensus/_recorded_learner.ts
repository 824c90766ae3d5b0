/** A {@link LearnerProtocol} whose effects are lines, and the packets that its leader sends. */
import { expect } from "bun:test";
import { DiskError } from "../../../src/base/disk.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { PacketType, type QuorumPacket } from "../../../src/protocol/quorum_packet.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import type { LoggedEntry } from "../../../src/consensus/committed_log.ts";
import {
  LearnerProtocol,
  type LearnerProtocolEffects,
  type LearnerProtocolOptions,
  type LearnerSyncEffects,
  type LeaveCause,
} from "../../../src/consensus/learner_protocol.ts";
import { packet, show, txn } from "../../kit/replication/zab.ts";

/** Writes down what a learner asks of its host. */
export class RecordedLearner implements LearnerProtocolEffects, LearnerSyncEffects {
  readonly learner: LearnerProtocol;
  readonly #isObserver: boolean;
  /** True if the disk can be cut where a leader says. */
  canCut = true;
  /** The disk has no room for the effect of this name. */
  failing = "";
  #lines: string[] = [];

  constructor(options: LearnerProtocolOptions) {
    this.#isObserver = options.isObserver;
    this.learner = new LearnerProtocol(options, this, this);
  }

  /** What was done since the last call. */
  take(): string[] {
    return this.#lines.splice(0);
  }

  /** Hands a packet over; a disk that fails is told of. */
  onPacket(packet: QuorumPacket): void {
    try {
      this.learner.onPacket(packet);
      this.learner.checkInvariants();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#lines.push(`failed: ${error.message}`);
    }
  }

  sendInfo(acceptedEpoch: number): void {
    this.#do(`send ${this.#isObserver ? "OBSERVERINFO" : "FOLLOWERINFO"}, accepted epoch ${acceptedEpoch}`);
  }

  acceptEpoch(epoch: number): void {
    this.#do(`accept epoch ${epoch}`);
  }

  sendAckEpoch(zxid: Zxid, currentEpoch: number): void {
    this.#do(`send ACKEPOCH ${show(zxid)}, current epoch ${currentEpoch}`);
  }

  truncate(zxid: Zxid, _leader: unknown, then: (isCut: boolean) => void): void {
    this.#do(`cut the log behind ${show(zxid)}${this.canCut ? "" : ": cannot be"}`);
    then(this.canCut);
  }

  startEmpty(): void {
    this.#do("empty the tree");
  }

  receiveSnapshot(zxid: Zxid): void {
    this.#do(`receive the tree at ${show(zxid)}`);
  }

  persistSnapshot(_leader: unknown, then: () => void): void {
    this.#do("put the tree on the disk");
    then();
  }

  applyUnlogged(entry: LoggedEntry): void {
    this.#do(`apply ${this.#name(entry)}, which is in no log`);
  }

  logAndApply(entries: readonly LoggedEntry[]): void {
    this.#do(`log and apply ${entries.map((entry) => this.#name(entry)).join(" ")}`);
  }

  onLeaderConfig(text: string): void {
    this.#do(`take the configuration "${text}"`);
  }

  beginEpoch(epoch: number): void {
    this.#do(`begin epoch ${epoch}`);
  }

  sendAck(zxid: Zxid): void {
    this.#do(`send ACK ${show(zxid)}`);
  }

  serve(epoch: number): void {
    this.#do(`serve in epoch ${epoch}`);
  }

  onProposal(entry: LoggedEntry): void {
    this.#do(`log ${this.#name(entry)}, then ack it`);
  }

  onCommit(zxid: Zxid): void {
    this.#do(`commit ${show(zxid)}`);
  }

  onInform(entry: LoggedEntry): void {
    this.#do(`log and commit ${this.#name(entry)}`);
  }

  onActivate(zxid: Zxid, designatedLeader: number, entry: LoggedEntry | null): void {
    const which = entry === null ? "as proposed" : `as in ${this.#name(entry)}`;
    this.#do(`activate the membership of ${show(zxid)}, ${which}, under server ${designatedLeader}`);
  }

  onPing(zxid: Zxid): void {
    this.#do(`answer PING ${show(zxid)}`);
  }

  onRevalidated(sessionId: bigint, isValid: boolean): void {
    this.#do(`session ${sessionId} is ${isValid ? "valid" : "gone"}`);
  }

  onBacklog(isFull: boolean): void {
    this.#do(isFull ? "bulk writes wait" : "bulk writes go on");
  }

  onHeartbeat(heartbeatTimeoutMs: number): void {
    this.#do(`beat ${heartbeatTimeoutMs}`);
  }

  onHandOver(successor: number): void {
    this.#do(`server ${successor} leads next`);
  }

  onRenewed(ending: ReadonlySet<bigint>): void {
    this.#do(`the oldest renewal is done, without ${ending.size} sessions`);
  }

  onSynced(): void {
    this.#do("the oldest sync is done");
  }

  leave(reason: string, cause: LeaveCause): void {
    const remark = {
      "violation": "",
      "needs snapshot": "; a snapshot next time",
      "later epoch": "; no violation",
      "other history": "; it stays out",
      "refused truncation": "; it stays out",
    };
    this.#do(`leave: ${reason}${remark[cause]}`);
  }

  #do(line: string): void {
    if (this.failing !== "" && line.startsWith(this.failing)) {
      throw new DiskError("ENOSPC", "/data", line);
    }
    this.#lines.push(line);
  }

  #name({ zxid, bytes, start, end }: LoggedEntry): string {
    expect(Buffer.compare(bytes.subarray(start, end), txn(zxid).bytes)).toBe(0);
    return show(zxid);
  }
}

/** Builds a packet of a leader's; `leader` is the one that a change of the membership designates. */
export function leaderPacket(type: PacketType, zxid: Zxid, leader = 0): QuorumPacket {
  switch (type) {
    case PacketType.proposal:
    case PacketType.inform:
      return packet(type, zxid, txn(zxid).bytes);
    case PacketType.commitAndActivate:
    case PacketType.informAndActivate: {
      const out = new JuteWriter();
      out.longNumber(leader);
      if (type === PacketType.informAndActivate) out.raw(txn(zxid).bytes);
      return packet(type, zxid, out.copy());
    }
    case PacketType.leaderInfo: {
      const out = new JuteWriter();
      out.int(0x10000);
      return packet(type, zxid, out.copy());
    }
    case PacketType.newLeader:
      return packet(type, zxid, new TextEncoder().encode("server.1=…"));
    case PacketType.revalidate: {
      const out = new JuteWriter();
      out.long(7n);
      out.bool(leader !== 0);
      return packet(type, zxid, out.copy());
    }
    default:
      return packet(type, zxid);
  }
}
