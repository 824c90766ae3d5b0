/** Parses a page of the manual, and selects parts of it. */

/** A Markdown element. `type` is the name of the equivalent HTML tag. */
export interface Element {
  readonly type: string;
  readonly props: {
    readonly children?: readonly Content[];
    readonly id?: string;
    readonly href?: string;
    readonly alt?: string;
    readonly language?: string;
    readonly start?: number;
  };
}

export type Content = Element | string;

/** @returns The blocks of a page: headings, paragraphs, lists, tables and code. */
export function parsePage(markdown: string): Element[] {
  const page = Bun.markdown.react(markdown, undefined, { headings: { ids: true } }) as Element;
  // The pages use HTML only for comments.
  return listElements(page).filter(({ type }) => type !== "html");
}

export function listElements({ props }: Element): Element[] {
  return (props.children ?? []).filter((child) => typeof child !== "string");
}

/** @returns The rows of a table, each as its cells. The first row has the titles. */
export function listRows(table: Element): Element[][] {
  return listElements(table).flatMap(listElements).map(listElements);
}

export function extractText(content: Content): string {
  if (typeof content === "string") return content;
  const text = (content.props.children ?? []).map(extractText).join("");
  return content.type === "td" || content.type === "li" ? `${text} ` : text;
}

/** @returns 1 to 6 for a heading; Infinity for another block. */
function getHeadingLevel({ type }: Element): number {
  return /^h\d$/.test(type) ? Number(type[1]) : Infinity;
}

/** True if the text of these elements has all the terms, in any case. */
function containsTerms(parts: readonly Element[], terms: readonly string[]): boolean {
  const text = parts.map(extractText).join(" ").replaceAll("\n", " ").toLowerCase();
  return terms.every((term) => text.includes(term.toLowerCase()));
}

/** @returns How many headings of a page have all the terms. */
export function countMatchingHeadings(blocks: readonly Element[], terms: readonly string[]): number {
  return blocks.filter((block) => getHeadingLevel(block) < Infinity && containsTerms([block], terms)).length;
}

/**
 * Selects what has all the terms, in any case: whole sections if their heading has them, else the text of a
 * section and single rows of its tables. Terms that spell the anchor of a heading select only that section.
 */
export function selectBlocks(blocks: readonly Element[], terms: readonly string[]): Element[] {
  const hasTerms = (...parts: readonly Element[]) => containsTerms(parts, terms);
  const findEnd = (start: number, level: number) => {
    const end = blocks.findIndex((block, at) => at > start && getHeadingLevel(block) <= level);
    return end < 0 ? blocks.length : end;
  };
  const linked = blocks.findIndex((block) =>
    getHeadingLevel(block) > 1 && block.props.id === terms.join("-").toLowerCase()
  );
  if (linked >= 0) return blocks.slice(linked, findEnd(linked, getHeadingLevel(blocks[linked])));

  const selected: Element[] = [];
  for (let start = 0, end = 0; start < blocks.length; start = end) {
    const heading = blocks[start];
    const isWhole = getHeadingLevel(heading) > 1 && hasTerms(heading);
    end = findEnd(start, isWhole ? getHeadingLevel(heading) : 6);
    const body = blocks.slice(start + 1, end);
    const hasText = hasTerms(...body.filter(({ type }) => type !== "table"));
    const kept = isWhole
      ? body
      : body.flatMap((block) => block.type === "table" ? selectRows(block, hasTerms) : hasText ? block : []);
    if (kept.length > 0) selected.push(heading, ...kept);
  }
  return selected;
}

/** @returns The table with only the wanted rows; nothing if there are none. */
function selectRows(table: Element, isWanted: (row: Element) => boolean): Element[] {
  const [head, body] = listElements(table);
  const children = listElements(body).filter((row) => isWanted(row));
  if (children.length === 0) return [];
  return [{ type: "table", props: { children: [head, { type: "tbody", props: { children } }] } }];
}
