/**
 * Recordings of real clients before the shared checkers: a good round passes, and each falsified one is
 * found.
 */
import { expect, test } from "bun:test";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { makeZxid } from "../../../src/protocol/zxid.ts";
import { Judge } from "../../chaos/judge.ts";
import { Recording } from "../../chaos/recording.ts";
import type { LoggedTxn } from "../../chaos/txn_logs.ts";
import { creates, sets, statOf } from "../../simulation/checkers/_written.ts";
import { znodesOf } from "../../simulation/checkers/equal_trees.ts";
import { type Operation, pendingOperation, type Request } from "../../simulation/clients/operation.ts";
import { entryOf, makeTree } from "../../kit/storage/txns.ts";

const [alice, bob] = [0x100n, 0x200n];
const opens: TxnBody = { type: OpCode.createSession, timeoutMs: 3000 };
const ends: TxnBody = { type: OpCode.closeSession, paths: [] };
const getA: Request = { kind: "getData", path: "/a", watch: false };
const watchA: Request = { ...getA, watch: true };
const followA: Request = { kind: "addWatch", path: "/a", isRecursive: false };
const setA = (data: string): Request => ({ kind: "setData", path: "/a", data, version: -1 });
const sequential = (data: string): Request => ({
  kind: "create",
  path: "/n-",
  data,
  ephemeral: false,
  sequential: true,
});

/** A round of two clients, with `/a` at version 0. The newest txn is 3. */
class Round {
  recording = new Recording();
  txns: LoggedTxn[] = [];
  readonly dropped: LoggedTxn[] = [];
  nowMs = 0;
  #tree = makeTree();
  #xid = 0;
  /** Txns of the rounds before. */
  #earlier = 0;

  constructor() {
    for (const [index, id] of [alice, bob].entries()) {
      this.recording.beginSession(`client${index + 1}`, id, 3000, 0);
      this.txn(opens, id);
    }
    this.write(
      { kind: "create", path: "/a", data: "0", ephemeral: false, sequential: false },
      creates("/a", "0"),
      {
        created: "/a",
      },
    );
  }

  /** Adds the next txn. */
  txn(body: TxnBody, session = alice, cxid = 0): number {
    const zxid = makeZxid(1, this.#earlier + this.txns.length + 1);
    const entry = entryOf(body, { zxid, clientId: session, cxid });
    this.txns.push({ zxid, entry });
    this.#tree.apply(entry, 0, entry.length, null, null);
    return zxid;
  }

  /** The clients end, and another one begins the next round on the same tree. */
  next(session: bigint): this {
    this.#earlier += this.txns.length;
    this.recording = new Recording();
    this.txns = [];
    for (const id of [alice, bob]) this.txn(ends, id);
    this.recording.beginSession("client3", session, 3000, this.nowMs);
    this.txn(opens, session);
    return this;
  }

  send(request: Request, session = alice): Operation {
    const operation = pendingOperation({
      client: this.recording.sessions.get(session)!.client,
      session,
      xid: ++this.#xid,
      request,
      invokedMs: ++this.nowMs,
      server: 1,
      isReadOnly: false,
    });
    this.recording.add({ kind: "invoked", operation }, this.nowMs);
    return operation;
  }

  reply(operation: Operation, counter: number, reply: Partial<Operation> = {}): void {
    Object.assign(operation, { outcome: "replied", zxid: makeZxid(1, counter) }, reply);
    this.recording.add({ kind: "replied", operation }, ++this.nowMs);
  }

  /** Sends a request, adds its txn and the reply. */
  write(request: Request, body: TxnBody, reply: Partial<Operation> = {}, session = alice): void {
    const operation = this.send(request, session);
    this.txn(body, session);
    this.reply(operation, this.txns.length, reply);
  }

  setA(data: string, version: number, session = alice): void {
    this.write(setA(data), sets("/a", data, version), { stat: statOf({ version }) }, session);
  }

  readA(data: string, counter: number, session = alice): void {
    this.reply(this.send(getA, session), counter, { data });
  }

  tell(type: EventType, counter: number, session = alice): void {
    const notification = { type, path: "/a", zxid: makeZxid(1, counter) };
    this.recording.add({ kind: "notified", session, notification }, ++this.nowMs);
  }

  end(session: bigint, how: "told expired" | "gave up" | "abandoned"): void {
    this.recording.add({ kind: "ended", session, how }, ++this.nowMs);
  }

  judge(judge = new Judge({ tickMs: 400, staleMs: null })): string[] {
    const trees = new Map([[1, znodesOf(this.#tree.store)]]);
    const violations = judge.judge({
      recording: this.recording,
      txns: { agreed: this.txns, dropped: this.dropped },
      trees,
    });
    return violations.map(({ property, message }) => `${property}: ${message}`);
  }
}

test("A good round passes, with a lost reply, watches, and a session that expired in time", () => {
  const round = new Round();
  round.reply(round.send(watchA, bob), 3, { data: "0" });
  round.reply(round.send(followA), 3);
  const first = round.send(setA("1"));
  round.txn(sets("/a", "1", 1));
  round.tell(EventType.nodeDataChanged, 4);
  round.tell(EventType.nodeDataChanged, 4, bob);
  round.reply(first, 4, { stat: statOf({ version: 1 }) });
  round.reply(round.send({ kind: "sync", path: "/a" }, bob), 4);
  round.readA("1", 4, bob);
  const lost = round.send(setA("2"), bob);
  lost.outcome = "lost";
  round.txn(sets("/a", "2", 2), bob);
  round.tell(EventType.nodeDataChanged, 5);
  round.readA("2", 5);
  round.write(sequential("s"), creates("/n-0000000001", "s"), { created: "/n-0000000001" });
  round.write(
    { kind: "create", path: "/e", data: "", ephemeral: true, sequential: false },
    creates("/e", "", true),
    { created: "/e" },
    bob,
  );
  round.nowMs += 4000;
  round.txn({ type: OpCode.closeSession, paths: ["/e"] }, bob);
  round.end(bob, "told expired");
  expect(round.judge()).toEqual([]);
});

test("A client may hear that its session expired before a txn ends it, and from a leader whose txn is dropped", () => {
  const later = new Round();
  later.nowMs += 4000;
  later.end(bob, "told expired");
  later.setA("1", 1);
  later.txn(ends, bob);
  expect(later.judge()).toEqual([]);

  const never = new Round();
  never.nowMs += 4000;
  never.end(bob, "told expired");
  const zxid = makeZxid(1, 9);
  never.dropped.push({ zxid, entry: entryOf(ends, { zxid, clientId: bob }) });
  never.setA("1", 1);
  expect(never.judge()).toEqual([]);
});

const falsified: Record<string, (round: Round) => void> = {
  "AcknowledgedWrites: client1 was told that its setData /a (request 2) is 0x100000004, which is not committed":
    (
      round,
    ) => round.reply(round.send(setA("1")), 4, { stat: statOf({ version: 1 }) }),
  "RequestedWrites: 0x100000004 is a write of session 0x100, which did not ask for it": (round) =>
    round.txn(sets("/a", "ghost", 1)),
  "RequestedWrites: setData /a (request 2) of client1 was refused with -103, and is 0x100000004": (round) =>
    round.write(setA("1"), sets("/a", "1", 1), { error: ErrorCode.badVersion }),
  "RequestedWrites: delete /a (request 2) of client1 was refused with -101, and is 0x100000004": (round) => {
    const operation = round.send({ kind: "delete", path: "/a", version: -1 });
    round.txn({ type: OpCode.delete, path: "/a" });
    round.txn({ type: OpCode.error, code: ErrorCode.noNode });
    round.reply(operation, 5, { error: ErrorCode.noNode });
  },
  "OwnReplies: setData /a (request 2) of client2 was answered 0 by 0x100000003, a txn of session 0x100": (
    round,
  ) => round.reply(round.send(setA("1"), bob), 3),
  "OwnReplies: setData /a (request 3) of client2 was answered 0 by 0x100000004, which was proposed before": (
    round,
  ) => {
    round.txn(sets("/a", "1", 1), bob);
    round.readA("1", 4);
    round.reply(round.send(setA("1"), bob), 4, { stat: statOf({ version: 1 }) });
  },
  "AtMostOnce: setData /a (request 2) of client1 is 0x100000004 and again 0x100000005": (round) => {
    round.setA("1", 1);
    round.txn(sets("/a", "1", 2));
  },
  "LinearizableWrites: setData /a (request 2) of client1 at 0x100000004: answered version 7": (round) =>
    round.write(setA("1"), sets("/a", "1", 1), { stat: statOf({ version: 7 }) }),
  "SequentialNames: create /n- (request 3) made /n-0000000004 in 0x100000005, after number 5": (round) => {
    round.write(sequential("x"), creates("/n-0000000005", "x"), { created: "/n-0000000005" });
    round.write(sequential("y"), creates("/n-0000000004", "y"), { created: "/n-0000000004" });
  },
  "SessionOrder: setData /a (request 2) of client1 took effect as 0x100000005": (round) => {
    const [first, second] = [round.send(setA("1")), round.send(setA("2"))];
    round.txn(sets("/a", "2", 1));
    round.txn(sets("/a", "1", 2));
    round.reply(first, 5, { stat: statOf({ version: 2 }) });
    round.reply(second, 4, { stat: statOf({ version: 1 }) });
  },
  "ReadsNeverGoBack: getData /a (request 3) of client1": (round) => {
    round.setA("1", 1);
    round.readA("0", 3);
  },
  'ReadsSeeAgreedState: getData /a (request 3) of client2 on server 1 at 0x100000004: "0", not "1"': (
    round,
  ) => {
    round.setA("1", 1);
    round.readA("0", 4, bob);
  },
  "SyncIsFresh: a sync of client2 was answered at 0x100000003": (round) => {
    round.setA("1", 1);
    round.reply(round.send({ kind: "sync", path: "/a" }, bob), 3);
  },
  "WatchBeforeData: client2 watches /a (data) since 0x100000003": (round) => {
    round.reply(round.send(watchA, bob), 3, { data: "0" });
    round.setA("1", 1);
    round.readA("1", 4, bob);
  },
  "WatchBeforeData: session 0x200 was told of event 3 on /a": (round) =>
    round.tell(EventType.nodeDataChanged, 3, bob),
  "PersistentWatches: client2 watches /a for good since 0x100000003": (round) => {
    round.reply(round.send(followA, bob), 3);
    round.setA("1", 1);
    round.readA("1", 4, bob);
  },
  "EphemeralsOnce: session 0x300, which is not open, writes 0x100000004": (round) =>
    round.txn(creates("/e", "", true), 0x300n),
  "SessionsEndByLeader: session 0x200 was said to have expired": (round) => round.end(bob, "told expired"),
  "SessionTimes: session 0x200 of client2 (3000 ms) expired": (round) => {
    round.txn(ends, bob);
    round.end(bob, "told expired");
  },
  "SessionTimes: /e outlived its session 0x200": (round) => {
    round.txn(creates("/e", "", true), bob);
    round.end(bob, "abandoned");
  },
  "OnlyContainersVanish: 0x100000004 deletes /a, which is no container": (round) =>
    round.txn({ type: OpCode.deleteContainer, path: "/a" }, 0n),
  "EqualTrees: server 1 has another /": (round) => round.txns = round.txns.slice(0, 2),
};

for (const [violation, falsify] of Object.entries(falsified)) {
  test(`A falsified round is found: ${violation}`, () => {
    const round = new Round();
    falsify(round);
    const violations = round.judge();
    expect(violations.filter((one) => one.startsWith(violation)), violations.join("\n")).not.toEqual([]);
  });
}

test("Each property has a round that breaks it", () => {
  const broken = new Set(Object.keys(falsified).map((violation) => violation.split(":")[0]));
  expect([...broken].sort()).toEqual(new Judge({ tickMs: 400, staleMs: null }).properties.sort());
});

test("A later round is judged by the state that the one before left, which is all that is kept of it", () => {
  const judgeBoth = (data: string) => {
    const round = new Round();
    const judge = new Judge({ tickMs: 400, staleMs: null });
    round.setA("1", 1);
    round.reply(round.send(followA), 4);
    expect(round.judge(judge)).toEqual([]);
    const carol = 0x300n;
    round.next(carol);
    round.readA(data, 7, carol);
    round.reply(round.send(followA, carol), 7);
    round.txn(sets("/a", "2", 2), carol);
    round.tell(EventType.nodeDataChanged, 8, carol);
    round.readA("2", 8, carol);
    return round.judge(judge).map((one) => one.split(":")[0]);
  };
  expect(judgeBoth("1")).toEqual([]);
  expect(judgeBoth("0")).toEqual(["ReadsSeeAgreedState"]);
});

test("A sync that misses a write is excused only for Apache, and only a short time after the write", () => {
  const judgeAfter = (staleMs: number | null, waitMs: number) => {
    const round = new Round();
    round.setA("1", 1);
    round.nowMs += waitMs;
    round.reply(round.send({ kind: "sync", path: "/a" }, bob), 3);
    const judge = new Judge({ tickMs: 400, staleMs });
    const stale = round.judge(judge).filter((one) => one.startsWith("SyncIsFresh")).length;
    return { stale, excused: judge.syncsExcused };
  };
  expect(judgeAfter(null, 0)).toEqual({ stale: 1, excused: 0 });
  expect(judgeAfter(2800, 0)).toEqual({ stale: 0, excused: 1 });
  expect(judgeAfter(2800, 5000)).toEqual({ stale: 1, excused: 0 });
});

test("A skipped reply is excused only for Apache, and only if the leader has refused it as moved", () => {
  const isReported = (apacheServers: number[], body: TxnBody, session = alice, cxid = 2) => {
    const round = new Round();
    const skipped = round.send(setA("1"));
    round.txn(body, session, cxid);
    round.recording.add({ kind: "broken", session: alice, reason: "a later reply", skipped }, ++round.nowMs);
    const violations = round.judge(new Judge({ tickMs: 400, staleMs: 2800, apacheServers }));
    return violations.includes("SessionOrder: session 0x100 was sent a later reply");
  };
  const moved = { type: OpCode.error, code: ErrorCode.sessionMoved } as const;
  expect([isReported([1], moved), isReported([1], { type: OpCode.multi, txns: [moved] })]).toEqual([
    false,
    false,
  ]);
  expect(isReported([2, 3], moved)).toBe(true);
  expect(isReported([1], { ...moved, code: ErrorCode.badVersion })).toBe(true);
  expect(isReported([1], sets("/a", "1", 1))).toBe(true);
  expect([isReported([1], moved, bob), isReported([1], moved, alice, 1)]).toEqual([true, true]);
});

test("The end of a session that is not open is excused only for Apache, and only if it deletes nothing", () => {
  const judgeEnd = (staleMs: number | null, session: bigint, end = ends) => {
    const round = new Round();
    round.txn(ends, bob);
    round.txn(end, session);
    return round.judge(new Judge({ tickMs: 400, staleMs })).filter((one) => one.startsWith("EphemeralsOnce"));
  };
  expect(judgeEnd(2800, bob)).toEqual([]);
  expect(judgeEnd(null, bob)).toEqual([
    "EphemeralsOnce: session 0x200, which is not open, ends in 0x100000005",
  ]);
  expect(judgeEnd(2800, 0x300n)).toEqual([]);
  expect(judgeEnd(null, 0x300n)).toEqual([
    "EphemeralsOnce: session 0x300, which is not open, ends in 0x100000005",
  ]);
  expect(judgeEnd(2800, bob, { type: OpCode.closeSession, paths: ["/a"] })).toEqual([
    "EphemeralsOnce: session 0x200 ends in 0x100000005 with [/a], and owns []",
  ]);
});

test("An expiry after a client's closeSession is not that request again", () => {
  const judgeEnd = (staleMs: number | null, cxid: number) => {
    const round = new Round();
    round.send({ kind: "closeSession", path: "" }, bob);
    round.txn(ends, bob, 2);
    round.txn(ends, bob, cxid);
    return round.judge(new Judge({ tickMs: 400, staleMs })).map((one) => one.split(":")[0]);
  };
  expect(judgeEnd(2800, 0)).toEqual([]);
  expect(judgeEnd(2800, 2)).toEqual(["AtMostOnce"]);
  expect(judgeEnd(null, 0)).toEqual(["EphemeralsOnce"]);
});

test("An early expiry is excused only for Apache, and only if the session began during a recent fault", () => {
  const isReported = (staleMs: number | null, beganMs: number) => {
    const round = new Round();
    round.recording.disturbances.push({ name: "pause", beganMs, endedMs: 50 });
    round.nowMs += 1000;
    round.txn(ends, bob);
    round.end(bob, "told expired");
    return round.judge(new Judge({ tickMs: 400, staleMs })).some((one) => one.startsWith("SessionTimes"));
  };
  expect(isReported(2800, 0)).toBe(false);
  expect([isReported(null, 0), isReported(2800, 10), isReported(500, 0)]).toEqual([true, true, true]);
});

test("Only a server's word is excused: a session must not be ended early, and its client must not give up early", () => {
  /** @param endsAfterMs When a reply proves the session's end committed, counted from the client's end. */
  const isReported = (how: "told expired" | "gave up", endsAfterMs: number | "before") => {
    const round = new Round();
    round.recording.disturbances.push({ name: "pause", beganMs: 0, endedMs: 50 });
    const commitEnd = () => {
      round.txn(ends, bob);
      round.setA("1", 1);
    };
    round.nowMs += 1000;
    if (endsAfterMs === "before") commitEnd();
    round.end(bob, how);
    if (endsAfterMs !== "before") {
      round.nowMs += endsAfterMs;
      commitEnd();
    }
    const violations = round.judge(new Judge({ tickMs: 400, staleMs: 2800 }));
    return violations.some((one) => one.startsWith("SessionTimes"));
  };
  expect(isReported("told expired", 2000)).toBe(false);
  expect([isReported("told expired", "before"), isReported("told expired", 500), isReported("gave up", 2000)])
    .toEqual([true, true, true]);
});

test("A session's timeout counts from its client's request, because the client may read the answer late", () => {
  const round = new Round();
  const carol = 0x300n;
  round.recording.beginSession("client3", carol, 3000, 2000, 0);
  round.txn(opens, carol);
  round.nowMs += 3000;
  round.txn(ends, carol);
  round.end(carol, "told expired");
  expect(round.judge()).toEqual([]);
});
