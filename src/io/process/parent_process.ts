import process from "node:process";
import { isProcessRunning } from "./is_running.ts";

const checkMs = 250;

/** Read as early as possible: an orphan gets another parent, which it cannot tell from its first. */
const parent = process.ppid;
let isPipeClosed = false;
let timer: ReturnType<typeof setInterval> | undefined;

/**
 * Counts the end of stdin as the end of the parent, which must keep that pipe open. Unlike the parent's id,
 * this also shows an end that came before this process ran its first line.
 */
export function watchParentPipe(): void {
  process.stdin.once("end", () => isPipeClosed = true).resume().unref?.();
}

/**
 * If the npm package's command has started this process, sends this process SIGTERM when that command ends.
 * The children of this process inherit the variable, but have another parent. So a daemon among them stays.
 */
export function stopWithNpmCommand(): void {
  if (process.env.ZOON_NODE_PID === `${parent}`) onParentEnd(() => process.kill(process.pid, "SIGTERM"));
}

/**
 * Calls `onEnd` once, when the parent of this process has ended. It does not keep this process alive. A later
 * call replaces an earlier one, since a second request to stop would cut the clean-up short.
 */
export function onParentEnd(onEnd: () => void): void {
  clearInterval(timer);
  timer = setInterval(() => {
    // Windows does not reparent an orphan, so its parent id never changes.
    const isRunning = process.platform === "win32" ? isProcessRunning(parent) : process.ppid === parent;
    if (isRunning && !isPipeClosed) return;
    clearInterval(timer);
    onEnd();
  }, checkMs);
  timer.unref();
}
