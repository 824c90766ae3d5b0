/**
 * A leader checks a pipelined request against txns that are not in its tree yet. So the same requests, sent
 * one at a time, tell what each reply must be.
 *
 * Two differences are Apache's, too:
 * - A hard quota counts only the txns that are in the tree. So hard quotas are off here.
 * - A login lets its session get watch events as soon as it arrives, also those of the writes before it.
 */
import { expect, test } from "bun:test";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import type { ClientHub } from "../../../src/serving/client_hub.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { Chance } from "../../kit/memory/chance.ts";
import { BenchClient, HubBench } from "../../kit/serving/hub_bench.ts";
import { PeerGroup } from "../../kit/replication/peer_group.ts";
import { describeZnodes } from "../../kit/serving/pipeline.ts";
import { countCases, pickCases } from "../../kit/runner/quick_run.ts";
import { bodies, requestFrame } from "../../wire/frames.ts";
import { RandomRequests, type Request } from "./random_requests.ts";

interface Server {
  readonly hub: ClientHub;
  /** The tree of the clients' server comes first. */
  readonly trees: readonly DataTree[];
  /** Does a part of the pending work. */
  advance(): unknown;
  settle(): unknown;
}

const servers = {
  "a standalone server"(): Server {
    const bench = new HubBench();
    const advance = () => (bench.sync(bench.tree.lastProcessedZxid + 2), bench.endTurn());
    return { hub: bench.hub, trees: [bench.tree], advance, settle: () => bench.settle() };
  },
  async "a follower"(): Promise<Server> {
    const group = new PeerGroup(["extendedTypesEnabled=true"]);
    const { leader, follower: { core: { hub, tree } } } = await group.leaderAndFollower();
    return {
      hub,
      trees: [tree, leader.core.tree],
      advance: () => group.turn(),
      settle: () => group.settle(),
    };
  },
};

const xids: Partial<Record<Request["kind"], number>> = { ping: Xid.ping, auth: Xid.auth };
const closeSession: Request = { kind: "closeSession", body: new Uint8Array() };

class Session {
  readonly sent: Request[] = [];
  readonly #client = new BenchClient();

  static async open({ hub, settle }: Server): Promise<Session> {
    const session = new Session();
    session.#client.events = hub.accept(session.#client);
    session.#client.connect();
    await settle();
    session.#client.takeFrames();
    return session;
  }

  send(request: Request): void {
    const { kind, body } = request;
    this.#client.sendRaw(requestFrame(xids[kind] ?? this.sent.length, OpCode[kind], body));
    this.sent.push(request);
  }

  /** @returns The replies, each with the events before it. Those are sorted: siblings have no order. */
  take(withEvents: boolean): string[][] {
    const replies: string[][] = [];
    const events: string[] = [];
    for (const { xid, zxid, error, body } of this.#client.take()) {
      const text = `zxid ${zxid}, error ${error}, ${
        Buffer.from(body.bytes.subarray(body.position)).toString("hex")
      }`;
      if (xid !== Xid.notification) {
        replies.push([...events.splice(0).sort(), `${xid} ${this.sent[xid]?.kind ?? ""}: ${text}`]);
      } else if (withEvents) events.push(`event: ${text}`);
    }
    return [...replies, events];
  }
}

/**
 * A session sends random requests. Just before, another session that owns ephemerals is closed.
 * Both servers have the same tree before, and must have the same tree afterwards.
 */
async function compareSession(chance: Chance, slow: Server, fast: Server, where: string): Promise<void> {
  const requests = new RandomRequests(chance, slow.trees[0]);
  const [slowOwner, slowUser] = [await Session.open(slow), await Session.open(slow)];
  const [fastOwner, fastUser] = [await Session.open(fast), await Session.open(fast)];
  const send = async (request: Request, toSlow = slowUser, toFast = fastUser, advances = 0.1) => {
    toSlow.send(request);
    await slow.settle();
    toFast.send(request);
    if (chance.happens(advances)) await fast.advance();
  };

  if (chance.happens(0.3)) { for (const request of RandomRequests.makeQuota()) await send(request); }
  await fast.settle();
  for (let left = 3; left > 0; left--) await send(requests.makeEphemeral(), slowOwner, fastOwner);
  if (chance.happens(0.5)) await fast.settle();
  await send(closeSession, slowOwner, fastOwner, 0);
  // A read need not see what another session has sent, unless a write is before it.
  await send({ kind: "setData", body: bodies.setData("/", "", -1) }, slowUser, fastUser, 0);
  const comparesEvents = chance.happens(0.5);
  for (let left = 40; left > 0; left--) {
    const request = requests.makeAny();
    if (request.kind === "auth" && comparesEvents) await fast.settle();
    await send(request);
  }
  await send(closeSession);
  await fast.settle();

  expect(fastUser.take(comparesEvents), where).toEqual(slowUser.take(comparesEvents));
  const expected = describeZnodes(slow.trees[0]);
  for (const tree of fast.trees) {
    expect([describeZnodes(tree), tree.digestMismatches], where).toEqual([expected, 0]);
  }
}

test.each(pickCases([["a standalone server", 30], ["a follower", 10]] as const))(
  "requests get the same replies and leave the same tree, pipelined or one at a time, at %s",
  async (kind, seeds) => {
    for (let seed = 1; seed <= countCases(seeds); seed++) {
      const chance = new Chance(seed);
      const [slow, fast] = [await servers[kind](), await servers[kind]()];
      for (let session = 1; session <= 6; session++) {
        await compareSession(chance, slow, fast, `seed ${seed}, session ${session}`);
      }
    }
  },
);
