import { readFileSync } from "node:fs";
import { onParentEnd } from "../../../../src/io/process/parent_process.ts";

/**
 * Calls `stop` with the reason each time this process is asked to stop: by a signal or, with
 * `exitWithParent`, by the end of its parent process.
 */
export function onStopAsked(exitWithParent: boolean, stop: (reason: string) => void): void {
  for (const signal of stopSignals()) process.on(signal, () => stop(signal));
  if (exitWithParent) onParentEnd(() => stop("the parent process has ended"));
}

/**
 * The signals that ask a server to stop. SIGHUP is not one of them if it was ignored at the start: `nohup`
 * does that so that a program survives its terminal, and a handler would undo it. Only Linux tells; on other
 * systems SIGHUP always stops the server.
 */
export function stopSignals(): readonly NodeJS.Signals[] {
  return isHangupIgnored() ? ["SIGINT", "SIGTERM"] : ["SIGINT", "SIGTERM", "SIGHUP"];
}

function isHangupIgnored(): boolean {
  try {
    const [, ignored] = /^SigIgn:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "latin1"))!;
    // Bit 0 stands for signal 1, SIGHUP.
    return (parseInt(ignored.slice(-1), 16) & 1) === 1;
  } catch {
    return false;
  }
}
