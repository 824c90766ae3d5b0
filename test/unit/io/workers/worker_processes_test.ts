import { describe, expect, test } from "bun:test";
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";
import { WorkerProcesses } from "../../../../src/io/workers/worker_processes.ts";
import { RecordedLogger } from "../../../kit/storage/log_files.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";

const scratch = makeTempDir();

const isRunning = (pid: number) => {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
};

describe.skipIf(process.platform === "win32")("WorkerProcesses", () => {
  /** Processes that write down their number and pid, and go when their input ends. */
  function start(count: number) {
    const file = join(makeTempDir(scratch), "pids");
    const logger = new RecordedLogger();
    const processes = new WorkerProcesses({
      count,
      command: ["sh", "-c", `read -r index; echo "$index $$" >> ${file}; read -r end`],
      logger,
      settingsFor: (index) => `${index}\n`,
    });
    processes.start();
    /** Waits until this number has started in all. */
    const pids = (started: number) =>
      until(`${started} processes`, () => {
        const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
        return lines.length >= started ? lines.map((line) => line.split(" ").map(Number)) : undefined;
      });
    return { processes, pids, logger };
  }

  test("gives each its settings, and stops all of them", async () => {
    const { processes, pids } = start(3);
    const started = await pids(3);
    expect(started.map(([index]) => index).sort()).toEqual([1, 2, 3]);
    await processes.stop();
    expect(started.filter(([, pid]) => isRunning(pid))).toEqual([]);
  });

  test.skipIf(process.platform !== "linux")("keeps no directory in use", async () => {
    const { processes, pids } = start(1);
    const [[, pid]] = await pids(1);
    expect(readlinkSync(`/proc/${pid}/cwd`)).toBe("/");
    await processes.stop();
  });

  test("starts one again that was killed, and says so; the others stay", async () => {
    const { processes, pids, logger } = start(2);
    const [[index, pid], [, other]] = await pids(2);
    processes.kill(index);
    const [, , [again, newPid]] = await pids(3);
    expect(again).toBe(index);
    expect(newPid).not.toBe(pid);
    expect(isRunning(other)).toBe(true);
    expect(JSON.stringify(logger.lines)).toContain("A worker has exited and is being restarted");
    await processes.stop();
    expect([other, newPid].filter(isRunning)).toEqual([]);
  });

  test("tries again to start one that cannot be started, until all are stopped", async () => {
    const logger = new RecordedLogger();
    const processes = new WorkerProcesses({
      count: 1,
      command: [join(scratch, "nothing")],
      logger,
      settingsFor: () => "\n",
    });
    processes.start();
    await until("a second try", () => logger.lines.length >= 2 || undefined);
    await processes.stop();
  });
});
