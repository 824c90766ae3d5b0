/** The launcher over real processes that only stand in for servers: no elections, all else as it is. */
import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import {
  serverPaths,
  writeEnsemble,
  writeMissingFiles,
} from "../../../../cli/lib/local_ensemble/ensemble_directory.ts";
import { readPid } from "../../../../cli/lib/connect/which_server/running_ensemble.ts";
import { Launcher } from "../../../../cli/ensemble/launcher.ts";
import type { LauncherEvent } from "../../../../cli/ensemble/launcher_event.ts";
import { type Layout, planLayout } from "../../../../cli/lib/local_ensemble/layout.ts";
import { newServerZooCfg } from "../../../../cli/lib/local_ensemble/server_zoo_cfg.ts";
import type { LocalServerState } from "../../../../src/local_ensemble/server_state.ts";
import { readProcessStat } from "../../../../src/io/process/system_file.ts";
import { reserveBasePort } from "../../../../cli/ensemble/ports.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";

const stub = join(import.meta.dir, "./_stub_server.ts");

const size = { voters: 2, observers: 1 };
const basePort = await reserveBasePort(size);

let directory = "";
let ensemble: TestEnsemble;

beforeEach(() => {
  directory = makeTempDir();
  ensemble = new TestEnsemble(planLayout({ ...size, basePort: basePort! }));
});
afterEach(async () => {
  ensemble.launcher.killAll();
  await ensemble.launcher.stop("end of test");
});

/** Two voters and an observer; server 2 leads. */
class TestEnsemble {
  readonly layout: Layout;
  readonly launcher: Launcher;
  readonly events: LauncherEvent[] = [];
  #wake = () => {};

  constructor(layout: Layout) {
    this.layout = layout;
    writeEnsemble(directory, layout, []);
    this.setMode(1, "follower");
    this.setMode(2, "leader");
    this.setMode(3, "observer");
    this.launcher = new Launcher({
      layout,
      dataDir: directory,
      command: [process.execPath, stub],
      writeMissingFiles: (server) =>
        writeMissingFiles(directory, server, (data) => newServerZooCfg(layout, server, data, [])),
      display: {
        reportEvent: (event) => {
          this.events.push(event);
          this.#wake();
        },
        show: () => {},
      },
    });
  }

  setMode(id: number, mode: string): void {
    writeFileSync(join(serverPaths(directory, id).home, "mode"), mode);
  }

  /** Waits for an event; the test's own limit ends the wait. */
  async until(condition: (event: LauncherEvent) => boolean): Promise<LauncherEvent> {
    for (let next = 0;; next++) {
      while (next >= this.events.length) await new Promise<void>((done) => this.#wake = done);
      if (condition(this.events[next])) return this.events[next];
    }
  }

  /** Waits until a server has been in this state. */
  untilState(id: number, state: LocalServerState): Promise<LauncherEvent> {
    return this.until((event) =>
      event.event === "server" && event.server.id === id && event.server.state === state
    );
  }

  untilReady = () => this.until(({ event }) => event === "ready");

  async order(
    command: "kill" | "stop" | "start" | "pause" | "resume",
    ...servers: string[]
  ): Promise<string[]> {
    const reply = await this.launcher.handle({ command, servers });
    if (reply.kind === "refused") return [`refused: ${reply.message}`];
    if (reply.kind !== "results") throw new Error(reply.kind);
    return reply.results.map(({ done, message }) => `${done ? "" : "not done: "}${message}`);
  }

  async states(): Promise<LocalServerState[]> {
    const reply = await this.launcher.handle({ command: "status" });
    if (reply.kind !== "status") throw new Error(reply.kind);
    return reply.servers.map(({ state }) => state);
  }
}

/** State of a process as the kernel has it; "" without one. */
function kernelState(pid: number): string {
  return readProcessStat(pid)[0] ?? "";
}

describe("an ensemble", () => {
  slowTest(
    "is ready once all servers serve, has a pid file each, and stops with its leader last",
    async () => {
      const { launcher, events } = ensemble;
      ensemble.setMode(3, "looking");
      launcher.start();
      await ensemble.untilState(3, "looking");
      await ensemble.untilState(2, "leader");
      expect(events.some(({ event }) => event === "ready")).toBe(false);
      ensemble.setMode(3, "observer");
      expect(await ensemble.untilReady()).toMatchObject({ leader: 2, dataDir: directory });
      expect(await ensemble.states()).toEqual(["follower", "leader", "observer"]);
      for (const id of [1, 2, 3]) expect(readPid(serverPaths(directory, id).pidFile)).toBeGreaterThan(0);

      await launcher.stop("SIGINT");
      expect(await launcher.done).toBe("stopped");
      const downs = events.flatMap((event) =>
        event.event === "server" && event.server.state === "down"
          ? [`${event.server.id} ${event.server.reason}`]
          : []
      );
      expect(downs).toEqual(["3 stopped", "1 stopped", "2 stopped"]);
      expect(events.at(-1)).toEqual({ event: "stopped" });
      for (const id of [1, 2, 3]) expect(existsSync(serverPaths(directory, id).pidFile)).toBe(false);
    },
  );

  slowTest("stops the former leader last, even if it has stepped down by then", async () => {
    const { launcher, events } = ensemble;
    launcher.start();
    await ensemble.untilReady();
    const slow = join(serverPaths(directory, 1).home, "slow");
    writeFileSync(slow, "");
    const stopped = launcher.stop("SIGINT");
    await ensemble.untilState(3, "down");
    ensemble.setMode(2, "looking");
    await ensemble.untilState(2, "looking");
    rmSync(slow);
    await stopped;
    expect(events.filter((event) => event.event === "server" && event.server.state === "down")).toHaveLength(
      3,
    );
  });

  slowTest("continues without a server that has ended by itself, and shows the end of its log", async () => {
    writeFileSync(join(serverPaths(directory, 1).home, "fail"), "");
    ensemble.launcher.start();
    expect(await ensemble.untilState(1, "down")).toMatchObject({
      server: { reason: "ended with code 3: The disk is on fire" },
    });
    expect(await ensemble.untilReady()).toMatchObject({ leader: 2 });
    rmSync(join(serverPaths(directory, 1).home, "fail"));
    expect(await ensemble.order("start", "1")).toEqual(["server 1 is started: follower"]);
  });

  test("looks for the reason of an end only in the log of the last run", async () => {
    const { home, log } = serverPaths(directory, 1);
    writeFileSync(log, "2026-01-01T00:00:00.000Z ERROR Long ago\n");
    writeFileSync(join(home, "quit"), "");
    ensemble.launcher.start();
    expect(await ensemble.untilState(1, "down")).toMatchObject({ server: { reason: "ended with code 3" } });
  });

  test("has failed if no server starts", async () => {
    for (const id of [1, 2, 3]) writeFileSync(join(serverPaths(directory, id).home, "fail"), "");
    ensemble.launcher.start();
    expect(await ensemble.launcher.done).toBe("failed");
  });
});

describe("commands", () => {
  slowTest("kill, stop and start servers, by id or by the word leader", async () => {
    ensemble.launcher.start();
    await ensemble.untilReady();
    expect(await ensemble.order("kill", "leader", "3")).toEqual(["server 2 is killed", "server 3 is killed"]);
    expect(await ensemble.order("stop", "1")).toEqual(["server 1 is stopped"]);
    expect(await ensemble.states()).toEqual(["down", "down", "down"]);
    expect(await ensemble.order("start", "1", "2")).toEqual([
      "server 1 is started: follower",
      "server 2 is started: leader",
    ]);
    expect(await ensemble.states()).toEqual(["follower", "leader", "down"]);
  });

  slowTest("start gives a server its files again if its directory was removed", async () => {
    ensemble.launcher.start();
    await ensemble.untilReady();
    await ensemble.order("kill", "1");
    const { data, config } = serverPaths(directory, 1);
    const planned = readFileSync(config, "utf8");
    for (const path of [data, config]) rmSync(path, { recursive: true });
    expect(await ensemble.order("start", "1")).toEqual([
      "server 1 is started: follower. Its data directory was missing, so it started empty",
    ]);
    expect([join(data, "myid"), config].map((path) => readFileSync(path, "utf8"))).toEqual(["1\n", planned]);
  });

  test("tell for each server why they cannot be carried out", async () => {
    ensemble.launcher.start();
    await ensemble.untilReady();
    const pid = readPid(serverPaths(directory, 1).pidFile);
    expect(await ensemble.order("start", "1")).toEqual([
      `not done: server 1 is already running (follower, process ${pid})`,
    ]);
    expect(await ensemble.order("resume", "1")).toEqual(["not done: server 1 is not paused"]);
    await ensemble.order("kill", "1");
    expect(await ensemble.order("pause", "1", "3")).toEqual([
      "not done: server 1 is down: use start to bring it back",
      "server 3 is paused",
    ]);
    expect(await ensemble.order("pause", "3")).toEqual(["not done: server 3 is already paused"]);
    expect(await ensemble.order("start", "3")).toEqual([
      "not done: server 3 is paused: use resume to unpause it",
    ]);
    expect(await ensemble.order("kill", "3", "4")).toEqual([
      "refused: there is no server 4: the servers are 1, 2, 3",
    ]);
  });

  slowTest("do not start a server whose port another process uses, and name that process", async () => {
    ensemble.launcher.start();
    await ensemble.untilReady();
    await ensemble.order("stop", "1");
    const { electionPort } = ensemble.layout.servers[0];
    const other = createServer();
    await new Promise<void>((done) => other.listen(electionPort, "127.0.0.1", done));
    const [answer] = await ensemble.order("start", "1");
    expect(answer).toStartWith(
      `not done: server 1 cannot start: port ${electionPort} (server 1, elections) is used by `,
    );
    await new Promise((done) => other.close(done));
    expect(await ensemble.order("start", "1")).toEqual(["server 1 is started: follower"]);
  });

  slowTest("to start the same server twice at once start it once", async () => {
    ensemble.launcher.start();
    await ensemble.untilReady();
    await ensemble.order("stop", "1");
    const answers = await Promise.all([ensemble.order("start", "1"), ensemble.order("start", "1")]);
    expect(answers.flat().sort()).toEqual([
      expect.stringMatching(/^not done: /),
      "server 1 is started: follower",
    ]);
  });

  test.if(process.platform === "linux")(
    "pause freezes a process, and resume lets it continue",
    async () => {
      ensemble.launcher.start();
      await ensemble.untilReady();
      const pid = readPid(serverPaths(directory, 1).pidFile)!;
      expect(await ensemble.order("pause", "1")).toEqual(["server 1 is paused"]);
      await until("the process to stop", () => kernelState(pid) === "T");
      expect((await ensemble.states())[0]).toBe("paused");
      expect(await ensemble.order("resume", "1")).toEqual(["server 1 is resumed"]);
      expect((await ensemble.states())[0]).toBe("follower");
      await ensemble.order("pause", "1");
      expect(await ensemble.order("stop", "1")).toEqual(["server 1 is stopped"]);
    },
  );

  slowTest("down stops everything before it is answered, and later orders are refused", async () => {
    ensemble.launcher.start();
    await ensemble.untilReady();
    const down = ensemble.launcher.handle({ command: "down" });
    expect(await ensemble.order("kill", "1")).toEqual(["refused: the ensemble is being stopped"]);
    expect(await down).toEqual({ kind: "down" });
    expect(ensemble.events.at(-1)).toEqual({ event: "stopped" });
  });
});

slowTest("a server that was killed from outside is down, with the name of the signal", async () => {
  ensemble.launcher.start();
  await ensemble.untilReady();
  process.kill(readPid(serverPaths(directory, 1).pidFile)!, "SIGKILL");
  expect(await ensemble.untilState(1, "down")).toMatchObject({ server: { reason: "ended by SIGKILL" } });
});
