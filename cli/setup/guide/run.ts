import { posix } from "node:path";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { chooseStyler, type Paint, supportsCursorMovement } from "../../lib/kit/text/style.ts";
import { fitText, getHelpWidth, wrapText } from "../../lib/kit/text/wrap_text.ts";
import {
  countMatchingHeadings,
  extractText,
  listElements,
  listRows,
  parsePage,
  selectBlocks,
} from "./markdown.ts";
import { findPage, isMarkdown } from "./page_paths.ts";
import { guideCommand, PageRenderer } from "./page_renderer.ts";
import type { Manual } from "./read_pages.ts";
import { packManual } from "./read_pages.ts" with { type: "macro" };

const json = Bun.gunzipSync(Uint8Array.fromBase64(packManual()));
const { contents, pages }: Manual = JSON.parse(new TextDecoder().decode(json));

const markdownPages = Object.keys(pages).filter(isMarkdown);

/** Maximum text width, in columns. Longer lines are hard to read. */
const widthMax = 110;

/** Prints a page of the manual, or the list of pages if no name is given. */
export async function runGuide(name: string | undefined, terms: readonly string[]): Promise<void> {
  const width = Math.min(getHelpWidth(), widthMax);
  const paint = chooseStyler(supportsCursorMovement());
  const text = name === undefined ? renderContents(width, paint) : renderPage(name, terms, width, paint);
  const isLong = supportsCursorMovement() && text.split("\n").length > process.stdout.rows;
  if (!isLong || !await showInPager(text)) writeOut(text);
}

/** @returns The pages, in the groups of the table of contents. */
export function renderContents(width: number, paint: Paint): string {
  const start = Math.max(...markdownPages.map((name) => name.length)) + 4;
  const blocks = parsePage(contents);
  const groups = blocks.flatMap((block, at) => {
    const rows = block.type === "table" ? listRows(block).slice(1) : [];
    const lines = rows.flatMap(([link, about]) => {
      const name = findPage(posix.join("docs", listElements(link)[0].props.href ?? ""));
      if (name === undefined) return [];
      const text = wrapText(extractText(about).trim(), width - start).join(`\n${" ".repeat(start)}`);
      const gap = name.length + 4 > start ? `\n${" ".repeat(start)}` : "";
      return `  ${paint("cyan", name.padEnd(start - 2))}${gap}${text}\n`;
    });
    return lines.length === 0 ? [] : `${paint("bold", `${extractText(blocks[at - 1])}:`)}\n${lines.join("")}`;
  });
  const examples = `With terms, it prints only the parts of the page that contain them.

Examples:
  $ ${guideCommand} tutorial
  $ ${guideCommand} keys syncLimit\n`;
  return [`Usage: ${guideCommand} [page] [terms...]\n`, ...groups, fitText(examples, width)].join("\n");
}

/**
 * @param terms If there are any, only the sections and rows that have them.
 * @throws {CliError} If there is no such page, or it lacks the terms.
 */
export function renderPage(name: string, terms: readonly string[], width: number, paint: Paint): string {
  if (!Object.hasOwn(pages, name)) {
    const advice = suggestOtherPages([name, ...terms]);
    throw wrongUsage(
      `the manual has no page ${quoteForShell(name)}. "${guideCommand}" lists the pages${advice}`,
    );
  }
  if (!isMarkdown(name)) {
    if (terms.length > 0) throw wrongUsage(`${name} is a file, and is printed whole: leave out the terms`);
    return pages[name];
  }
  const page = parsePage(pages[name]);
  const blocks = terms.length === 0 ? page : selectBlocks(page, terms);
  if (blocks.length === 0) {
    throw failure(`the page ${name} does not contain "${terms.join(" ")}"${suggestOtherPages(terms)}`);
  }
  return new PageRenderer(name, paint).render(blocks, width);
}

/**
 * @returns A message suffix listing the commands for other pages that contain the terms; "" if none does.
 *   Pages whose headings contain them come first.
 */
function suggestOtherPages(terms: readonly string[]): string {
  const calls = markdownPages.map((name) => ({ name, page: parsePage(pages[name]) }))
    .filter(({ page }) => selectBlocks(page, terms).length > 0)
    .map(({ name, page }) => ({ name, headings: countMatchingHeadings(page, terms) }))
    .sort((one, other) => other.headings - one.headings)
    .map(({ name }) => `\n  ${guideCommand} ${name} ${terms.map(quoteForShell).join(" ")}`);
  return calls.length === 0 ? "" : `. Found in:${calls.join("")}`;
}

/** @returns False if there is no pager, or it has failed. */
async function showInPager(text: string): Promise<boolean> {
  const pager = process.env.PAGER ?? (Bun.which("less") === null ? "" : "less");
  if (pager === "" || Bun.which("sh") === null) return false;
  // Ignore Ctrl-C: the pager controls the terminal and handles it.
  process.on("SIGINT", () => {});
  const child = Bun.spawn(["sh", "-c", pager], {
    stdio: [new Blob([text]), "inherit", "inherit"],
    // The option R makes `less` show colours.
    env: { ...process.env, LESS: `${process.env.LESS ?? "-FX"} -R` },
  });
  return await child.exited === 0 || child.signalCode !== null;
}
