import { closeSync, openSync } from "node:fs";
import { loadLibcFunction } from "../../../../src/io/process/libc.ts";
import { onParentEnd } from "../../../../src/io/process/parent_process.ts";
import { readSystemFile } from "../../../../src/io/process/system_file.ts";
import { writeErr } from "../output.ts";

/** The line that a service logs on SIGHUP. */
export const nothingToReload = "SIGHUP is ignored: there is nothing to reload. New settings need a restart";

/**
 * Calls `stop` with the reason each time this process is asked to stop: by a signal or, with
 * `exitWithParent`, by the end of its parent process.
 *
 * @param onReloadAsked Called instead of `stop` if a service gets SIGHUP. There that signal asks for a
 *   reload, and a service that stopped with exit code 0 would stay down.
 */
export function onStopRequest(
  exitWithParent: boolean,
  stop: (reason: string) => void,
  onReloadAsked = () => writeErr(`zoon: ${nothingToReload}\n`),
): void {
  for (const signal of listStopSignals()) {
    process.on(signal, signal === "SIGHUP" && isService() ? onReloadAsked : () => stop(signal));
  }
  if (exitWithParent) onParentEnd(() => stop("the parent process has ended"));
}

/**
 * The signals that ask a server to stop. SIGHUP is not one of them if it was ignored at the start: `nohup`
 * does that so that a program survives its terminal, and a handler would undo it.
 */
export function listStopSignals(): readonly NodeJS.Signals[] {
  return isHangupIgnored() ? ["SIGINT", "SIGTERM"] : ["SIGINT", "SIGTERM", "SIGHUP"];
}

/** True under systemd, supervisord, launchd or another init, and as the first process of a container. */
function isService(): boolean {
  const { NOTIFY_SOCKET, INVOCATION_ID, JOURNAL_STREAM, SUPERVISOR_ENABLED } = process.env;
  if (NOTIFY_SOCKET) return true;
  // A desktop's terminal may be a service itself, and passes these variables on.
  const hasManager = INVOCATION_ID || JOURNAL_STREAM || SUPERVISOR_ENABLED || process.pid === 1 ||
    process.ppid === 1;
  return Boolean(hasManager) && !hasTerminal();
}

function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}

function isHangupIgnored(): boolean {
  if (process.platform === "darwin") {
    // `struct sigaction` begins with the handler. SIGHUP and SIG_IGN are both 1.
    const action = Buffer.alloc(256);
    return loadLibcFunction("sigaction")?.(1, 0, action) === 0 && action.readBigUInt64LE() === 1n;
  }
  const [, ignored = "0"] = /^SigIgn:\s*([0-9a-f]+)$/m.exec(readSystemFile("/proc/self/status")) ?? [];
  // Bit 0 stands for signal 1, SIGHUP.
  return (parseInt(ignored.slice(-1), 16) & 1) === 1;
}
