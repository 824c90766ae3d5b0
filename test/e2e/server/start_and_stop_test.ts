/** The executable as an operator uses it: start, stop, messages. */
import { describe, expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { readyPattern } from "../../kit/processes/server.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import manifest from "../../../package.json";
import { reserve, takeLock } from "../../kit/runner/reserve.ts";

/** Listens on a port of 127.0.0.1; 0 is any. @returns undefined if it is in use. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((done) => {
    const server = createServer();
    server.once("error", () => done(undefined));
    server.listen(port, "127.0.0.1", () => done(server));
  });
}

/** @returns False if a program other than a test listens on it. */
async function isDefaultPortFree(): Promise<boolean> {
  using _lock = await takeLock("port 2181");
  const server = await listen(2181);
  server?.close();
  return server !== undefined;
}

const hasDefaultPort = await isDefaultPortFree();

describe("zoon server", () => {
  reserve("port 2181");

  test.skipIf(!hasDefaultPort)(
    "without any configuration serves on 127.0.0.1:2181 and keeps its data in ./zoon-data",
    async () => {
      const cwd = makeTempDir();
      const server = startZoon(["server"], { cwd });
      const [, mode, host, port] = await server.line(readyPattern);
      expect([mode, host, port]).toEqual(["standalone", "127.0.0.1", "2181"]);
      expect(existsSync(join(cwd, "zoon-data", "version-2"))).toBe(true);
      expect(await server.stop()).toMatchObject({ code: 0 });
    },
  );
});

describe("zoon", () => {
  test("prints its version on one line", async () => {
    const run = startZoon(["--version"]);
    expect(await run.ended).toMatchObject({ code: 0 });
    expect(run.out).toContain(manifest.version);
    expect(run.out).toMatch(/^zoon .+\n$/);
    expect(run.err).toBe("");
  });
});
