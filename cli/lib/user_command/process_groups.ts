import { isProcessRunning } from "../../../src/io/process/is_running.ts";
import { readProcessStat } from "../../../src/io/process/system_file.ts";
import { listProcEntries } from "../kit/process/port_owner.ts";

/**
 * The process groups of a command. It starts in a group of its own, and most of its processes stay there.
 * But some programs make another group, such as timeout(1) and `bash -m`. Only Linux shows those.
 */
export class ProcessGroups {
  readonly #pid: number;
  readonly #others = new Set<number>();

  /** @param pid The command's first process, which is also the id of its group. */
  constructor(pid: number) {
    this.#pid = pid;
  }

  /** Sends a signal to the command's own process group. @returns False if the group has ended. */
  sendToFirst(signal: NodeJS.Signals | 0): boolean {
    // On a terminal, the command joins its group a few ms after it starts.
    return trySend(-this.#pid, signal) || trySend(this.#pid, signal);
  }

  /** Signals all process groups; signal 0 only probes the known ones. @returns False if all have ended. */
  sendToAll(signal: NodeJS.Signals | 0): boolean {
    // Find the descendants before signalling: once a parent has exited, its children cannot be traced.
    if (signal !== 0) this.#findDescendantGroups();
    for (const group of this.#others) if (!trySend(-group, signal)) this.#others.delete(group);
    return (this.sendToFirst(signal) || this.#others.size > 0) && !this.#hasOnlyZombies();
  }

  /** A signal to a group of zombies succeeds, so it does not show that the group has ended. */
  #hasOnlyZombies(): boolean {
    const listMembers = () =>
      listProcesses().filter(({ pid, group }) => [pid, group].includes(this.#pid) || this.#others.has(group))
        .map(({ pid }) => pid);
    const members = listMembers();
    if (members.length === 0 || members.some(isProcessRunning)) return false;
    // A member may have started another process just before it ended.
    return listMembers().every((pid) => members.includes(pid));
  }

  /** A process belongs to the command if its parent, its group or its session does. */
  #findDescendantGroups(): void {
    const ids = new Set([this.#pid, ...this.#others]);
    const all = listProcesses();
    for (let known = 0; known < ids.size;) {
      known = ids.size;
      for (const { pid, parent, group, session } of all) {
        if (ids.has(parent) || ids.has(group) || ids.has(session)) ids.add(pid);
      }
    }
    for (const { group, session } of all) {
      if (group !== this.#pid && (ids.has(group) || ids.has(session))) this.#others.add(group);
    }
  }
}

function listProcesses() {
  if (process.platform !== "linux") return [];
  return listProcEntries("/proc").filter((name) => /^\d+$/.test(name)).map(Number).flatMap((pid) => {
    const [, parent, group, session] = readProcessStat(pid).map(Number);
    return parent === undefined ? [] : { pid, parent, group, session };
  });
}

/** @returns False if there is no such process or group. */
function trySend(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
