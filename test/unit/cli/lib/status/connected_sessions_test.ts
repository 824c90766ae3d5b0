import { expect, test } from "bun:test";
import { askForList, locateSessions } from "../../../../../cli/lib/status/connected_sessions.ts";
import { notServing } from "../../../../../src/admin/refusal_text.ts";

const reply = (port: number, text: string) =>
  askForList({ host: "zk", port }, () => Promise.resolve({ kind: "text", text }), "cons");

test("the replies to cons tell the client of each session, in Apache's form and in Keeper's", async () => {
  const text = ` /127.0.0.1:5000[1](queued=0,recved=1,sent=1,sid=0x10000a,lop=PING,est=1797645714400,to=30000)
 /[0:0:0:0:0:0:0:1]:5001[1](queued=0,recved=1,sent=1,sid=0x10000ab,lop=GETD)
 app/10.0.0.7:5002[1](queued=0,recved=1,sent=1,sid=0xff0000ab,lop=GETD)
 10.0.0.8:5003(recved=1,sent=1,sid=0x0000000000000010,lop=Get,est=5,to=6)
 /127.0.0.1:5004[0](queued=0,recved=1,sent=0)
`;
  const unknown = { server: "zk:1", connectedAtMs: null, timeoutMs: null };
  expect(Object.fromEntries(locateSessions([await reply(1, text)]))).toEqual({
    "0x10000a": { client: "127.0.0.1:5000", server: "zk:1", connectedAtMs: 1797645714400, timeoutMs: 30_000 },
    "0x10000ab": { ...unknown, client: "[0:0:0:0:0:0:0:1]:5001" },
    "0xff0000ab": { ...unknown, client: "10.0.0.7:5002" },
    "0x10": { client: "10.0.0.8:5003", server: "zk:1", connectedAtMs: 5, timeoutMs: 6 },
  });
});

test("a session that has moved is at its newer connection", async () => {
  const replies = await Promise.all([1, 2].map((at) => reply(at, ` /h:1[1](sid=0x1,est=${at})\n`)));
  for (const order of [replies, replies.toReversed()]) {
    expect(locateSessions(order).get("0x1")?.server).toBe("zk:2");
  }
});

test.each(["", " /h:1[1](sid=0x1,est=1)\n /h:2[1](sid=0x2", notServing])("%p is no list", async (text) => {
  expect((await reply(1, text)).kind).toBe("missing");
});
