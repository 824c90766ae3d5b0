/** Runs a program on a pseudo-terminal: keys go in, a screen comes out. */
import { onCleanUp } from "../runner/clean_up.ts";
import { Screen } from "./screen.ts";
import { within } from "../wait.ts";
import { reportToWatchdog } from "../runner/watchdog.ts";

/** A program on a terminal. */
export class TerminalRun {
  readonly screen: Screen;
  readonly #terminal: Bun.Terminal;
  readonly #process: Bun.Subprocess;
  readonly #decoder = new TextDecoder();
  #onChange = () => {};

  /** @param command The program and its words. */
  constructor(command: readonly string[], { columns, rows = 50, env = {}, cwd }: {
    readonly columns: number;
    readonly rows?: number;
    readonly env?: Record<string, string>;
    readonly cwd?: string;
  }) {
    this.screen = new Screen(columns);
    this.#terminal = new Bun.Terminal({
      cols: columns,
      rows,
      data: (_terminal, data) => {
        this.screen.write(this.#decoder.decode(data, { stream: true }));
        this.#onChange();
      },
    });
    this.#process = Bun.spawn([...command], {
      terminal: this.#terminal,
      cwd,
      env: { ...process.env, TERM: "xterm", ...env },
    });
    onCleanUp(() => this.#process.kill("SIGKILL"));
    void this.#process.exited.then(reportToWatchdog(this.#process.pid));
  }

  type(keys: string): void {
    this.#terminal.write(keys);
  }

  /** Tells the program that the window has a new size. The screen keeps its width. */
  resize(columns: number, rows = 50): void {
    this.#terminal.resize(columns, rows);
    this.signal("SIGWINCH");
  }

  /** Sends the program a signal. Keys such as Ctrl-C do not: this is not its controlling terminal. */
  signal(name: NodeJS.Signals): void {
    this.#process.kill(name);
  }

  /** Waits for a condition on the screen. On failure the error shows the screen. */
  async until(what: string, condition: (screen: Screen) => boolean): Promise<void> {
    const changed = Promise.withResolvers<void>();
    this.#onChange = () => {
      if (condition(this.screen)) changed.resolve();
    };
    this.#onChange();
    await within(() => `${what}. The screen:\n${this.screen.lines.join("\n")}`, changed.promise);
  }

  /** Waits for a line. */
  line(pattern: string | RegExp): Promise<void> {
    return this.until(
      `line ${pattern}`,
      ({ lines }) =>
        lines.some((line) => typeof pattern === "string" ? line === pattern : pattern.test(line)),
    );
  }

  get ended(): Promise<{ code: number }> {
    return this.#process.exited.then((code) => ({ code }));
  }

  async end(): Promise<void> {
    this.#process.kill();
    await this.#process.exited;
    this.#terminal.close();
  }
}
