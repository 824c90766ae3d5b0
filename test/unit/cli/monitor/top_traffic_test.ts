/** The table of requests in `zoon top`. */
import { expect, test } from "bun:test";
import { chooseStyler } from "../../../../cli/lib/kit/text/style.ts";
import { readReplies } from "../../../../cli/lib/status/server_evidence.ts";
import { computeEnsembleLoad } from "../../../../cli/monitor/top/load.ts";
import { formatLoadScreen } from "../../../../cli/monitor/top/load_text.ts";
import {
  askForTraffic,
  computeRequestLoads,
  explainMissingTraffic,
} from "../../../../cli/monitor/top/traffic.ts";

const row = (id: number, path: string, requests: number, bytes = 0, errors = 0) => (
  {
    id,
    client: "10.0.0.1",
    operation: "getData",
    path,
    requests,
    bytes,
    errors,
    session: "0x1a297a319ce0000",
    sessionShare: 1,
  }
);
const server = (
  id: number,
  countedMs: number,
  ...rows: ReturnType<typeof row>[]
) => [{ id, countedMs, rows }];

test("rates are summed over the servers, and ordered by their larger share", () => {
  const loads = computeRequestLoads(
    [server(1, 1000, row(1, "/often", 100, 100), row(2, "/idle", 5, 5)), server(2, 0)],
    [
      server(1, 3000, row(1, "/often", 160, 700), row(2, "/idle", 5, 5), row(3, "/missing", 20, 200, 20)),
      server(2, 4000, row(1, "/often", 40, 400), row(2, "/large", 4, 400_000)),
    ],
  );
  expect(loads.map((load) => Object.values(load))).toEqual([
    ["10.0.0.1", "getData", "/large", 1, 100_000, 0, "0x1a297a319ce0000"],
    ["10.0.0.1", "getData", "/often", 40, 400, 0, "0x1a297a319ce0000"],
    ["10.0.0.1", "getData", "/missing", 10, 100, 10, "0x1a297a319ce0000"],
  ]);
});

test("the busiest session of a row may be at a server that has less of the row's load", () => {
  const crowd = { ...row(1, "/a", 1, 9000), session: "0x1", sessionShare: 0.1 };
  const rogue = { ...row(1, "/a", 1, 2000), session: "0x2", sessionShare: 1 };
  const loads = computeRequestLoads(
    [server(1, 0), server(2, 0)],
    [server(1, 1000, crowd), server(2, 1000, rogue)],
  );
  expect(loads).toMatchObject([{ bytesPerSecond: 11_000, session: "0x2" }]);
});

test("a restart, a missed measurement and a server with two names give no false rate", () => {
  const now = server(2, 2000, row(1, "/a", 500, 500));
  expect(computeRequestLoads([server(1, 1000, row(1, "/a", 100, 100))], [now])).toEqual([]);
  expect(computeRequestLoads(["unanswered"], [now])).toEqual([]);
  expect(computeRequestLoads([server(2, 0), server(2, 0)], [now, now])).toMatchObject([{
    requestsPerSecond: 250,
  }]);
});

test("one line names the servers that refuse traf", () => {
  const servers = ["zk1:2181", "zk2:2181"].map((name) => readReplies(name, {}));
  expect(explainMissingTraffic({ atMs: 0, servers, traffic: ["refused", "refused"] })).toEqual([
    "To see paths, add traf to 4lw.commands.whitelist of each server.",
  ]);
  expect(explainMissingTraffic({ atMs: 0, servers, traffic: ["unanswered", "refused"] })).toEqual([
    "To see paths, add traf to 4lw.commands.whitelist of zk2:2181.",
    "Paths are missing: zk1:2181 did not answer traf.",
  ]);
});

test("a server that does not know traf is not asked", async () => {
  const words: string[] = [];
  using listener = Bun.listen({
    hostname: "127.0.0.1",
    port: 0,
    socket: {
      data(socket, word) {
        words.push(word.toString().trim());
        socket.end("[]");
      },
    },
  });
  const servers = ["3.9.7", "3.9.7-zoon-0.13.0"].map((version, at) =>
    readReplies(`zk${at}:2181`, {
      srvr: `Zookeeper version: ${version}, built on 2027-01-05 10:00 UTC\nZxid: 0x1\nMode: follower\n`,
    })
  );
  const address = { host: "127.0.0.1", port: listener.port };
  const traffic = await Promise.all(servers.map((each) => askForTraffic(address, each, 60_000)));
  expect(words).toEqual(["traf"]);
  expect(explainMissingTraffic({ atMs: 0, servers, traffic })).toEqual([]);
});

test("long and hostile texts leave the numbers on the screen, and the table fits its rows", () => {
  const rows = [
    { ...row(1, `/${"long/".repeat(30)}end`, 9000, 20_000_000, 1), client: `10.0.0.1 CN=${"x".repeat(90)}` },
    { ...row(2, "/a\x1b[2J\u202e", 900, 900, 900), client: "10.0.0.2 \x07" },
    ...Array.from({ length: 50 }, (_, index) => row(3 + index, `/p${index}`, 1, 1)),
  ];
  const load = computeEnsembleLoad(
    { atMs: 0, servers: [], traffic: [server(1, 0)] },
    { atMs: 1000, servers: [], traffic: [server(1, 10_000, ...rows)] },
  );
  const format = (rows: number, width = 80) =>
    formatLoadScreen(load, { width, rows, paint: chooseStyler(false) });
  expect(format(24).slice(4, 8)).toEqual([
    "client                 request  path                   req/s   bytes/s  errors/s",
    "10.0.0.1 CN=xxxxxxxx…  getData  …g/long/long/long/end    900    2.0 MB        <1",
    "  busiest session 0x1a297a319ce0000",
    "10.0.0.2 \\x07          getData  /a\\x1b[2J\\xe2\\x80\\xae     90  90 bytes        90",
  ]);
  expect(format(24, 100).slice(4, 6)).toEqual([
    "client                 request  path                    req/s   bytes/s  errors/s  busiest session",
    "10.0.0.1 CN=xxxxxxxx…  getData  …ng/long/long/long/end    900    2.0 MB        <1  0x1a297a319ce0000",
  ]);
  for (let rows = 1; rows < 30; rows++) expect(format(rows).length).toBeLessThanOrEqual(rows);
});
