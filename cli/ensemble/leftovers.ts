import { rmSync } from "node:fs";
import { readPid } from "../lib/connect/which_server/running_ensemble.ts";
import { serverPaths } from "../lib/local_ensemble/ensemble_directory.ts";
import type { Layout } from "../lib/local_ensemble/layout.ts";
import { isServerProcess } from "./process_table.ts";

/** The signals for an orphaned server, and the wait after each. Once resumed, it may exit by itself. */
const stopSteps = [
  { signal: "SIGCONT", waitMs: 2_000 },
  { signal: "SIGTERM", waitMs: 5_000 },
  { signal: "SIGKILL", waitMs: 5_000 },
];
const checkMs = 20;

/**
 * Stops servers that are left from a run whose launcher was killed. Most stop by themselves; those that are
 * paused or hang do not. A process counts as a server only if that server's zoo.cfg is on its command line.
 *
 * @returns A message for each server that was still running.
 */
export async function stopOrphanedServers(directory: string, layout: Layout): Promise<string[]> {
  const ended = await Promise.all(layout.servers.map(async ({ id }) => {
    const { config, pidFile } = serverPaths(directory, id);
    const pid = readPid(pidFile);
    if (pid === undefined) return [];
    const isThere = () => isServerProcess(pid, config);
    const there = isThere();
    if (there) await terminateProcess(pid, isThere);
    rmSync(pidFile, { force: true });
    return there
      ? [`server ${id} was still running from an earlier start (process ${pid}) and was stopped`]
      : [];
  }));
  return ended.flat();
}

async function terminateProcess(pid: number, isThere: () => boolean): Promise<void> {
  for (const { signal, waitMs } of stopSteps) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has ended.
    }
    if (await waitForExit(isThere, waitMs)) return;
  }
}

async function waitForExit(isThere: () => boolean, withinMs: number): Promise<boolean> {
  for (let waited = 0; waited < withinMs; waited += checkMs) {
    if (!isThere()) return true;
    await Bun.sleep(checkMs);
  }
  return !isThere();
}
