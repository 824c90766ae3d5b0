/** `zoon status` as a process, against servers that answer as a test says. */
import { afterAll, describe, expect } from "bun:test";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { runProcess } from "../../../../kit/processes/process.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";

const main = join(import.meta.dir, "../../../../../cli/main.ts");
const cwd = makeTempDir();
const listeners: Server[] = [];

afterAll(() => {
  for (const listener of listeners) listener.close();
});

function zoon(...words: string[]) {
  return runProcess([process.execPath, main, ...words], { cwd });
}

/** A server with answers to words; others are forbidden. @returns Its address. */
async function server(answers: Record<string, string>): Promise<string> {
  const listener = createServer((socket) => {
    socket.on("error", () => {});
    socket.on("data", (bytes) => {
      const word = String(bytes);
      socket.end(answers[word] ?? `${word} is not executed because it is not in the whitelist.\n`);
    });
  });
  listeners.push(listener);
  await new Promise<void>((done) => listener.listen(0, "127.0.0.1", done));
  const address = listener.address();
  if (address === null || typeof address === "string") throw new Error("Not a TCP server");
  return `127.0.0.1:${address.port}`;
}

const srvr = (mode: string) =>
  "Zookeeper version: 3.8.4-x, built on 2024\nLatency min/avg/max: 0/0.5/3\nReceived: 9\nSent: 8\n" +
  `Connections: 2\nOutstanding: 0\nZxid: 0x100000007\nMode: ${mode}\nNode count: 5\n`;

describe("zoon status", () => {
  slowTest("asks all servers of -s and exits 0 as one of them leads", async () => {
    const leader = await server({
      srvr: srvr("leader"),
      mntr: "zk_server_state\tleader\nzk_synced_followers\t1\n",
    });
    const follower = await server({ srvr: srvr("follower"), mntr: "zk_server_state\tfollower\n" });
    const { out, err, code } = await zoon("status", "-s", `${leader},${follower}`);
    expect(out).toMatch(new RegExp(`^${leader} +leader +0x100000007 +0/0.5/3 +1 `, "m"));
    expect(out).toMatch(new RegExp(`^${follower} +follower `, "m"));
    expect(out).toEndWith(`\n${leader} leads, with 1 follower in step.\n`);
    expect(out).not.toContain("\x1b");
    expect(err).toBe("");
    expect(code).toBe(0);
  });

  slowTest("exits 1 when none leads, and says of each server why", async () => {
    const looking = await server({ srvr: "This ZooKeeper instance is not currently serving requests\n" });
    const mute = await server({});
    const { out, code } = await zoon("status", "-s", `${looking},${mute},127.0.0.1:1`);
    expect(out).toContain(`${looking}: runs, but serves no clients`);
    expect(out).toContain(`${mute}: runs, but is not allowed to report its state: add srvr`);
    expect(out).toContain("127.0.0.1:1: connection refused");
    expect(code).toBe(1);
  });

  slowTest("prints one JSON object without values that a server does not report", async () => {
    const alone = await server({ srvr: srvr("standalone") });
    const { out, code } = await zoon("status", "--json", "-s", `${alone},127.0.0.1:1`);
    expect(JSON.parse(out)).toEqual({
      leader: alone,
      servers: [
        {
          server: alone,
          state: "standalone",
          version: "3.8.4-x",
          built: "2024",
          zxid: "0x100000007",
          latencyMs: { min: 0, avg: 0.5, max: 3 },
          received: 9,
          sent: 8,
          connections: 1,
          outstanding: 0,
          znodes: 5,
        },
        {
          server: "127.0.0.1:1",
          state: "unreachable",
          problem: "connection refused, nothing listens there",
        },
      ],
    });
    expect(code).toBe(0);
  });

  slowTest("refuses an invalid connection string or flag with exit code 2", async () => {
    const bad = await zoon("status", "-s", "a:b:c");
    expect(bad.err).toContain('"a:b:c" is ambiguous');
    expect(bad.code).toBe(2);
    expect((await zoon("status", "--timeout", "soon")).code).toBe(2);
    expect((await zoon("status", "--jsn")).err).toContain("(Did you mean --json?)");
  });
});
