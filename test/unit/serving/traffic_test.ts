/** What a server counts for `traf`. */
import { expect, test } from "bun:test";
import type { TrafficStatus } from "../../../src/admin/status_view.ts";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { Perms } from "../../../src/protocol/acl.ts";
import { OpCode, Xid } from "../../../src/protocol/op_code.ts";
import { sessionIdToHex } from "../../../src/protocol/session_id.ts";
import { makeEmptyRow, maskNumbers, mergeRows } from "../../../src/serving/traffic_rows.ts";
import { type BenchClient, HubBench } from "../../kit/serving/hub_bench.ts";
import {
  authBody,
  createBody,
  multiBody,
  pathAndVersion,
  readBody,
  setDataBody,
} from "../../kit/serving/request_bodies.ts";

const ask = (bench: HubBench): TrafficStatus => JSON.parse(bench.ask("traf"))[0];

/** @returns Each row as `client|operation|path|requests|errors`. */
function listRows(bench: HubBench): string[] {
  bench.settle();
  return ask(bench).rows.map((row) =>
    [row.client, row.operation, row.path, row.requests, row.errors].join("|")
  )
    .sort();
}

function startCounting(settings: string[] = []) {
  const bench = new HubBench(settings);
  const client = bench.session();
  ask(bench);
  return { bench, client };
}

function logIn(client: BenchClient, credential: string): BenchClient {
  client.request(Xid.auth, OpCode.auth, authBody("digest", credential));
  return client;
}

/** Sends `exists` for each path, as fast as the server takes them. */
function sendExists(bench: HubBench, client: BenchClient, count: number, pathOf: (index: number) => string) {
  for (let index = 0; index < count; index++) {
    client.request(1, OpCode.exists, readBody(pathOf(index)));
    if (index % 100 !== 0) continue;
    bench.settle();
    client.takeBytes();
  }
}

const random = seededRandom(1);
const makeName = () => String.fromCharCode(...Array.from({ length: 9 }, () => 103 + randomBelow(random, 20)));

test("a server counts from the first traf until 30 s after the last", () => {
  const bench = new HubBench();
  const client = bench.session();
  client.request(1, OpCode.exists, readBody("/before"));
  expect(bench.hub.traffic.counts).toBeNull();
  const first = ask(bench);
  expect(first).toMatchObject({ countedMs: 0, rows: [] });
  for (const countedMs of [29_000, 58_000]) {
    bench.clock.nowMs += 29_000;
    bench.clock.fireDue();
    expect(ask(bench)).toMatchObject({ id: first.id, countedMs });
  }
  bench.clock.nowMs += 30_000;
  bench.clock.fireDue();
  expect(bench.hub.traffic.counts).toBeNull();
});

test("a row has the bytes of requests and replies, and grows from one traf to the next", () => {
  const { bench, client } = startCounting();
  client.request(1, OpCode.create, createBody("/a", 0, undefined, "x".repeat(1000)));
  // It waits behind the write.
  client.request(2, OpCode.getData, readBody("/a"));
  client.request(Xid.ping, OpCode.ping);
  bench.settle();
  const common = {
    client: "127.0.0.1",
    path: "/a",
    errors: 0,
    session: expect.stringMatching(/^0x/),
    sessionShare: 1,
  };
  const create = { ...common, id: 2, operation: "create", requests: 1, bytes: 1053 + 26 };
  const get = { ...common, id: 1, operation: "getData", requests: 1, bytes: 19 + 1092 };
  expect(ask(bench).rows).toEqual([get, create]);
  client.request(3, OpCode.getData, readBody("/a"));
  expect(ask(bench).rows).toEqual([create, { ...get, requests: 2, bytes: 2 * get.bytes }]);
});

test("new sessions have a row", () => {
  const { bench } = startCounting();
  for (let count = 0; count < 12; count++) bench.session();
  expect(listRows(bench)).toEqual(["127.0.0.1|createSession||12|0"]);
});

test("a row names the session with the most bytes since the last traf, also among many at one address", () => {
  const bench = new HubBench(["maxClientCnxns=0"]);
  const clients = Array.from({ length: 100 }, () => bench.session());
  const ids = [...bench.hub.connections.all()].map(({ sessionId }) => sessionIdToHex(sessionId));
  ask(bench);
  for (const rogue of [70, 5]) {
    for (let round = 0; round < 3; round++) {
      for (const [at, client] of clients.entries()) {
        client.request(1, OpCode.setData, setDataBody("/", "x".repeat(at === rogue ? 2000 : 10)));
      }
      bench.settle();
    }
    expect(ask(bench).rows).toMatchObject([{ operation: "setData", session: ids[rogue] }]);
  }
});

test("failed and refused requests are errors", () => {
  const { bench, client } = startCounting();
  const readOnly = [{ perms: Perms.read, scheme: "world", id: "anyone" }];
  client.request(1, OpCode.create2, createBody("/locked", 0, readOnly));
  client.request(2, OpCode.setData, setDataBody("/locked", "x"));
  client.request(
    3,
    OpCode.multi,
    multiBody([OpCode.check, pathAndVersion("/")], [OpCode.delete, pathAndVersion("/none")]),
  );
  client.request(4, OpCode.multi, multiBody([OpCode.create, createBody("/fine")]));
  client.request(5, OpCode.getChildren2, readBody("/none"));
  client.request(6, OpCode.delete, (body) => body.int(1000));
  bench.settle();
  client.request(7, OpCode.create, createBody("/full"));
  bench.endTurn();
  bench.refuse();
  expect(listRows(bench)).toEqual([
    "127.0.0.1|create|/full|1|1",
    "127.0.0.1|create|/locked|1|0",
    "127.0.0.1|delete||1|1",
    "127.0.0.1|getChildren|/none|1|1",
    "127.0.0.1|multi|/fine|1|0",
    "127.0.0.1|multi|/none|1|1",
    "127.0.0.1|setData|/locked|1|1",
  ]);
});

test("a request without the required login is an error", () => {
  const { bench, client } = startCounting(["enforce.auth.enabled=true", "enforce.auth.schemes=digest"]);
  client.request(1, OpCode.setData, setDataBody("/a", "x"));
  expect(listRows(bench)).toEqual(["127.0.0.1|setData|/a|1|1"]);
});

test("a long read of ClickHouse is counted", () => {
  const { bench, client } = startCounting();
  client.request(1, OpCode.getData, readBody("/keeper/api_version"));
  const part: Parameters<typeof multiBody>[0] = [OpCode.getData, readBody("/zookeeper")];
  client.request(2, OpCode.multiRead, multiBody(...Array.from({ length: 100 }, () => part)));
  expect(listRows(bench)).toContain("127.0.0.1|multiRead|/zookeeper|1|0");
});

test("a client is its address and its users, without passwords, hashes or control characters", () => {
  const { bench, client } = startCounting();
  logIn(logIn(client, "bob:secret"), "e\x1b[2J\nve:secret").request(1, OpCode.exists, readBody("/a\nb\x9b"));
  logIn(bench.session(), "secret").request(1, OpCode.closeSession);
  logIn(bench.session(), `${"u".repeat(5000)}:secret`).request(
    1,
    OpCode.exists,
    readBody(`/${"p".repeat(5000)}`),
  );
  expect(listRows(bench)).toEqual([
    "127.0.0.1 ***|closeSession||1|0",
    "127.0.0.1 bob,e\ufffd[2J\ufffdve|exists|/a\ufffdb\ufffd|1|1",
    `127.0.0.1 ${"u".repeat(100)}…|exists|/${"p".repeat(199)}…|1|1`,
    "127.0.0.1|createSession||2|0",
  ]);
});

test.each([
  ["/prod/config/svc12", "/prod/config/svc#"],
  ["/cache0000000001/v2", "/cache#/v#"],
  ["/l/_c_0f8fad5b-d9cb-469f-a165-70867728950e-lock-0000000007", "/l/_c_#-lock-#"],
  ["/l/0f8fad5bd9cb469fa16570867728950e__lock__0000000007", "/l/#__lock__#"],
  ["/s/0x1a297a319ce0000", "/s/#"],
  ["/t/V1StGXR8Z5jdHi6BmyT", "/t/#"],
  ["/hosts/10.0.0.7:9092", "/hosts/#.#.#.#:#"],
  ["/facade/decade/kill-switch", "/facade/decade/kill-switch"],
])("%s is shown as %s", (path, shown) => expect(maskNumbers(path)).toBe(shown));

test.each([
  ["a few", 100, () => `/jobs/${makeName()}`],
  ["many", 200_000, () => `/jobs/${makeName()}`],
  ["nested", 20_000, () => `/jobs/${makeName()}/${makeName()}/state`],
])("%s random names show as their parent, and hide no other client", (_, count, makePath) => {
  const { bench, client } = startCounting();
  const [before, after] = [bench.session(), logIn(bench.session(), "bob:secret")];
  before.request(1, OpCode.exists, readBody("/flags/kill-switch"));
  sendExists(bench, client, count, makePath);
  after.request(1, OpCode.exists, readBody("/jobs/mine"));
  expect(listRows(bench)).toEqual(expect.arrayContaining([
    "127.0.0.1|exists|/flags/kill-switch|1|1",
    "127.0.0.1 bob|exists|/jobs/mine|1|1",
  ]));
  const { rows } = ask(bench);
  expect(rows.find(({ path }) => path === "/jobs/*")!.requests / count).toBeWithin(0.85, 1.15);
  expect(rows.length).toBeLessThan(40);
});

test("a znode that stands out among many siblings keeps its row", () => {
  const { bench, client } = startCounting();
  sendExists(bench, client, 500, (index) => index % 10 === 0 ? "/jobs/hot" : `/jobs/${makeName()}`);
  expect(listRows(bench)).toEqual(["127.0.0.1|exists|/jobs/*|450|450", "127.0.0.1|exists|/jobs/hot|50|50"]);
});

test("a busy server estimates its busy clients, and counts quiet clients and large replies exactly", () => {
  const { bench, client } = startCounting();
  const quiet = bench.session();
  client.request(1, OpCode.create, createBody("/large", 0, undefined, "x".repeat(40_000)));
  for (let round = 0; round < 10; round++) {
    sendExists(bench, client, 10_000, (index) => index % 2 === 0 ? "/even" : "/odd");
    client.request(1, OpCode.getData, readBody("/large"));
    quiet.request(1, OpCode.exists, readBody("/quiet"));
    bench.clock.nowMs += 50;
  }
  expect(listRows(bench)).toEqual(
    expect.arrayContaining(["127.0.0.1|getData|/large|10|0", "127.0.0.1|exists|/quiet|10|10"]),
  );
  for (const path of ["/even", "/odd"]) {
    expect(ask(bench).rows.find((row) => row.path === path)!.requests).toBeWithin(45_000, 55_000);
  }
});

test("the totals are bounded, and drop the rows that changed longest ago", () => {
  const { bench, client } = startCounting();
  for (let round = 0; round < 7; round++) {
    const names = Array.from({ length: 30 }, makeName);
    bench.clock.nowMs += 1000;
    sendExists(bench, client, 900, (index) => `/${names[index % 30]}/${names[Math.floor(index / 30)]}`);
    client.request(1, OpCode.exists, readBody("/steady"));
    ask(bench);
  }
  expect(ask(bench).rows).toHaveLength(4000);
  expect(listRows(bench)).toContain("127.0.0.1|exists|/steady|7|7");
});

test("a crowd of quiet clients does not hide the path of a busy one", () => {
  const keys = Array.from({ length: 4000 }, (_, index) => `host${index >> 1}\n\ngetData\n\n${index % 2}`);
  const busy = ["a", "b", "c"].map((name) => `busy\n\nexists\n\nflags\n${name}`);
  const rows = [...keys, ...busy].map((key) => ({
    ...makeEmptyRow(key),
    requests: busy.includes(key) ? 20 : 1,
  }));
  expect([...mergeRows(new Map(rows.map((row) => [row.key, row])), 2000).keys()]).toEqual(
    expect.arrayContaining(busy),
  );
});

test("merging keeps the sums and the limit, for trees of any shape", () => {
  for (let round = 0; round < 300; round++) {
    const width = 1 + randomBelow(random, 50);
    const makePart = () => ["*", ""][randomBelow(random, 40)] ?? String(randomBelow(random, width));
    const rows = new Map(Array.from({ length: 1 + randomBelow(random, 300) }, () => {
      const key = Array.from({ length: 1 + randomBelow(random, 7) }, makePart).join("\n");
      return [key, { ...makeEmptyRow(key), requests: 1 + randomBelow(random, 10) ** 4, bytes: 1 }];
    }));
    const rowsMax = 1 + randomBelow(random, 100);
    const merged = mergeRows(rows, rowsMax);
    const sum = (table: typeof merged) => Math.sumPrecise(table.values().map(({ requests }) => requests));
    expect(merged.size).toBeLessThanOrEqual(rowsMax);
    expect(sum(merged)).toBe(sum(rows));
  }
});
