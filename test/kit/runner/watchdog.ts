/**
 * Cleans up after a run that cannot do that itself, because it is killed or ends by `bun test --bail`.
 *
 * The watchdog is a second process (watchdog_main.ts). The kit reports each process and directory on the
 * watchdog's stdin. When that pipe closes, the run has ended, and the watchdog kills those processes
 * and removes those directories.
 *
 * Bun's `--no-orphans` would not do: the executable inherits that setting, so no test could find an orphan
 * of Zoon.
 */
import { join } from "node:path";
import { onCleanUp } from "./clean_up.ts";

/** A process id, the negated id of a process group, or the path of a directory. */
export type Leftover = number | string;

/** One line on the watchdog's stdin. */
export type WatchdogOrder = readonly ["add" | "drop", Leftover];

let watchdog: Bun.Subprocess<"pipe"> | undefined;

/** @returns A function that takes it back. Call that when a process ends: another one may get its id. */
export function reportToWatchdog(leftover: Leftover): () => void {
  watchdog ??= startWatchdog();
  send(["add", leftover]);
  return () => send(["drop", leftover]);
}

function send(order: WatchdogOrder): void {
  if (watchdog === undefined) return;
  watchdog.stdin.write(`${JSON.stringify(order)}\n`);
  // The run may end before the next event-loop turn.
  watchdog.stdin.flush();
}

function startWatchdog(): Bun.Subprocess<"pipe"> {
  const started = Bun.spawn([process.execPath, join(import.meta.dir, "watchdog_main.ts")], {
    cwd: import.meta.dir,
    stdio: ["pipe", "ignore", "ignore"],
    // It must survive Ctrl-C, and the kill of this process group.
    detached: true,
  });
  started.unref();
  onCleanUp(() => {
    watchdog = undefined;
    started.kill("SIGKILL");
  });
  return started;
}
