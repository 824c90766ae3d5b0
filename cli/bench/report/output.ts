import { accessSync, constants, existsSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import { writeAll, writeErr } from "../../lib/kit/output.ts";
import { chooseStyler, supportsCursorMovement } from "../../lib/kit/text/style.ts";
import type { BenchFlags } from "../options.ts";
import { formatMarkdown, formatText, toSingleLine } from "./formats.ts";
import { formatHtml } from "./html.ts";
import type { Presentation } from "./presentation.ts";

export type OutputFlags = Pick<BenchFlags, "json" | "csv" | "markdown" | "ticks" | "html">;

/** Checks the `--html` file before the run. @throws {CliError} If the file cannot be written. */
export function checkHtmlFileWritable({ html }: OutputFlags): void {
  if (html === undefined) return;
  try {
    if (html === "" || statSync(html, { throwIfNoEntry: false })?.isDirectory()) {
      throw new Error("name a file");
    }
    accessSync(existsSync(html) ? html : dirname(html), constants.W_OK);
  } catch (error) {
    throw wrongUsage(`--html: cannot write ${html}: ${describeFileError(error)}`);
  }
}

/**
 * Prints a report, and writes its page. With `--ticks` standard output has only JSON, and other formats go to
 * standard error.
 *
 * @param other The report in the formats that are not made from the presentation.
 * @throws {CliError} The page cannot be written.
 */
export function writeReport(
  flags: OutputFlags,
  presentation: Presentation,
  other: { readonly json: object; readonly csv?: string; readonly text?: Presentation },
): void {
  const write = (text: string) => writeAll(flags.ticks && !flags.json ? 2 : 1, text);
  const { decision, remarks, bottleneck } = presentation;
  const answer = [...presentation.details.flat(), ...presentation.answer].map(({ text }) => text);
  const judged = {
    ...decision && { decision, passed: decision === "pass" },
    answer,
    ...bottleneck && { bottleneck },
  };
  if (flags.json) write(`${JSON.stringify({ ...other.json, ...judged })}\n`);
  else if (flags.markdown) write(formatMarkdown(presentation));
  else if (flags.csv) {
    for (const line of [...remarks, bottleneck, ...answer].filter(Boolean)) {
      writeErr(`zoon: ${toSingleLine(line)}\n`);
    }
    write(other.csv!);
  } else {
    const screen = supportsCursorMovement();
    write(
      formatText(other.text ?? presentation, {
        paint: chooseStyler(screen),
        width: screen && process.stdout.columns || Infinity,
      }),
    );
  }
  try {
    if (flags.html !== undefined) writeFileSync(flags.html, formatHtml(presentation));
  } catch (error) {
    throw failure(`--html: cannot write ${flags.html}: ${describeFileError(error)}`);
  }
}
