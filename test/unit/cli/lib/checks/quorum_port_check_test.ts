import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterAll, expect, test } from "bun:test";
import { checkQuorumPorts } from "../../../../../cli/lib/checks/quorum_port_check.ts";
import type { ServerReport } from "../../../../../cli/lib/status/server_report.ts";
import { freePort } from "../../../../../src/local_ensemble/free_port.ts";

const listeners = [0, 1].map(() => createServer((socket) => socket.resetAndDestroy()).listen(0, "127.0.0.1"));
await Promise.all(listeners.map((listener) => once(listener, "listening")));
afterAll(() => listeners.forEach((listener) => listener.close()));
const [open, alsoOpen] = listeners.map((listener) => (listener.address() as AddressInfo).port);
const closed = await freePort(), alsoClosed = await freePort();

async function seen(quorumPort: number, electionPort: number, version: string, mode = "follower") {
  const findings = await checkQuorumPorts(
    [{ host: "127.0.0.1", port: 1 }],
    [{
      server: "zk1:2181",
      isServing: true,
      refused: [],
      report: { version, mode } as ServerReport,
      conf: new Map([["serverId", "1"]]),
      members: [`server.1=0.0.0.0:${quorumPort}:${electionPort}:participant`],
    }],
    5_000,
  );
  return findings.map(({ where, seen }) => `${where}: ${seen}`);
}

test("a closed quorum port is a finding if the server listens there, and its election port is open", async () => {
  const finding = "zk1:2181: server.1 can be reached at its election port, " +
    `but not at its quorum port 127.0.0.1:${closed}: nothing listens there`;
  expect(await seen(closed, open, "3.9.5-zoon-0.2.0")).toEqual([finding]);
  expect(await seen(closed, open, "3.8.4", "leader")).toEqual([finding]);
  expect(await seen(closed, open, "3.8.4")).toEqual([]);
  expect(await seen(closed, alsoClosed, "3.9.5-zoon-0.2.0")).toEqual([]);
  expect(await seen(alsoOpen, open, "3.9.5-zoon-0.2.0")).toEqual([]);
});

test("a closed election port is a finding if the quorum port is open", async () => {
  expect(await seen(open, closed, "3.9.5-zoon-0.2.0")).toEqual([
    "zk1:2181: server.1 can be reached at its quorum port, " +
    `but not at its election port 127.0.0.1:${closed}: nothing listens there`,
  ]);
});
