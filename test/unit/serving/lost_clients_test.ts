/** The log line for a client that is lost without a closeSession. */
import { expect, spyOn, test } from "bun:test";
import { silentLogger } from "../../../src/base/log.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { HubBench } from "../../kit/serving/hub_bench.ts";
import { authBody, createBody } from "../../kit/serving/request_bodies.ts";

const message = "Connection ended without closeSession";

function collectLines(run: () => void): unknown[] {
  using log = spyOn(silentLogger, "info");
  run();
  return log.mock.calls.filter(([text]) => text === message).map(([, fields]) => fields);
}

function takeLock(bench: HubBench) {
  const client = bench.session();
  client.request(Xid.auth, OpCode.auth, authBody("digest", "bob:secret"));
  client.request(1, OpCode.create, createBody("/lock", CreateFlag.ephemeral));
  bench.settle();
  const session = sessionIdToHex([...bench.tree.ephemerals.sessions()][0]);
  return { client, line: { session, address: "127.0.0.1", port: 40000, login: "bob" } };
}

test("a client that disconnects is logged with its session, address and login", () => {
  const { client, line } = takeLock(new HubBench());
  expect(collectLines(() => client.end())).toEqual([line]);
});

test("a silent client is logged when its session expires, also beside a crowd", () => {
  const bench = new HubBench();
  const { line } = takeLock(bench);
  bench.clock.nowMs += 20_000;
  for (let count = 0; count < 100; count++) bench.session().end();
  expect(collectLines(() => {
    bench.hub.tick();
    bench.settle();
  })).toEqual([line]);
});

test("a closeSession, a connection without a session, and the server's stop log nothing", () => {
  const bench = new HubBench();
  const [patient, hasty] = [bench.session(), bench.session(), bench.session()];
  expect(collectLines(() => {
    for (const client of [patient, hasty]) client.request(1, OpCode.closeSession);
    hasty.end();
    bench.open().end();
    bench.settle();
    bench.hub.stop();
  })).toEqual([]);
});

test("a crowd gets ten lines and then one a second, and does not hide the holder of a lock", () => {
  const bench = new HubBench();
  const { client, line } = takeLock(bench);
  expect(collectLines(() => {
    for (let count = 0; count < 100; count++) bench.session().end();
  })).toHaveLength(10);
  expect(collectLines(() => client.end())).toEqual([line]);
  bench.clock.nowMs += 1000;
  expect(collectLines(() => {
    for (let count = 0; count < 100; count++) bench.session().end();
  })).toMatchObject([{ omitted: 90 }]);
});
