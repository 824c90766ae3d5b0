/** The executable as an operator uses it: start, stop, messages. */
import { describe, expect, test } from "bun:test";
import { existsSync, mkdirSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import manifest from "../../package.json";
import { freshPath, readyPattern, runZoon } from "./process.ts";

/** Listens on a port of 127.0.0.1; 0 is any. @returns undefined if it is in use. */
function listen(port: number): Promise<Server | undefined> {
  return new Promise((done) => {
    const server = createServer();
    server.once("error", () => done(undefined));
    server.listen(port, "127.0.0.1", () => done(server));
  });
}

const defaultPort = await listen(2181);
defaultPort?.close();

describe("zoon server", () => {
  test.skipIf(defaultPort === undefined)(
    "without any configuration serves on 127.0.0.1:2181 and keeps its data in ./zoon-data",
    async () => {
      const cwd = freshPath();
      mkdirSync(cwd);
      const server = runZoon(["server"], { cwd });
      const [, mode, host, port] = await server.line(readyPattern);
      expect([mode, host, port]).toEqual(["standalone", "127.0.0.1", "2181"]);
      expect(existsSync(join(cwd, "zoon-data", "version-2"))).toBe(true);
      expect(await server.stop()).toEqual({ code: 0, signal: null });
    },
  );
});

describe("zoon", () => {
  test("prints its version on one line", async () => {
    const run = runZoon(["--version"]);
    expect(await run.ended).toEqual({ code: 0, signal: null });
    expect(run.stdout()).toContain(manifest.version);
    expect(run.stdout()).toMatch(/^zoon .+\n$/);
    expect(run.stderr()).toBe("");
  });
});
