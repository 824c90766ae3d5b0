/**
 * Kills a command if zoon itself is killed, so that the work does not go on without its lock.
 *
 * The kernel's parent-death signal would reach only the command's first process. So a small shell waits at a
 * pipe from zoon, which closes however zoon ends. It then freezes the command's process group, lets
 * `zoon kill-command` kill the other groups, and kills the first one.
 *
 * The guard learns the command's id only after its start, and misses it if zoon is killed in between. A shell
 * in front of the command would close that gap, but would drop variables with names such as `a.b`.
 */
import { quoteForShell } from "../kit/text/shell_word.ts";
import { getOwnCommand } from "../kit/self.ts";

/** The guard's script. It gets zoon's name from a variable, so that `pkill -f zoon` does not match it. */
const script = `trap '' HUP INT TERM
read -r pid || exit
read -r _
kill -s STOP -- "-$pid"
eval "$KILL_COMMAND $pid"
kill -s KILL -- "-$pid"`;

export class CommandGuard implements Disposable {
  readonly #shell: Bun.Subprocess<"pipe", "ignore", "ignore">;

  /** Starts the guard. Call it before the command starts. @returns Null if the system has no shell. */
  static start(): CommandGuard | null {
    try {
      return new CommandGuard();
    } catch {
      return null;
    }
  }

  private constructor() {
    this.#shell = Bun.spawn(["/bin/sh", "-c", script], {
      stdio: ["pipe", "ignore", "ignore"],
      env: { KILL_COMMAND: [...getOwnCommand(), "kill-command"].map(quoteForShell).join(" ") },
      // The guard gets its own process session, so that it survives a signal to zoon's process group.
      detached: true,
    });
    this.#shell.unref();
  }

  watch(pid: number): void {
    void this.#shell.stdin.write(`${pid}\n`);
    void this.#shell.stdin.flush();
  }

  /** Ends the guard, and leaves the command alone. */
  [Symbol.dispose](): void {
    this.#shell.kill("SIGKILL");
  }
}
