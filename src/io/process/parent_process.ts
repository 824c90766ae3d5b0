import process from "node:process";

const checkMs = 250;

/** Calls `onEnd` once, when the parent of this process has ended. It does not keep this process alive. */
export function onParentEnd(onEnd: () => void): void {
  const parent = process.ppid;
  const timer = setInterval(() => {
    // Windows does not reparent an orphan, so its parent id never changes.
    if (process.platform === "win32" ? exists(parent) : process.ppid === parent) return;
    clearInterval(timer);
    onEnd();
  }, checkMs);
  timer.unref();
}

/** True if there is a process with this id, of any user. */
export function exists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}
