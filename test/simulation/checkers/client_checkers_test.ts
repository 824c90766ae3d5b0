import { describe, expect, test } from "bun:test";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import type { Request } from "../clients/operation.ts";
import { AcknowledgedWrites } from "./acknowledged_writes.ts";
import { EphemeralsOnce } from "./ephemerals_once.ts";
import { LinearizableWrites } from "./linearizable_writes.ts";
import { ReadOnlyServers } from "./read_only_servers.ts";
import { ReadsNeverGoBack } from "./reads_never_go_back.ts";
import { ReadsSeeAgreedState } from "./reads_see_agreed_state.ts";
import { ReadsSeeOwnWrites } from "./reads_see_own_writes.ts";
import { SessionOrder } from "./session_order.ts";
import { CalmStays } from "./calm_stays.ts";
import { SessionsEndByLeader } from "./sessions_end_by_leader.ts";
import { SyncIsFresh } from "./sync_is_fresh.ts";
import { OwnReplies } from "./own_replies.ts";
import { PersistentWatches } from "./persistent_watches.ts";
import { WatchBeforeData } from "./watch_before_data.ts";
import { creates, session, sets, statOf, Written, z } from "./_written.ts";

const setA = (data: string, version = -1): Request => ({ kind: "setData", path: "/a", data, version });
const getA: Request = { kind: "getData", path: "/a", watch: false };
const watchA: Request = { kind: "getData", path: "/a", watch: true };

/** A leader, and `/a` with data "1". */
function withA(written: Written): Written {
  return written.lead(1, 1).agree(1, z(1, 1), creates("/a", "1"), { cxid: 1 });
}

describe("AcknowledgedWrites", () => {
  const judged = () => withA(new Written().judge((history, fail) => new AcknowledgedWrites(history, fail)));

  test("finds a write that was acknowledged and is not committed", () => {
    judged().ask(setA("2"), { zxid: z(1, 1) }, 1);
    const written = judged().ask(setA("2"), { zxid: z(1, 2) }, 2);
    expect(written.failures).toEqual([
      "client1 was told that its setData /a (request 2) is 0x100000002, which is not committed",
    ]);
  });

  test("finds an acknowledgement under the zxid of somebody else's txn", () => {
    expect(judged().ask(setA("2"), { zxid: z(1, 1) }, 2).failures[0]).toContain("which is another txn");
  });
});

describe("OwnReplies", () => {
  const error = { type: OpCode.error, code: ErrorCode.badVersion } as const;
  const refused = { error: ErrorCode.badVersion };
  const judged = () => withA(new Written().judge((history, fail) => new OwnReplies(history, fail)));

  test("accepts a reply that names the write's own txn, even if that txn is an error", () => {
    const written = judged();
    const [first, second] = [written.invoke(setA("x"), 1), written.invoke(setA("y", 9), 2)];
    written.agree(1, z(1, 2), sets("/a", "x", 1)).agree(1, z(1, 3), error);
    written.reply(first, { zxid: z(1, 2) }).reply(second, { zxid: z(1, 3), ...refused });
    expect(written.failures).toEqual([]);
  });

  test("finds the answer to a request of an earlier connection with the same number", () => {
    const written = judged();
    written.invoke(setA("x"), 1);
    written.propose(1, z(1, 2), sets("/a", "x", 1));
    const second = written.invoke(setA("y", 9), 1);
    written.commit(1, z(1, 2)).reply(second, { zxid: z(1, 2) });
    expect(written.failures).toEqual([
      "setData /a (request 1) of client1 was answered 0 by 0x100000002, which was proposed before the request was sent",
    ]);
  });

  test("finds a txn that answers two requests, or one of another session", () => {
    const written = judged();
    const [first, second] = [written.invoke(setA("x", 9), 1), written.invoke(setA("y", 9), 2)];
    const third = written.invoke(setA("z", 9), 3);
    written.agree(1, z(1, 2), error).agree(1, z(1, 3), error, { clientId: 0x200n });
    written.reply(first, { zxid: z(1, 2), ...refused }).reply(second, { zxid: z(1, 2), ...refused });
    written.reply(third, { zxid: z(1, 3), ...refused });
    expect(written.failures.map((message) => message.split(", ")[1])).toEqual([
      "which answers setData /a (request 1)",
      "a txn of session 0x200",
    ]);
  });
});

describe("LinearizableWrites", () => {
  const judged = () => withA(new Written().judge((history, fail) => new LinearizableWrites(history, fail)));

  test("finds a write that takes effect before one that was acknowledged before it was sent", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "x", 1), { cxid: 2 }).agree(
      1,
      z(1, 3),
      sets("/a", "y", 2),
      {
        cxid: 3,
      },
    );
    written.ask(setA("y"), { zxid: z(1, 3), stat: statOf({ version: 2 }) }, 3);
    written.ask(setA("x"), { zxid: z(1, 2), stat: statOf({ version: 1 }) }, 2);
    expect(written.failures).toEqual([
      "setData /a (request 2) of client1 is 0x100000002, and 0x100000003 was acknowledged before it was sent",
    ]);
  });

  test("lets two writes that overlap take effect in either order", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "x", 1), { cxid: 2 }).agree(
      1,
      z(1, 3),
      sets("/a", "y", 2),
      {
        cxid: 3,
      },
    );
    const first = written.invoke(setA("x"), 2);
    const second = written.invoke(setA("y"), 3);
    written.reply(second, { zxid: z(1, 3), stat: statOf({ version: 2 }) });
    written.reply(first, { zxid: z(1, 2), stat: statOf({ version: 1 }) });
    expect(written.failures).toEqual([]);
  });

  test("finds a compare-and-set that succeeded over another version", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "x", 1), { cxid: 2 });
    written.ask(setA("x", 7), { zxid: z(1, 2), stat: statOf({ version: 1 }) }, 2);
    expect(written.failures[0]).toContain("succeeded over version 0, and only 7 was to be replaced");
  });

  test("finds error replies that contradict the state of the tree", () => {
    const error = { type: OpCode.error, code: 0 } as const;
    const written = judged().agree(1, z(1, 2), error).agree(1, z(1, 3), error).agree(1, z(1, 4), error);
    written.ask(setA("x", 0), { zxid: z(1, 2), error: ErrorCode.badVersion }, 2);
    written.ask({ kind: "delete", path: "/a", version: -1 }, { zxid: z(1, 3), error: ErrorCode.noNode }, 3);
    written.ask(
      { kind: "create", path: "/b", data: "", ephemeral: false, sequential: false },
      { zxid: z(1, 4), error: ErrorCode.nodeExists },
      4,
    );
    expect(written.failures.map((message) => message.split(": ")[1])).toEqual([
      "answered BADVERSION, and version 0 is right",
      "answered NONODE, and it is there",
      "answered NODEEXISTS, and it is not there",
    ]);
  });

  test("finds a txn that contradicts the txns before it", () => {
    expect(judged().agree(1, z(1, 2), sets("/a", "x", 5)).failures)
      .toEqual(["0x100000002 makes version 5 of /a from version 0"]);
    expect(judged().agree(1, z(1, 2), creates("/a")).failures).toEqual([
      "0x100000002 creates /a, which is there",
    ]);
  });
});

describe("ReadsSeeOwnWrites", () => {
  const judged = () => withA(new Written().judge((history, fail) => new ReadsSeeOwnWrites(history, fail)));
  const missed =
    "getData /a (request 2) of client1 was answered at 0x100000001, and its earlier setData /a (request 1) is 0x100000002";

  test("finds a write without a reply that takes effect after a later read", () => {
    const written = judged();
    written.invoke(setA("x"), 1);
    written.ask(getA, { zxid: z(1, 1) }, 2);
    expect(written.failures).toEqual([]);
    expect(written.agree(1, z(1, 2), sets("/a", "x", 1)).failures).toEqual([missed]);
  });

  test("finds a read that misses such a write after its commit", () => {
    const written = judged();
    written.invoke(setA("x"), 1);
    written.agree(1, z(1, 2), sets("/a", "x", 1)).ask(getA, { zxid: z(1, 1) }, 2);
    expect(written.failures).toEqual([missed]);
  });

  test("lets the next leader carry out such a write after a plain read, but not after a sync", () => {
    const failuresAfter = (request: Request) => {
      const written = judged();
      written.invoke(setA("x"), 1);
      written.ask(request, { zxid: z(1, 1) }, 2);
      return written.lead(1, 2).agree(1, z(2, 1), sets("/a", "x", 1)).failures;
    };
    expect(failuresAfter(getA)).toEqual([]);
    expect(failuresAfter({ kind: "sync", path: "/" })).toHaveLength(1);
  });

  test("finds a read that shows a later write, and accepts one between two writes", () => {
    const answerAt = (zxid: number) => {
      const written = judged();
      const [, read] = [setA("x"), getA, setA("y")].map((request, at) => written.invoke(request, at + 1));
      written.agree(1, z(1, 2), sets("/a", "x", 1)).agree(1, z(1, 3), sets("/a", "y", 2));
      return written.reply(read, { zxid }).failures;
    };
    expect(answerAt(z(1, 2))).toEqual([]);
    expect(answerAt(z(1, 3))).toEqual([expect.stringContaining("its later setData /a (request 3)")]);
  });
});

describe("SessionOrder", () => {
  const judged = () => withA(new Written().judge((history, fail) => new SessionOrder(history, fail)));

  test("finds a request that takes effect after a later one of its session", () => {
    const written = judged();
    written.invoke(setA("y"), 8);
    written.invoke(setA("x"), 9);
    written.agree(1, z(1, 2), sets("/a", "x", 1)).agree(1, z(1, 3), sets("/a", "y", 2));
    expect(written.failures).toEqual([
      "setData /a (request 8) of client1 took effect as 0x100000003, after 0x100000002, a request that its client sent later",
    ]);
  });

  test("finds answers out of order", () => {
    const written = judged().client({
      kind: "broken",
      session,
      reason: "a reply to request 3 where one to 2 was due",
    });
    expect(written.failures).toEqual(["session 0x100 was sent a reply to request 3 where one to 2 was due"]);
  });
});

test("ReadsNeverGoBack finds a reply that is older than an earlier reply, from any server", () => {
  const written = new Written().judge((_history, fail) => new ReadsNeverGoBack(fail));
  written.ask(getA, { zxid: z(1, 5) }).ask(getA, { zxid: z(1, 4) }, 2);
  expect(written.failures).toEqual([
    "getData /a (request 2) of client1 was answered at 0x100000004, after an answer at 0x100000005",
  ]);
});

test("ReadsNeverGoBack finds a reply that is older than what the client saw under its earlier session id", () => {
  const written = new Written().judge((_history, fail) => new ReadsNeverGoBack(fail));
  written.ask(getA, { zxid: z(1, 5) }).client({ kind: "renewed", before: session, session: 0x200n });
  written.reply(written.invoke(getA, 2, 0x200n), { zxid: z(1, 4) });
  expect(written.failures[0]).toContain("was answered at 0x100000004, after an answer at 0x100000005");
});

describe("ReadOnlyServers", () => {
  const judged = () => withA(new Written().judge((history, fail) => new ReadOnlyServers(history, fail)));
  const sync: Request = { kind: "sync", path: "/a" };
  const close: Request = { kind: "closeSession", path: "" };
  const refused = { zxid: z(1, 1), error: ErrorCode.notReadOnly, isReadOnly: true };
  const done = { zxid: z(1, 1), isReadOnly: true };
  const connects = { kind: "connected", client: "client1", session, server: 2, isReadOnly: true } as const;

  test("accept a read-only server that answers reads, refuses writes, and opens and closes its own sessions", () => {
    const written = judged().trace(2, { kind: "readOnly", zxid: z(1, 1) }).client(connects);
    written.ask(getA, done).ask(setA("2"), refused, 2).ask(sync, refused, 3).ask(close, done, 4);
    expect(written.follow(2, 1, 2).log(2, z(2, 1)).failures).toEqual([]);
  });

  test("find a read-only server that answers a write or a sync, and a writable server that refuses a write as read-only", () => {
    const written = judged().ask(setA("2"), done).ask(sync, done, 2);
    written.ask(setA("3"), { ...refused, isReadOnly: false }, 3);
    expect(written.failures).toEqual([
      "server 1, which is read-only, answers setData /a (request 1) of client1 with 0",
      "server 1, which is read-only, answers sync /a (request 2) of client1 with 0",
      "server 1, which is not read-only, answers setData /a (request 3) of client1 with -119",
    ]);
  });

  test("find a read-only server that logs or applies a txn", () => {
    const written = judged().trace(2, { kind: "readOnly", zxid: z(1, 1) }).log(2, z(1, 2)).apply(2, z(1, 2));
    expect(written.failures).toEqual([
      "server 2 is read-only, and does: log 0x100000002",
      "server 2 is read-only, and does: apply 0x100000002",
    ]);
  });

  test("find a read-only server that serves a global session", () => {
    const opens = { type: OpCode.createSession, timeoutMs: 1000 } as const;
    expect(judged().agree(1, z(1, 2), opens).client(connects).failures).toEqual([
      "server 2 is read-only, and serves session 0x100, which all servers know",
    ]);
  });
});

describe("ReadsSeeAgreedState", () => {
  const judged = () => withA(new Written().judge((history, fail) => new ReadsSeeAgreedState(history, fail)));
  const whole = { czxid: z(1, 1), mzxid: z(1, 1), pzxid: z(1, 1) };

  test("accepts a read that shows the state at its zxid, even if later txns exist", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "2", 1));
    written.ask(getA, { zxid: z(1, 1), data: "1", stat: statOf(whole) });
    written.ask(
      getA,
      { zxid: z(1, 2), data: "2", stat: statOf({ ...whole, version: 1, mzxid: z(1, 2) }) },
      2,
    );
    written.ask({ ...getA, path: "/b" }, { zxid: z(1, 2), error: ErrorCode.noNode }, 3);
    expect(written.failures).toEqual([]);
  });

  test("finds a read that shows the data of another zxid", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "2", 1));
    written.ask(getA, { zxid: z(1, 1), data: "2", stat: statOf(whole) });
    expect(written.failures[0]).toContain('"2", not "1"');
  });

  test("finds a read at a zxid that is not committed", () => {
    const written = judged().ask(getA, { zxid: z(1, 2), data: "1", stat: statOf(whole) });
    expect(written.failures[0]).toContain("it is not committed");
  });

  test("lets a read-only server show the uncommitted txns in its log, and no other state", () => {
    const written = judged().propose(1, z(1, 2), sets("/a", "2", 1)).trace(1, {
      kind: "readOnly",
      zxid: z(1, 2),
    });
    const stat = statOf({ ...whole, version: 1, mzxid: z(1, 2) });
    written.ask(getA, { zxid: z(1, 2), data: "2", stat, isReadOnly: true });
    expect(written.failures).toEqual([]);
    written.ask(getA, { zxid: z(1, 2), data: "1", stat, isReadOnly: true }, 2);
    written.ask(getA, { zxid: z(1, 3), data: "2", stat, isReadOnly: true }, 3);
    expect(written.failures.map((message) => message.split(": ")[1]))
      .toEqual(['"1", not "2"', "its server, which is read-only, never stood there"]);
  });

  test("accepts data that a read-only server got with its leader's snapshot", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "2", 1), {}, [2]).lead(1, 2);
    written.trace(3, { kind: "sync", how: "SNAP", zxid: z(2, 0), peer: 1 }).load(3, z(2, 0), "leader");
    written.propose(1, z(2, 1), creates("/b")).log(3, z(2, 1)).trace(3, { kind: "readOnly", zxid: z(2, 1) });
    const stat = statOf({ ...whole, version: 1, mzxid: z(1, 2) });
    written.ask(getA, { zxid: z(2, 1), data: "2", stat, isReadOnly: true, server: 3 });
    expect(written.failures).toEqual([]);
  });

  test("accepts a server's old data if a crash has undone the leader's snapshot", () => {
    const written = judged().propose(3, z(1, 2), sets("/a", "2", 1)).lead(1, 2);
    written.trace(3, { kind: "sync", how: "SNAP", zxid: z(2, 0), peer: 1 }).load(3, z(2, 0), "leader");
    written.load(3, z(1, 2)).trace(3, { kind: "readOnly", zxid: z(1, 2) });
    const stat = statOf({ ...whole, version: 1, mzxid: z(1, 2) });
    written.ask(getA, { zxid: z(1, 2), data: "2", stat, isReadOnly: true, server: 3 });
    expect(written.failures).toEqual([]);
  });

  test("finds a read-only server that shows wrong data at a committed zxid", () => {
    const written = judged().agree(1, z(1, 2), sets("/a", "2", 1));
    written.ask(getA, { zxid: z(1, 1), data: "2", stat: statOf(whole), isReadOnly: true });
    expect(written.failures[0]).toContain('"2", not "1"');
  });

  test("finds a missing znode, and a wrong list of children", () => {
    const written = judged().agree(1, z(1, 2), creates("/a/b"));
    written.ask(getA, { zxid: z(1, 2), error: ErrorCode.noNode });
    const stat = statOf({ ...whole, pzxid: z(1, 2) });
    written.ask(
      { kind: "getChildren", path: "/a", watch: false },
      { zxid: z(1, 2), stat, children: ["c"] },
      2,
    );
    expect(written.failures.map((message) => message.split(": ")[1]))
      .toEqual(["answered NONODE, and it is there", "children c, not b"]);
  });
});

describe("SyncIsFresh", () => {
  const judged = () => new Written().judge((_history, fail) => new SyncIsFresh(fail)).lead(1, 1);
  const sync: Request = { kind: "sync", path: "/a" };

  test("finds a sync that misses an acknowledged write", () => {
    const written = judged().ask(setA("2"), { zxid: z(1, 9) }).ask(sync, { zxid: z(1, 8) }, 2);
    expect(written.failures).toEqual([
      "a sync of client1 was answered at 0x100000008, and 0x100000009 had been acknowledged before",
    ]);
  });

  test("finds a stale sync from a leader that has been replaced", () => {
    const written = judged().ask(setA("2"), { zxid: z(1, 9) });
    written.lead(2, 2).ask(setA("3"), { zxid: z(2, 1) }, 2).ask(sync, { zxid: z(1, 9) }, 3);
    expect(written.failures).toHaveLength(1);
  });

  test("accepts a sync that misses a write which was acknowledged after the sync was sent", () => {
    const written = judged();
    const operation = written.invoke(sync, 2);
    written.ask(setA("2"), { zxid: z(1, 9) }, 3).reply(operation, { zxid: z(1, 8) });
    expect(written.failures).toEqual([]);
  });
});

describe("WatchBeforeData", () => {
  const judged = () => withA(new Written().judge((history, fail) => new WatchBeforeData(history, fail)));
  const told = (type: EventType, zxid: number) =>
    ({ kind: "notified", session, notification: { type, path: "/a", zxid } }) as const;

  test("finds a reply that shows a watched change before its event", () => {
    const written = judged().ask(watchA, { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    written.ask(getA, { zxid: z(1, 2) }, 2);
    expect(written.failures[0]).toContain(
      "client1 watches /a (data) since 0x100000001 and was not told of 0x100000002",
    );
  });

  test("accepts a run in which the event comes first, or the change is not read", () => {
    const written = judged().ask(watchA, { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    written.ask(getA, { zxid: z(1, 1) }, 2).client(told(EventType.nodeDataChanged, z(1, 2))).ask(getA, {
      zxid: z(1, 2),
    }, 3);
    expect(written.failures).toEqual([]);
  });

  test("finds a second event for a one-time watch", () => {
    const written = judged().ask(watchA, { zxid: z(1, 1) });
    written.client(told(EventType.nodeDataChanged, z(1, 2))).client(told(EventType.nodeDataChanged, z(1, 3)));
    expect(written.failures).toEqual([
      "session 0x100 was told of event 3 on /a at 0x100000003, which it does not watch",
    ]);
  });

  test("expects an event for a child watch when the children change, and not when the data does", () => {
    const written = judged().ask({ kind: "getChildren", path: "/a", watch: true }, { zxid: z(1, 1) });
    written.agree(1, z(1, 2), sets("/a", "2", 1)).ask(getA, { zxid: z(1, 2) }, 2);
    expect(written.failures).toEqual([]);
    written.agree(1, z(1, 3), creates("/a/b")).ask(getA, { zxid: z(1, 3) }, 3);
    expect(written.failures[0]).toContain("client1 watches /a (child) since 0x100000001");
  });

  test("finds a missed event after a read-only session has got a new id", () => {
    const written = judged().ask(watchA, { zxid: z(1, 1), isReadOnly: true });
    written.client({ kind: "renewed", before: session, session: 0x200n }).agree(
      1,
      z(1, 2),
      sets("/a", "2", 1),
    );
    written.reply(written.invoke(getA, 2, 0x200n), { zxid: z(1, 2) });
    expect(written.failures[0]).toContain("client1 watches /a (data) since 0x100000001 and was not told");
  });

  test("expects missed events on a read-only server for all txns in its log, committed or not", () => {
    const watches = {
      relativeZxid: z(1, 1),
      data: [],
      exist: ["/a", "/b"],
      child: [],
      persistent: [],
      recursive: [],
    };
    const written = judged();
    for (const path of watches.exist) {
      written.ask({ kind: "exists", path, watch: true }, { zxid: z(1, 1), error: ErrorCode.noNode });
    }
    written.propose(1, z(1, 2), { type: OpCode.delete, path: "/a" }).propose(1, z(1, 3), creates("/b"));
    written.trace(1, { kind: "readOnly", zxid: z(1, 3) });
    written.ask({ kind: "setWatches", path: "", watches }, { zxid: z(1, 3), isReadOnly: true }, -8);
    expect(written.failures).toEqual([
      "client1 set its watch on /b (exist) again at 0x100000003 and was not told what it had missed since 0x100000001",
    ]);
  });

  test("finds a missed change without an event when the watch moves to another server", () => {
    const watches = {
      relativeZxid: z(1, 1),
      data: ["/a"],
      exist: [],
      child: [],
      persistent: [],
      recursive: [],
    };
    const written = judged().ask(watchA, { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    written.ask({ kind: "setWatches", path: "", watches }, { zxid: z(1, 2) }, -8);
    expect(written.failures[0]).toContain("was not told what it had missed since 0x100000001");
  });
});

describe("PersistentWatches", () => {
  const judged = () => withA(new Written().judge((history, fail) => new PersistentWatches(history, fail)));
  const forGood = (path: string, isRecursive = false): Request => ({ kind: "addWatch", path, isRecursive });
  const told = (type: EventType, path: string, zxid: number) =>
    ({ kind: "notified", session, notification: { type, path, zxid } }) as const;

  test("accept a run in which each event precedes the changed data", () => {
    const written = judged().ask(forGood("/a"), { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    written.client(told(EventType.nodeDataChanged, "/a", z(1, 2))).agree(1, z(1, 3), creates("/a/b"));
    written.client(told(EventType.nodeChildrenChanged, "/a", z(1, 3))).agree(
      1,
      z(1, 4),
      sets("/a/b", "x", 1),
    );
    expect(written.ask(getA, { zxid: z(1, 4) }, 2).failures).toEqual([]);
  });

  test("find a missing event for a second change, and for a change below a recursive watch", () => {
    const written = judged().ask(forGood("/a"), { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    written.client(told(EventType.nodeDataChanged, "/a", z(1, 2))).agree(1, z(1, 3), sets("/a", "3", 2));
    expect(written.ask(getA, { zxid: z(1, 2) }, 2).failures).toEqual([]);
    expect(written.ask(getA, { zxid: z(1, 3) }, 3).failures[0]).toContain(
      "was not told of event 3 on /a at 0x100000003 before the answer to getData /a (request 3)",
    );
    const recursive = judged().ask(forGood("/a", true), { zxid: z(1, 1) }).agree(1, z(1, 2), creates("/a/b"));
    expect(recursive.ask(getA, { zxid: z(1, 2) }, 2).failures[0]).toContain("event 1 on /a/b at 0x100000002");
  });

  test("find an event that is sent twice, and an event without a change", () => {
    const written = judged().ask(forGood("/a"), { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    const event = told(EventType.nodeDataChanged, "/a", z(1, 2));
    expect(written.client(event).failures).toEqual([]);
    expect(written.client(event).failures[0]).toContain("was told for the 2. time of event 3 on /a");
    const other = judged().ask(forGood("/a"), { zxid: z(1, 1) });
    expect(other.client(told(EventType.nodeDeleted, "/a", z(1, 1))).failures[0]).toContain(
      "1. time of event 2",
    );
  });

  test("accept an event that a lagging server repeats after a reconnect", () => {
    const written = judged().ask(forGood("/a"), { zxid: z(1, 1) }).agree(1, z(1, 2), sets("/a", "2", 1));
    const event = told(EventType.nodeDataChanged, "/a", z(1, 2));
    written.client(event).client({
      kind: "disconnected",
      client: "client1",
      session,
      server: 1,
      isReadOnly: false,
    });
    expect(written.client(event).failures).toEqual([]);
  });

  test("still expect events after a read-only session has got a new id", () => {
    const written = judged().ask(forGood("/a"), { zxid: z(1, 1), isReadOnly: true });
    written.client({ kind: "renewed", before: session, session: 0x200n }).agree(
      1,
      z(1, 2),
      sets("/a", "2", 1),
    );
    written.reply(written.invoke(getA, 2, 0x200n), { zxid: z(1, 2) });
    expect(written.failures[0]).toContain("client1 watches /a for good since 0x100000001 and was not told");
  });

  test("expect no event for a change made while no server had the watch", () => {
    const watches = {
      relativeZxid: z(1, 1),
      data: [],
      exist: [],
      child: [],
      persistent: ["/a"],
      recursive: [],
    };
    const written = judged().ask(forGood("/a"), { zxid: z(1, 1) });
    written.client({ kind: "disconnected", client: "client1", session, server: 1, isReadOnly: false });
    written.agree(1, z(1, 2), sets("/a", "2", 1)).ask(
      { kind: "setWatches", path: "", watches },
      { zxid: z(1, 2) },
      -8,
    );
    expect(written.ask(getA, { zxid: z(1, 2) }, 2).failures).toEqual([]);
    written.agree(1, z(1, 3), sets("/a", "3", 2));
    expect(written.ask(getA, { zxid: z(1, 3) }, 3).failures[0]).toContain("since 0x100000002");
  });
});

describe("EphemeralsOnce", () => {
  const judged = () => new Written().judge((history, fail) => new EphemeralsOnce(history, fail)).lead(1, 1);
  const opens = { type: OpCode.createSession, timeoutMs: 1000 } as const;
  const closes = (...paths: string[]) => ({ type: OpCode.closeSession, paths }) as const;

  test("accepts ephemerals that are deleted with their session, or earlier", () => {
    const written = judged().agree(1, z(1, 1), opens).agree(1, z(1, 2), creates("/e", "", true));
    written.agree(1, z(1, 3), creates("/f", "", true)).agree(1, z(1, 4), { type: OpCode.delete, path: "/f" });
    expect(written.agree(1, z(1, 5), closes("/e")).failures).toEqual([]);
  });

  test("finds an ephemeral that outlives its session", () => {
    const written = judged().agree(1, z(1, 1), opens).agree(1, z(1, 2), creates("/e", "", true));
    expect(written.agree(1, z(1, 3), closes()).failures)
      .toEqual(["session 0x100 ends in 0x100000003 with [], and owns [/e]"]);
  });

  test("finds writes, ephemerals and ends of a session that is not open", () => {
    const written = judged().agree(1, z(1, 1), opens).agree(1, z(1, 2), closes());
    written.agree(1, z(1, 3), creates("/e", "", true)).agree(1, z(1, 4), closes("/e")).agree(
      1,
      z(1, 5),
      opens,
    );
    expect(written.failures).toEqual([
      "session 0x100, which is not open, writes 0x100000003",
      "session 0x100, which is not open, ends in 0x100000004",
      "session 0x100 begins a second time in 0x100000005",
    ]);
  });
});

test("EphemeralsOnce lets a local session write, but not create ephemerals", () => {
  const opens = { type: OpCode.createSession, timeoutMs: 1000 } as const;
  const judged = () =>
    new Written().judge((history, fail) => new EphemeralsOnce(history, fail, { localSessions: true })).lead(
      1,
      1,
    );
  const written = judged().agree(1, z(1, 1), creates("/a")).agree(1, z(1, 2), opens);
  expect(written.agree(1, z(1, 3), creates("/e", "", true)).failures).toEqual([]);
  expect(judged().agree(1, z(1, 1), creates("/e", "", true)).failures).toEqual([
    "session 0x100, which is not open, writes 0x100000001",
  ]);
});

describe("SessionsEndByLeader", () => {
  const judged = () => new Written().judge((history, fail) => new SessionsEndByLeader(history, fail));
  const closes = { type: OpCode.closeSession, paths: [] } as const;

  const opens = { type: OpCode.createSession, timeoutMs: 1000 } as const;

  test("finds a client that was told of an expiry which no leader proposed", () => {
    const written = judged().lead(1, 1).agree(1, z(1, 1), opens).client({
      kind: "ended",
      session,
      how: "told expired",
    });
    expect(written.failures).toEqual([
      "session 0x100 was said to have expired, and no leader has proposed that",
    ]);
    const proposed = judged().lead(1, 1).agree(1, z(1, 1), opens).propose(1, z(1, 2), closes);
    expect(proposed.client({ kind: "ended", session, how: "told expired" }).failures).toEqual([]);
  });

  test("ignores a session that never became global", () => {
    const written = judged().lead(1, 1).client({ kind: "ended", session, how: "told expired" });
    expect(written.failures).toEqual([]);
  });

  test("ignores a session that became global after its client disconnected, until the client reconnects", () => {
    const link = { client: "client1", session, server: 1, isReadOnly: false };
    const expired = { kind: "ended", session, how: "told expired" } as const;
    const left = () => judged().lead(1, 1).client({ kind: "disconnected", ...link }).agree(1, z(1, 1), opens);
    expect(left().client(expired).failures).toEqual([]);
    expect(left().client({ kind: "connected", ...link }).client(expired).failures).toHaveLength(1);
  });

  test("finds a server that ends a session without leading", () => {
    const written = judged().lead(1, 1).trace(1, { kind: "state", state: "LOOKING" }).propose(
      1,
      z(1, 1),
      closes,
    );
    expect(written.failures).toEqual(["server 1, which does not lead, ends a session in 0x100000001"]);
  });
});

describe("CalmStays", () => {
  const closes = { type: OpCode.closeSession, paths: [] } as const;
  const connected = { kind: "connected", session, client: "client1", server: 2, isReadOnly: false } as const;
  const judged = () =>
    new Written().judge((_history, fail) => new CalmStays(fail)).lead(1, 1).client(connected);

  test("finds a server that looks for a leader again", () => {
    expect(judged().trace(2, { kind: "state", state: "LOOKING" }).failures).toEqual([
      "server 2 looks for a leader again, and nothing has failed",
    ]);
    const before = new Written().judge((_history, fail) => new CalmStays(fail));
    expect(before.trace(2, { kind: "state", state: "LOOKING" }).failures).toEqual([]);
  });

  test("counts an observer that has joined as a follower only once it is up to date as an observer", () => {
    const upToDate = { kind: "upToDate", epoch: 1, peer: 1 } as const;
    const returned = () =>
      judged().trace(4, { kind: "state", state: "FOLLOWING" }).trace(4, upToDate)
        .trace(4, { kind: "state", state: "OBSERVING" });
    expect(returned().trace(4, { kind: "state", state: "LOOKING" }).failures).toEqual([]);
    expect(returned().trace(4, upToDate).trace(4, { kind: "state", state: "LOOKING" }).failures).toHaveLength(
      1,
    );
  });

  test("finds the expiry of a session only if its client is connected", () => {
    expect(judged().propose(1, z(1, 1), closes).failures).toEqual([
      "session 0x100 is ended by 0x100000001, and its client is connected",
    ]);
    const gone = judged().client({ ...connected, kind: "disconnected" });
    expect(gone.propose(1, z(1, 1), closes).failures).toEqual([]);
    const asked = judged();
    asked.invoke({ kind: "closeSession", path: "" }, 1);
    expect(asked.propose(1, z(1, 1), closes).failures).toEqual([]);
  });
});
