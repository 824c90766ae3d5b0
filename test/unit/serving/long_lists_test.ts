import { expect, test } from "bun:test";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sessionPassword } from "../../../src/protocol/session_id.ts";
import { decodeStat } from "../../../src/protocol/stat.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { type BenchClient, createBody, HubBench, readBody } from "../../kit/serving/hub_bench.ts";

/** Creates `count` children of /a. @returns Their names. */
function fill(
  bench: HubBench,
  client: BenchClient,
  count: number,
  name: (index: number) => string,
): string[] {
  const names = Array.from({ length: count }, (_, index) => name(index));
  client.request(1, OpCode.create, createBody("/a"));
  for (const name of names) client.request(2, OpCode.create, createBody(`/a/${name}`));
  bench.settle();
  client.take();
  return names.sort();
}

function listPart(bench: HubBench, client: BenchClient, part: number, parts: number, watch = false) {
  client.request(3, OpCode.getChildrenPart, (body) => {
    readBody("/a", watch)(body);
    body.int(part);
    body.int(parts);
  });
  bench.settle();
  return client.take()[0];
}

test("each child is in one part of the list, and the watch fires for a change between two parts", () => {
  const bench = new HubBench();
  const client = bench.session();
  const created = fill(bench, client, 300, (index) => `child-${index}`);
  const names: (string | null)[] = [];
  for (let part = 0; part < 7; part++) {
    const { body } = listPart(bench, client, part, 7, part === 0);
    const some = body.vector((reader) => reader.string())!;
    expect(some.length).toBeGreaterThan(20);
    expect(decodeStat(body).numChildren).toBe(300);
    names.push(...some);
  }
  expect(names.sort()).toEqual(created);
  client.request(4, OpCode.delete, (body) => {
    body.string("/a/child-7");
    body.int(-1);
  });
  bench.settle();
  expect(client.take()[0].body.int()).toBe(EventType.nodeChildrenChanged);
});

test("a part that does not exist is refused", () => {
  const bench = new HubBench();
  const client = bench.session();
  fill(bench, client, 1, String);
  for (const [part, parts] of [[-1, 2], [2, 2], [0, 0]]) {
    expect(listPart(bench, client, part, parts).error).toBe(ErrorCode.marshallingError);
  }
});

slowTest("a client that disconnects at a large reply gets an error for the next one", () => {
  const bench = new HubBench();
  fill(bench, bench.session(), 1100, (index) => "x".repeat(1000) + index);
  const [sessionId] = [...bench.tree.sessions.keys()];
  const list = () => {
    const client = bench.open();
    client.connect({ sessionId, password: sessionPassword(sessionId) });
    client.request(5, OpCode.getChildren, readBody("/a"));
    bench.settle();
    const { error } = client.take().at(-1)!;
    return { client, error };
  };
  const first = list();
  expect(first.error).toBe(0);
  first.client.events.onClose(null);
  expect(list().error).toBe(ErrorCode.marshallingError);
  // The error is not sent for ever: the client may have another limit now.
  const third = list();
  expect(third.error).toBe(0);
  // A client that goes on for a second has accepted the reply.
  bench.clock.nowMs += 1001;
  third.client.events.onClose(null);
  expect(list().error).toBe(0);
});
