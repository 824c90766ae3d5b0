/** Runs `zoon shell`, against a server of its own or the one named by `ZOON_TEST_SERVER=host:port`. */
import { afterAll, beforeAll } from "bun:test";
import { existsSync } from "node:fs";
import { connect, type ZooKeeper } from "../../mod.ts";
import { type RunningServer, startServer } from "../kit/processes/server.ts";
import type { Finished, RunOptions } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { runZoon } from "../kit/processes/zoon.ts";

const debianJar = "/usr/share/java/zookeeper.jar";

/** True if Apache's own shell is installed; it is never installed for these tests. */
export const haveApache: boolean = existsSync(debianJar) && Bun.which("java") !== null;

/** A server for a test file. */
export interface TestServer {
  readonly address: string;
  /** Null when the server is not ours to stop. */
  readonly own: RunningServer | null;
  stop(): Promise<void>;
}

const cfg = { extendedTypesEnabled: "true", enforceQuota: "true" };

/** The server named by the environment, or one of our own. */
export async function testServer(): Promise<TestServer> {
  const named = process.env.ZOON_TEST_SERVER;
  if (named !== undefined && named !== "") {
    return { address: named, own: null, stop: () => Promise.resolve() };
  }
  const own = await startOwnServer();
  return { address: own.address, own, stop: () => own.stop().then(() => {}) };
}

/** A server that the test may stop and start. */
export function startOwnServer(
  options: { dataDir?: string; clientPort?: number } = {},
): Promise<RunningServer> {
  return startServer({ cfg, ...options });
}

/** What the tests of a file share. `server` and `zk` are set once its tests run. */
export interface ShellFixture {
  readonly server: RunningServer;
  readonly zk: ZooKeeper;
  /** An empty directory for scripts and exports. */
  readonly directory: string;
}

/** Starts a server and a client before the tests of the calling file, and removes them afterwards. */
export function useShellFixture(): ShellFixture {
  const fixture: { server?: RunningServer; zk?: ZooKeeper; directory: string } = {
    directory: makeTempDir(),
  };
  beforeAll(async () => {
    fixture.server = await startOwnServer();
    fixture.zk = await connect(fixture.server.address);
  });
  afterAll(async () => {
    await fixture.zk?.close();
    await fixture.server?.stop();
  });
  return fixture as ShellFixture;
}

/** @returns The result without the lines of stderr that name what a command has changed. */
export function withoutReport(finished: Finished): Finished {
  const done =
    "(?:created|deleted|data replaced|ACLs? replaced|counters? advanced|written with the same data)";
  const line = new RegExp(`^(?:${done}  .*|… and .* more changes?|Dry run on .*|\\d+ ${done}.*)\\n`, "gm");
  return { ...finished, err: finished.err.replace(line, "") };
}

/** Runs `zoon shell` to its end. */
export function runShell(args: readonly string[], options: RunOptions = {}): Promise<Finished> {
  return runZoon(["shell", ...args], { cwd: process.cwd(), input: "", ...options });
}
