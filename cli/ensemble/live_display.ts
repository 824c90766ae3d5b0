import type { Paint } from "../lib/kit/text/style.ts";
import { wrapIndented } from "../lib/kit/text/wrap_text.ts";
import { type Banner, formatBanner } from "./banner.ts";
import { formatEventLines } from "./event_text.ts";
import type { Display, LauncherEvent } from "./launcher_event.ts";
import { formatServerTable } from "../lib/local_ensemble/server_table.ts";
import type { LocalServerView } from "../lib/local_ensemble/control_protocol.ts";

/** A terminal that shows a live table. */
export interface Terminal {
  write(text: string): void;
  readonly columns: number;
  readonly rows: number;
}

/**
 * Shows a table of the servers that is updated in place, and above it a line for each event. A terminal with
 * too few rows shows only the lines.
 */
export class LiveDisplay implements Display {
  readonly #terminal: Terminal;
  readonly #paint: Paint;
  readonly #banner: Banner;
  readonly #wallMs: () => number;
  #isReady = false;
  #servers: readonly LocalServerView[] = [];
  /** The table on the screen. */
  #drawn: readonly string[] = [];

  constructor(
    terminal: Terminal,
    { paint, banner, wallMs }: { paint: Paint; banner: Banner; wallMs: () => number },
  ) {
    this.#terminal = terminal;
    this.#paint = paint;
    this.#banner = banner;
    this.#wallMs = wallMs;
  }

  reportEvent(event: LauncherEvent): void {
    const options = { paint: this.#paint, width: this.#terminal.columns - 1 };
    if (event.event === "ready") {
      this.#isReady = true;
      return this.#redraw(formatBanner(this.#banner, event, options));
    }
    // The table shows the progress of the start. Event lines would push the banner off the screen.
    const isStart = event.event === "ensemble" ||
      (event.event === "server" && !this.#isReady && event.server.state !== "down");
    if (isStart) return;
    const lines = formatEventLines(event, { ...options, wallMs: this.#wallMs() });
    this.#redraw(lines.flatMap((line) => wrapIndented(line, options.width)));
  }

  show(servers: readonly LocalServerView[]): void {
    this.#servers = servers;
    if (!Bun.deepEquals(this.#formatTableLines(), this.#drawn)) this.#redraw([]);
  }

  /** The size of the terminal has changed. */
  onResize(): void {
    this.#redraw([]);
  }

  /** Erases the table on the screen, then prints the lines of `above` and the current table. */
  #redraw(above: readonly string[]): void {
    const { columns } = this.#terminal;
    // If the terminal has become narrower, it has wrapped the lines.
    const countRows = (line: string) => Math.max(1, Math.ceil(Bun.stringWidth(line) / columns));
    const rows = this.#drawn.reduce((sum, line) => sum + countRows(line), 0);
    const table = this.#formatTableLines();
    const up = rows === 0 ? "" : `\x1b[${rows}A`;
    const text = [...above, ...table].map((line) => `${line}\x1b[K\n`).join("");
    this.#terminal.write(`${up}\r${text}\x1b[J`);
    this.#drawn = table;
  }

  #formatTableLines(): readonly string[] {
    if (this.#servers.length === 0) return [];
    const { columns, rows } = this.#terminal;
    // The last column stays free, as some terminals wrap a line that fills it.
    const lines = ["", ...formatServerTable(this.#servers, { width: columns - 1, paint: this.#paint })];
    return lines.length < rows ? lines : [];
  }
}
