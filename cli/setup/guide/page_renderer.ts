/**
 * Lays a page out for a terminal. `Bun.markdown.ansi` does not do for the manual: it prints links as paths,
 * leaves long lines of code, and squeezes tables into columns that cut words.
 */
import { posix } from "node:path";
import { type Paint, plain, type Style } from "../../lib/kit/text/style.ts";
import { wrapCode, wrapIndented, wrapText } from "../../lib/kit/text/wrap_text.ts";
import { type Content, type Element, extractText, listElements, listRows } from "./markdown.ts";
import { findPage, locatePage } from "./page_paths.ts";

export const guideCommand = "zoon help guide";

const blockTypes = /^(?:h\d|p|ul|ol|pre|table|blockquote)$/;
const gap = "  ";
/** Placeholder for a non-breaking space. */
const fixedBlank = "\u00a0";

export class PageRenderer {
  readonly #page: string;
  readonly #paint: Paint;

  /** @param page Name of the page, where its links start from. */
  constructor(page: string, paint: Paint) {
    this.#page = page;
    this.#paint = paint;
  }

  render(blocks: readonly Element[], width: number): string {
    return `${this.#renderBlocks(blocks, width).join("\n").replaceAll(fixedBlank, " ")}\n`;
  }

  #renderBlocks(blocks: readonly Element[], width: number): string[] {
    return blocks.flatMap((block) => ["", ...this.#renderBlock(block, width)]).slice(1);
  }

  #renderBlock(block: Element, width: number): string[] {
    switch (block.type) {
      case "p":
        return wrapText(this.#renderInline(block), width);
      case "ul":
      case "ol":
        return this.#renderList(block, width);
      case "pre":
        return this.#renderCode(block, width);
      case "table":
        return renderTable(this.#renderCells(block), width);
      case "blockquote":
        return indent(this.#renderBlocks(listElements(block), width - 4), "    ");
      default: {
        const lines = wrapText(extractText(block), width);
        const rule = { h1: "=", h2: "-" }[block.type] ?? ".";
        return [...lines.map((line) => this.#paint("bold", line)), rule.repeat(measureMaxWidth(lines))];
      }
    }
  }

  #renderList(list: Element, width: number): string[] {
    return listElements(list).flatMap((item, index) => {
      const mark = list.type === "ul" ? "- " : `${(list.props.start ?? 1) + index}. `;
      // The parser wraps an item's text in a paragraph only if the list contains blank lines.
      const isBlock = (child: Content) => typeof child !== "string" && blockTypes.test(child.type);
      const children = (item.props.children ?? []).filter((child) => !isBlock(child));
      const blocks = listElements(item).filter(isBlock);
      if (children.length > 0) blocks.unshift({ type: "p", props: { children } });
      const [first, ...rest] = this.#renderBlocks(blocks, width - mark.length);
      return [mark + first, ...indent(rest, " ".repeat(mark.length))];
    });
  }

  #renderCode(block: Element, width: number): string[] {
    const { language = "text" } = block.props;
    const lines = extractText(block).trimEnd().split("\n");
    // The last line of a here-document does not work if it is indented.
    const margin = lines.includes("EOF") ? "" : "  ";
    const isOutput = language === "text" || language === "console";
    const wrapped = lines.flatMap((line) =>
      isOutput ? wrapIndented(margin + line, width) : wrapCode(margin + line, width, language)
    );
    return wrapped.map((line) => isOutput ? line.trimEnd() : this.#paint("cyan", line.trimEnd()));
  }

  #renderCells(table: Element): string[][] {
    return listRows(table).map((row, index) =>
      row.map((cell) =>
        index === 0 ? this.#paintWords("bold", extractText(cell)) : this.#renderInline(cell, true).trim()
      )
    );
  }

  /** @param isCell In a table, code needs no quotes to stand out. */
  #renderInline(content: Content, isCell = false): string {
    if (typeof content === "string") return content.replaceAll("\n", " ");
    const { type, props } = content;
    const text = (props.children ?? []).map((child) => this.#renderInline(child, isCell)).join("");
    switch (type) {
      case "code":
        return this.#paint === plain && !isCell ? `\`${text}\`` : this.#paintWords("cyan", text);
      case "strong":
      case "em":
        return this.#paintWords("bold", text);
      case "img":
        return `[Picture: ${props.alt}]`;
      case "a":
        return `${text} (${this.#paintWords("green", this.#describeLink(props.href ?? ""))})`;
      default:
        return text;
    }
  }

  /** @returns The command that shows a linked manual page; for any other link, its URL or path. */
  #describeLink(href: string): string {
    if (/^\w+:/.test(href)) return href;
    const [file, anchor] = href.split("#");
    const path = posix.join(locatePage(this.#page), "..", file);
    const page = file === "" ? this.#page : findPage(path);
    if (page === undefined) return `in the sources: ${path}`;
    const command = `${guideCommand} ${page}`;
    return command.replaceAll(" ", fixedBlank) + (anchor === undefined ? "" : ` ${anchor}`);
  }

  /** Colours each word separately, so that no colour continues past the end of a line. */
  #paintWords(style: Style, text: string): string {
    return text.replace(/[^ ]+/g, (word) => this.#paint(style, word));
  }
}

/**
 * Lays a table out in columns if that leaves its last column enough room. Otherwise each row becomes a
 * paragraph.
 */
function renderTable([titles, ...rows]: readonly string[][], width: number): string[] {
  const widths = titles.map((title, column) => measureMaxWidth([title, ...rows.map((row) => row[column])]));
  const lastWidth = widths.pop()!;
  const lastStart = widths.reduce((sum, each) => sum + each + gap.length, 0);
  if (lastStart + lastWidth > width && lastStart > width / 2) {
    return rows.flatMap((row) => ["", ...renderRecord(titles, row, width)]).slice(1);
  }
  const rules = [...widths, Math.min(lastWidth, width - lastStart)].map((each) => "-".repeat(each));
  return [titles, rules, ...rows].flatMap((row) => {
    const start = widths.map((each, at) => row[at] + " ".repeat(each - Bun.stringWidth(row[at])) + gap);
    const [first, ...rest] = wrapText(row.at(-1)!, width - lastStart);
    return [(start.join("") + first).trimEnd(), ...indent(rest, " ".repeat(lastStart))];
  });
}

/** Renders a table row as `title: cell` lines. All cells but the first are indented. */
function renderRecord(titles: readonly string[], row: readonly string[], width: number): string[] {
  return row.flatMap((cell, column) => {
    if (cell === "") return [];
    const text = titles[column] === "" ? cell : `${titles[column]}: ${cell}`;
    if (column === 0) return wrapText(text, width);
    const [first, ...rest] = wrapText(text, width - 6);
    return [`    ${first}`, ...indent(rest, "      ")];
  });
}

function indent(lines: readonly string[], margin: string): string[] {
  return lines.map((line) => line === "" ? line : margin + line);
}

/** @returns The width of the longest text. */
function measureMaxWidth(texts: readonly string[]): number {
  return Math.max(...texts.map((text) => Bun.stringWidth(text)));
}
