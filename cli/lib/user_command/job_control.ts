/**
 * Job control, as shells do it: a command at a terminal has a process group of its own. A signal then reaches
 * all that the command started. Only the foreground group may read from the terminal, and gets the signals of
 * keys such as Ctrl-C.
 *
 * The runtime cannot start a process in another group, so zoon starts itself there: `zoon foreground` joins a
 * new group, and then becomes the command.
 */
import { dlopen, ptr } from "bun:ffi";
import { constants } from "node:os";
import { libcName, loadLibcFunction } from "../../../src/io/process/libc.ts";
import { wrapInShell } from "./plain_script.ts";

const functions = {
  getpgrp: { args: [], returns: "int" },
  setpgid: { args: ["int", "int"], returns: "int" },
  tcgetpgrp: { args: ["int"], returns: "int" },
  tcsetpgrp: { args: ["int", "int"], returns: "int" },
  signal: { args: ["int", "u64"], returns: "u64" },
  waitid: { args: ["int", "u32", "ptr", "int"], returns: "int" },
} as const;

type Libc = ReturnType<typeof dlopen<typeof functions>>["symbols"];

const { SIGPIPE, SIGTTOU, SIGXFSZ } = constants.signals;
const defaultHandling = 0; // SIG_DFL
const ignored = 1; // SIG_IGN
const standardInput = 0;
const standardOutput = 1;

/** Arguments of waitid(2): ask about one process, do not block, report only a stop. */
const byId = 1; // P_PID
const stoppedNow = process.platform === "darwin" ? 0x1 | 0x8 : 0x1 | 0x2; // WNOHANG | WSTOPPED

/** Controls the terminal on standard input. */
export class TerminalControl {
  readonly #libc: Libc;

  /**
   * @returns Null if this process may not read from a terminal now: there is none, or another process group
   *   has it.
   */
  static open(): TerminalControl | null {
    const libc = openLibc();
    return libc !== null && isInForeground(libc) ? new TerminalControl(libc) : null;
  }

  private constructor(libc: Libc) {
    this.#libc = libc;
    // Ignore SIGTTOU, which would stop a background process that changes the foreground group.
    libc.signal(SIGTTOU, ignored);
  }

  /** Gives the terminal to another process group, if zoon's group is in the foreground. */
  giveTo(group: number): void {
    this.#passTerminal(this.#libc.getpgrp(), group);
  }

  /** Takes the terminal back from a process group, if that group is in the foreground. */
  takeFrom(group: number): void {
    this.#passTerminal(group, this.#libc.getpgrp());
  }

  /** @returns True if the process was suspended since the last call, for example by Ctrl-Z. */
  hasStopped(pid: number): boolean {
    const info = new Int32Array(32);
    return this.#libc.waitid(byId, pid, ptr(info), stoppedNow) === 0 && info[0] !== 0;
  }

  #passTerminal(from: number, to: number): void {
    if (this.#libc.tcgetpgrp(standardInput) === from) this.#libc.tcsetpgrp(standardInput, to);
  }
}

/** @returns True if standard input is the controlling terminal, and the group of this process has it. */
export function isInForeground(libc = openLibc()): boolean {
  return libc !== null && libc.tcgetpgrp(standardInput) === libc.getpgrp();
}

/** @returns True if standard output is the controlling terminal, and another group has it, as after `&`. */
export function isInBackground(): boolean {
  const libc = openLibc();
  return libc !== null && ![-1, libc.getpgrp()].includes(libc.tcgetpgrp(standardOutput));
}

/**
 * Becomes another program in a process group of its own, which gets the terminal. Returns only if that fails.
 */
export function becomeForeground(words: readonly string[]): void {
  const libc = openLibc();
  if (libc === null) return;
  libc.setpgid(0, 0);
  libc.signal(SIGTTOU, ignored);
  libc.tcsetpgrp(standardInput, process.pid);
  // The runtime ignores SIGPIPE and SIGXFSZ, so reset those too.
  for (const signal of [SIGTTOU, SIGPIPE, SIGXFSZ]) libc.signal(signal, defaultHandling);
  if (execute(words) === constants.errno.ENOEXEC) execute(wrapInShell(words));
}

/** Becomes another program. @returns errno, if that fails. */
function execute(words: readonly string[]): number | undefined {
  const execvp = loadLibcFunction("execvp");
  const texts = words.map((word) => new TextEncoder().encode(`${word}\0`));
  const pointers = new BigUint64Array(words.length + 1);
  texts.forEach((text, index) => pointers[index] = BigInt(ptr(text)));
  return execvp?.(texts[0], new Uint8Array(pointers.buffer));
}

function openLibc(): Libc | null {
  try {
    return dlopen(libcName, functions).symbols;
  } catch {
    return null;
  }
}
