/**
 * A learner's role without a disk or a leader: the test decides what arrives and when the log is durable.
 * `LearnerBench` has a real leader.
 */
import { DiskError } from "../../../src/base/disk.ts";
import { packetName, type QuorumPacket } from "../../../src/protocol/quorum_packet.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import { QuorumLink } from "../../../src/replication/quorum_link.ts";
import { RequestNumbers } from "../../../src/replication/request_numbers.ts";
import type { LearnerRole } from "../../../src/replication/learner/learner_role.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { CommittedLog, type LoggedEntry } from "../../../src/consensus/committed_log.ts";
import { entryOf } from "../storage/txns.ts";
import { packetsIn, show } from "./zab.ts";
import { FakeOwner, FakeSocket } from "./fake_link.ts";
import type { BenchClient } from "../serving/hub_bench.ts";
import { becomeLearner, secondServer } from "./learner_bench.ts";

class NotedNumbers extends RequestNumbers {
  readonly given: number[] = [];

  override next(): number {
    const number = super.next();
    this.given.push(number);
    return number;
  }
}

/** A follower or an observer with open sessions: 0x200…1 and so on. */
export class LearnerDesk {
  readonly bench = secondServer();
  role!: LearnerRole;
  readonly link: QuorumLink;
  readonly socket = new FakeSocket();
  readonly owner = new FakeOwner();
  /** Zxids in the order they went to the log, and to the memory of committed ones. */
  readonly logged: string[] = [];
  readonly remembered: string[] = [];
  snapshotsStopped = 0;
  readonly #numbers = new NotedNumbers(2, 0, 0);
  readonly #kind: { readonly mode: "follower" | "observer"; readonly isLogged: boolean };
  #zxid: Zxid = 0;

  constructor(mode: "follower" | "observer" = "follower", isLogged = true) {
    this.link = new QuorumLink(this.bench.hub, this.socket, undefined);
    this.link.setOwner(this.owner);
    this.#kind = { mode, isLogged };
    this.follow(5);
  }

  /** The role ends, and the clients are held. */
  loseLeader(): void {
    this.bench.hub.becomeIdle({ heardMs: this.bench.clock.nowMs });
    this.role.finish();
  }

  /** Begins a role under the leader of this epoch. */
  follow(epoch: number): void {
    this.bench.tree.lastProcessedZxid = this.#zxid = Math.max(this.#zxid, makeZxid(epoch, 0));
    this.role = becomeLearner(this.bench, this.link, {
      ...this.#kind,
      database: {
        log: { append: (_bytes, _start, _end, zxid) => this.logged.push(show(zxid)) },
        committedLog: new CommittedLog(0, 0),
        cacheCommittedTxn: ({ zxid }) => this.remembered.push(show(zxid)),
        snapshots: { stop: () => this.snapshotsStopped++ } as never,
      },
      requestNumbers: this.#numbers,
    });
  }

  /** Under which numbers clients' writes were forwarded, in their order. */
  get forwardedAs(): readonly number[] {
    return this.#numbers.given;
  }

  /** The next txn: `session` asked for it with request number `cxid`. */
  txn(body: TxnBody, session = 0x1n, cxid = 0): LoggedEntry {
    const zxid = ++this.#zxid;
    const bytes = entryOf(body, { zxid, clientId: session, cxid });
    // Away from the buffer's start, and gone after the call.
    const moved = new Uint8Array(bytes.length + 7).fill(0xee);
    moved.set(bytes, 3);
    return { zxid, bytes: moved, start: 3, end: 3 + bytes.length };
  }

  /** The leader proposes a txn. @returns Its zxid. */
  propose(body: TxnBody, session?: bigint, cxid?: number): Zxid {
    const entry = this.txn(body, session, cxid);
    this.role.onProposal(entry);
    entry.bytes.fill(0xdd);
    return entry.zxid;
  }

  /** The leader sends a committed txn, as it does to observers. @returns Its zxid. */
  inform(body: TxnBody): Zxid {
    const entry = this.txn(body);
    this.role.onInform(entry);
    entry.bytes.fill(0xdd);
    return entry.zxid;
  }

  /** The disk takes nothing from `zxid` on. */
  refuse(zxid: Zxid): void {
    this.role.onRefused(zxid, new DiskError("ENOSPC", "/data/log", "writing"));
  }

  /** The packets sent since this was last asked. */
  packets(): QuorumPacket[] {
    this.bench.endTurn();
    return packetsIn(this.socket.take());
  }

  /** Their names and zxids. */
  sent(): string[] {
    return this.packets().map(({ type, zxid }) => `${packetName(type)} ${show(zxid)}`);
  }

  /** A client with a session that the leader knows. */
  client(id: bigint): BenchClient {
    const client = this.takeUp(id);
    this.role.sessions.onRevalidated(id, true);
    this.bench.endTurn();
    client.takeFrames();
    this.packets();
    return client;
  }

  /** A client that asks for its session. */
  takeUp(id: bigint): BenchClient {
    const client = this.bench.open();
    client.connect({ sessionId: id, password: sessionPassword(id) });
    return client;
  }

  /** True if a znode is there. */
  has(path: string): boolean {
    return this.bench.tree.store.findPath(path) !== noZnode;
  }
}
