/** What `zoon top` computes from two measurements. */
import { expect, test } from "bun:test";
import type { ServerEvidence } from "../../../../cli/lib/status/server_evidence.ts";
import { askForTraffic } from "../../../../cli/monitor/top/traffic.ts";
import { computeEnsembleLoad } from "../../../../cli/monitor/top/load.ts";

function evidence(
  mode: "leader" | "follower",
  { zxid, received, figures = {}, connections = [] }: {
    zxid: string;
    received: number;
    figures?: Record<string, string>;
    connections?: string[];
  },
): ServerEvidence {
  const report = {
    mode,
    version: "3.9.5",
    zxid,
    latencyMs: { min: 0, avg: 0, max: 0 },
    received,
    sent: received,
    connections: 1,
    outstanding: 0,
    znodes: 5,
  };
  return {
    server: mode,
    isServing: true,
    refused: [],
    report,
    figures: new Map(Object.entries(figures)),
    connections,
  };
}

const client = (received: number) =>
  ` /10.0.0.1:5000[1](queued=2,recved=${received},sent=${received},sid=0x1a,lop=SETD,est=1,to=30000,lcxid=0x1,` +
  `lzxid=0x1,lresp=1,llat=1,minlat=0,avglat=1,maxlat=7)`;
const asking = " /10.0.0.9:6000[0](queued=0,recved=1,sent=0)";

test("rates, means and lag come from the difference of two measurements", () => {
  const before = {
    atMs: 1000,
    traffic: [],
    servers: [
      evidence("leader", {
        zxid: "0x100000010",
        received: 100,
        figures: { cnt_fsynctime: "10", sum_fsynctime: "1000" },
        connections: [client(100)],
      }),
      evidence("follower", { zxid: "0x100000010", received: 50 }),
    ],
  };
  const now = {
    atMs: 3000,
    traffic: [],
    servers: [
      evidence("leader", {
        zxid: "0x100000020",
        received: 300,
        figures: { fsynctime_count: "14", fsynctime_sum: "1006.0" },
        connections: [asking, client(180)],
      }),
      // Restarted: its count begins anew.
      evidence("follower", { zxid: "0x10000001e", received: 3 }),
    ],
  };
  const load = computeEnsembleLoad(before, now);
  expect(load).toMatchObject({ writesPerSecond: 8, requestsPerSecond: 100 });
  expect(load.servers[0]).toMatchObject({ requestsPerSecond: 100, fsyncMs: 1.5, lagTxns: 0 });
  expect(load.servers[1].requestsPerSecond).toBeUndefined();
  expect(load.servers[1].lagTxns).toBe(2);
  expect(load.clients).toEqual([{
    client: "10.0.0.1:5000",
    server: "leader",
    session: "0x1a",
    requestsPerSecond: 40,
    queued: 2,
    maxLatencyMs: 7,
    lastRequest: "SETD",
  }]);
});

test("without an earlier measurement, and after a new epoch, there is no rate", () => {
  const old = { atMs: 0, traffic: [], servers: [evidence("leader", { zxid: "0x1000000ff", received: 1 })] };
  const next = {
    atMs: 1000,
    traffic: [],
    servers: [evidence("leader", { zxid: "0x200000001", received: 2 })],
  };
  expect(computeEnsembleLoad(undefined, next).requestsPerSecond).toBeUndefined();
  expect(computeEnsembleLoad(old, next).writesPerSecond).toBeUndefined();
});

test("Apache's servers are not asked for traf", async () => {
  // A server that was asked at this port would be "unanswered".
  const apache = evidence("leader", { zxid: "0x0", received: 0 });
  expect(await askForTraffic({ host: "127.0.0.1", port: 0 }, apache, 1000)).toEqual([]);
});

test("a server without a leader says why", () => {
  const figures = {
    waiting_reason: "it waits for server 3",
    waiting_has: "an empty disk",
    waiting_next: "start it",
  };
  const follower = evidence("follower", { zxid: "0x0", received: 0, figures });
  const servers = [{ ...follower, report: undefined, isServing: false }];
  expect(
    computeEnsembleLoad({ atMs: 0, traffic: [], servers }, { atMs: 1000, traffic: [], servers }).servers[0],
  ).toMatchObject({
    state: "looking",
    problem: "it waits for server 3. It has an empty disk. Next: start it",
  });
});
