import { isatty } from "node:tty";
import { writeErr } from "../../lib/kit/output.ts";
import { Progress } from "../../lib/kit/text/progress.ts";
import { cut } from "../../lib/kit/text/table.ts";
import type { LoadPlan } from "../load/plan.ts";
import { Tally } from "../load/tally.ts";
import type { Interval } from "../outcome.ts";
import { countText, milliseconds, secondsText } from "./numbers.ts";
import { bar } from "./plots.ts";
import { counted } from "../../lib/kit/text/quantities.ts";

const barRoom = 20;
/** Rate and percentile cover this time. A request that has waited longer is shown. */
const recentMs = 1_000;

/** The progress line of a load: progress, rate, latency and errors. */
export class LiveLine {
  readonly #progress: Progress;
  readonly #columns: () => number;
  #recent: Interval[] = [];
  #done = 0;
  #errors = 0;

  /** @param write Where the line goes; null shows nothing. */
  constructor(write: ((text: string) => void) | null, now: () => number, columns: () => number) {
    this.#progress = new Progress(write, now);
    this.#columns = columns;
  }

  static onStandardError(): LiveLine {
    const isScreen = isatty(2) && process.env.TERM !== "dumb";
    return new LiveLine(
      isScreen ? writeErr : null,
      () => performance.now(),
      () => process.stderr.columns || 80,
    );
  }

  /** Shows the progress of the preparation. */
  show(what: string, part: number): void {
    this.#progress.update(() => cut(`${what}  [${bar(part, barRoom)}]`, this.#columns() - 1));
  }

  onInterval(
    what: string,
    interval: Interval,
    { durationMs, ops }: Pick<LoadPlan, "durationMs" | "ops">,
  ): void {
    const { atMs, tally } = interval;
    this.#recent = [...this.#recent.filter((each) => atMs - each.atMs < recentMs), interval];
    this.#done += tally.done;
    this.#errors += tally.failed;
    const part = Math.min(1, ops === null ? atMs / durationMs : (this.#done + this.#errors) / ops);
    this.#progress.update(() => {
      const recent = Tally.of(this.#recent.map((each) => each.tally));
      const parts = [
        `${what}  [${bar(part, barRoom)}] ${String(Math.floor(part * 100)).padStart(3)}%`,
        `${countText(recent.done * 1000 / Math.max(1, Math.min(recentMs, atMs)))}/s`,
        tally.waitingMs >= recentMs
          ? `no reply for ${secondsText(tally.waitingMs)}`
          : `p99 ${milliseconds(recent.quantileMs(0.99))} ms`,
        ...this.#errors > 0 ? [counted(this.#errors, "error")] : [],
      ];
      return cut(parts.join("  "), this.#columns() - 1);
    });
  }

  /** Wipes the line, and starts again for the next load. */
  end(): void {
    this.#progress.clear();
    this.#recent = [];
    this.#done = this.#errors = 0;
  }
}
