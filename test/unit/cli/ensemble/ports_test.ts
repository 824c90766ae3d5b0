import { afterAll, describe, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { basePortMax } from "../../../../cli/lib/local_ensemble/ensemble_limits.ts";
import { planLayout } from "../../../../cli/lib/local_ensemble/layout.ts";
import {
  describeBusyPorts,
  findBusyPorts,
  findFreeBasePort,
  reserveBasePort,
  type ServerPort,
  suggestBasePorts,
} from "../../../../cli/ensemble/ports.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { hasIpv6 } from "../../../kit/network/ipv6.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const size = { voters: 2, observers: 0 };
const scratch = makeTempDir();
const listeners: Server[] = [];
afterAll(() => {
  for (const listener of listeners) listener.close();
});

/** @param host Default: all addresses. */
function take(port: number, host?: string): Promise<void> {
  const listener = createServer();
  listeners.push(listener);
  return new Promise((done, fail) => {
    listener.once("error", fail);
    listener.listen({ port, host }, done);
  });
}

async function freeBase(): Promise<number> {
  const base = await reserveBasePort(size);
  if (base === undefined) throw new Error("No free ports");
  return base;
}

describe("findBusyPorts()", () => {
  test("names each port that somebody listens on, with its server and use", async () => {
    const basePort = await freeBase();
    await take(basePort + 1);
    await take(basePort + 200);
    expect(await findBusyPorts(planLayout({ ...size, basePort }))).toEqual([
      { port: basePort + 1, id: 2, use: "clients" },
      { port: basePort + 200, id: 1, use: "elections" },
    ]);
  });

  test.if(hasIpv6)("a port that could be opened is busy if somebody answers there at localhost", async () => {
    const basePort = await freeBase();
    await take(basePort, "::1");
    expect(await findBusyPorts(planLayout({ ...size, basePort }))).toEqual([{
      port: basePort,
      id: 1,
      use: "clients",
    }]);
  });
});

test("suggestBasePorts() goes on below the ports of outgoing connections, where all may be in use", () => {
  const bases = [...suggestBasePorts(40_000)];
  expect(bases.slice(0, 2)).toEqual([41_000, 42_000]);
  expect(bases.filter((base) => base < 32_768).length).toBeGreaterThan(100);
});

describe("findFreeBasePort()", () => {
  test("takes the first base at which all ports are free, and none that is too great", async () => {
    const [busy, free] = [await freeBase(), await freeBase()];
    await take(busy + 101);
    expect(await findFreeBasePort(size, [basePortMax + 1, busy, free])).toBe(free);
    expect(await findFreeBasePort(size, [busy])).toBeUndefined();
  });
});

test("reserveBasePort() takes no port that is reserved, although nothing listens there yet", async () => {
  const ports = [await freePort(), await freeBase()];
  // As the port for clients, the quorum, elections and the console.
  const candidates = ports.flatMap((port) => [port, port - 100, port - 200, port - 299]);
  expect(await reserveBasePort(size, candidates)).toBeUndefined();
});

describe("describeBusyPorts()", () => {
  const busy: ServerPort[] = [1, 2, 3, 4, 5].map((id) => ({ port: 2180 + id, id, use: "clients" }));

  test("names the process that uses a port if known, and the remedy", () => {
    const ownerOf = (port: number) => port === 2181 ? { pid: 999_999_999, name: "java" } : undefined;
    expect(describeBusyPorts(busy, { zoon: "zoon", retry: "zoon ensemble --base-port 3181", ownerOf })).toBe(
      "port 2181 (server 1, clients) is used by process 999999999 (java)\n" +
        "port 2182 (server 2, clients) is used by another process, or this user is not allowed to open it\n" +
        "port 2183 (server 3, clients) is used by another process, or this user is not allowed to open it\n" +
        "and 2 more ports are in use\n" +
        "Stop the processes that use them\n" +
        "or use other ports: zoon ensemble --base-port 3181",
    );
  });

  test.if(process.platform === "linux")(
    "recognizes the server of another ensemble, and how to stop that",
    async () => {
      const directory = join(scratch, "other");
      mkdirSync(join(directory, "2"), { recursive: true });
      writeFileSync(join(directory, "ensemble.json"), "{}");
      // Words are all that tells a process from another; this one has those of a server.
      const child = startProcess(
        ["/bin/sh", "-c", "echo up; read -r _", "server", `${directory}/2/zoo.cfg`],
        { keepsInputOpen: true },
      );
      await child.printed("up");
      const ownerOf = () => ({ pid: child.pid, name: "zoon" });
      expect(describeBusyPorts(busy.slice(0, 1), { zoon: "zoon", retry: undefined, ownerOf })).toBe(
        `port 2181 (server 1, clients) is used by process ${child.pid} (zoon), server 2 of the ensemble in ${directory}\n` +
          `Stop that ensemble: zoon ensemble down --data-dir ${directory}`,
      );
      await child.stop();
    },
  );
});
