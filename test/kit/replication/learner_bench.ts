import { CommittedLog } from "../../../src/consensus/committed_log.ts";
import { silentLogger } from "../../../src/base/log.ts";
import type { Socket } from "../../../src/base/network.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import type { WriteOp } from "../../../src/pipeline/op.ts";
import { findOp } from "../../../src/pipeline/op_table.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import {
  packetName,
  PacketSplitter,
  PacketType,
  type QuorumPacket,
} from "../../../src/protocol/quorum_packet.ts";
import { QuorumLink } from "../../../src/replication/quorum_link.ts";
import { RequestNumbers } from "../../../src/replication/request_numbers.ts";
import { LearnerRole, type LearnerRoleOptions } from "../../../src/replication/learner/learner_role.ts";
import type { LoggedEntry } from "../../../src/consensus/committed_log.ts";
import { HubBench } from "../serving/hub_bench.ts";
import { makePreparation, testAccess } from "../serving/pipeline.ts";
import { multiBody, pathAndVersion } from "../serving/request_bodies.ts";

const members = ["initLimit=5", "syncLimit=2", "server.1=h:1:2", "server.2=h:3:4", "server.3=h:5:6"];

/** The first of three servers, which leads. */
export function leaderBench(settings: readonly string[] = []): HubBench {
  return new HubBench([...members, ...settings]);
}

const secondServerId = 2;

/** The second of three servers. {@link becomeLearner} gives it its role. */
export function secondServer(settings: readonly string[] = []): HubBench {
  return new HubBench([...members, ...settings], secondServerId);
}

/** Ends the role of the second server and makes it a learner. Default: a follower whose log keeps nothing. */
export function becomeLearner(
  { hub, tree, metrics }: HubBench,
  link: QuorumLink,
  options: Partial<LearnerRoleOptions> = {},
): LearnerRole {
  hub.becomeIdle();
  const role = new LearnerRole({
    mode: "follower",
    tree,
    link,
    database: {
      log: { append() {} },
      cacheCommittedTxn() {},
      committedLog: new CommittedLog(0, 0),
      snapshots: { stop() {} } as never,
    },
    isLogged: true,
    lastZxid: tree.lastProcessedZxid,
    requestNumbers: new RequestNumbers(2, 0, 0),
    makePreparation: () => makePreparation(tree, testAccess()),
    metrics,
    logger: silentLogger,
    hub,
    onAcked() {},
    ...options,
  });
  hub.clients.clear();
  hub.startServing(role);
  return role;
}

/**
 * A follower and its leader: what the follower sends is handed to the leader when the bench says so, and
 * back.
 */
export class LearnerBench {
  readonly leader: HubBench;
  readonly follower: HubBench;
  /** What the follower sent since it was last looked at: the packet's name, for a request with its opcode. */
  readonly sent: string[] = [];
  /** If false, a test answers them itself. */
  answersSyncs = false;
  readonly #proposed: LoggedEntry[] = [];
  readonly #requests: (() => void)[] = [];
  #role!: LearnerRole;

  constructor(settings: readonly string[] = []) {
    this.leader = leaderBench(settings);
    this.follower = secondServer(settings);
    this.leader.onAppend = ({ zxid, bytes, start, end }) =>
      this.#proposed.push({ zxid, bytes: bytes.slice(start, end), start: 0, end: end - start });
    this.follow();
  }

  /** The follower begins to follow, again if it did before. */
  follow(): void {
    const splitter = new PacketSplitter();
    const socket: Socket = {
      remoteAddress: "h",
      remotePort: 1,
      write: (bytes) => {
        splitter.push(bytes.slice(), {
          onPacket: (packet) => this.#onPacket(packet),
          onBadPacket: (reason) => {
            throw new Error(reason);
          },
        });
        return 0;
      },
      end() {},
      destroy() {},
      pause() {},
      resume() {},
    };
    this.#role = becomeLearner(this.follower, new QuorumLink(this.follower.hub, socket, undefined));
  }

  /** Lets the two work until nothing moves. */
  settle(): void {
    do {
      this.deliver();
      let durable = 0;
      for (const entry of this.#proposed.splice(0)) {
        this.#role.onProposal(entry);
        this.#role.onCommit(entry.zxid);
        durable = entry.zxid;
      }
      if (durable > 0) this.follower.hub.onDurable(durable);
      this.follower.settle();
    } while (this.#requests.length > 0);
  }

  /** The follower's role. */
  get role(): LearnerRole {
    return this.#role;
  }

  /** Hands on what the follower asked for. @returns What the leader made of it, proposed to nobody yet. */
  relay(): LoggedEntry[] {
    this.follower.endTurn();
    this.leader.hub.turn.begin();
    for (const run of this.#requests.splice(0)) run();
    this.leader.settle();
    return this.#proposed.splice(0);
  }

  /** The leader asks which sessions were heard of. */
  ping(): void {
    this.follower.clock.nowMs++;
    this.follower.hub.turn.begin();
    this.#role.sessions.onPing(0);
    this.follower.settle();
  }

  /** What the follower sent reaches the leader; what comes of it has yet to reach the follower. */
  deliver(): void {
    this.follower.settle();
    this.leader.hub.turn.begin();
    for (const run of this.#requests.splice(0)) run();
    this.leader.settle();
  }

  /** What the follower sent since this was last asked. */
  takeSent(): string[] {
    return this.sent.splice(0);
  }

  #onPacket(packet: QuorumPacket): void {
    const data = packet.data();
    const { role, hub } = this.leader;
    if (packet.type === PacketType.revalidate) {
      const id = data.long();
      this.sent.push("REVALIDATE");
      this.#requests.push(() => {
        const session = hub.clients.global.get(id);
        const isValid = session !== undefined && !session.closing;
        if (isValid) session.owner = secondServerId;
        this.#role.sessions.onRevalidated(id, isValid);
      });
      return;
    }
    if (packet.type === PacketType.ping) {
      while (data.remaining > 0) this.sent.push(`PING ${data.long().toString(16)} ${data.int()}`);
    }
    if (packet.type !== PacketType.request) return void this.sent.push(packetName(packet.type));
    const sessionId = data.long();
    const cxid = data.int();
    const code = data.int();
    this.sent.push(`REQUEST ${code}`);
    if (code === OpCode.createSession) {
      const timeoutMs = data.int();
      this.#requests.push(() => role.createForwardedSession(sessionId, timeoutMs, secondServerId));
      return;
    }
    if (code === OpCode.sync) {
      if (this.answersSyncs) this.#requests.push(() => this.#role.onSynced(0));
      return;
    }
    const body = packet.bytes.slice(data.position, data.end);
    const authIds = packet.authIds();
    this.#requests.push(() =>
      role.submitForwarded({
        from: secondServerId,
        sessionId,
        session: hub.clients.global.get(sessionId) ?? null,
        mayBeLocal: true,
        cxid,
        code,
        op: findOp(code) as WriteOp,
        authIds,
        body: new JuteReader(body),
      })
    );
  }
}

/** The body of a multi: a check of `/`, then a create. */
export function checkAndCreateBody(create: (body: JuteWriter) => void) {
  return multiBody([OpCode.check, pathAndVersion("/")], [OpCode.create, create]);
}
