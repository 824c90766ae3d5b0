/** Checks the pages without running anything: their links, their index, and the README's figures. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { expect, test } from "bun:test";
import { readmeFile, readmeWithHeadline } from "../../bench/headline.ts";
import { root } from "../../packaging/repository.ts";

const pagesIn = (directory: string, recursive: boolean) =>
  readdirSync(join(root, directory), { recursive, encoding: "utf8" })
    .filter((name) => name.endsWith(".md")).map((name) => join(root, directory, name));
const docs = pagesIn("docs", true);
const pages = [...pagesIn(".", false), ...docs, ...pagesIn("examples/service", false)];

const proseOf = (page: string) => readFileSync(page, "utf8").replace(/^ *```[^]*?^ *```$/gm, "");

/** @returns The links of a page to files of the repository. */
function linksOf(page: string) {
  return [...proseOf(page).matchAll(/(?<!\\)\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)]
    .map(([text, path, anchor]) => ({
      text,
      file: path === "" ? page : resolve(dirname(page), path),
      anchor,
    }));
}

/** @returns The anchors that GitHub gives the headings of a page. */
function anchorsOf(page: string): string[] {
  const seen = new Map<string, number>();
  return [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, title]) => {
    const anchor = title.toLowerCase().replace(/[^\p{L}\p{N}_ -]/gu, "").replaceAll(" ", "-");
    const earlier = seen.get(anchor) ?? 0;
    seen.set(anchor, earlier + 1);
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

test("each link leads to a file and a heading that exist", () => {
  const anchors = new Map(pages.map((page) => [page, anchorsOf(page)]));
  const broken = pages.flatMap((page) =>
    linksOf(page)
      .filter(({ file, anchor }) =>
        anchor === undefined ? !existsSync(file) : !anchors.get(file)?.includes(anchor)
      )
      .map(({ text }) => `${relative(root, page)}: ${text}`)
  );
  expect(broken).toEqual([]);
});

test("docs/README.md lists every page", () => {
  const index = join(root, "docs", "README.md");
  const listed = new Set([index, ...linksOf(index).map(({ file }) => file)]);
  expect(docs.filter((page) => !listed.has(page))).toEqual([]);
});

test("no shell block has a #, which starts no comment in interactive zsh", () => {
  const found = pages.flatMap((page) =>
    [...readFileSync(page, "utf8").matchAll(/^ *```(?:sh|bash|zsh|console)\b([^]*?)^ *```$/gm)]
      .flatMap(([, block]) => block.split("\n").filter((line) => line.includes("#")))
      .map((line) => `${relative(root, page)}: ${line}`)
  );
  expect(found).toEqual([]);
});

test("the guarantees name checkers that the simulator runs", () => {
  const checkers = readFileSync(join(root, "test/simulation/checkers/all_checkers.ts"), "utf8");
  const named = proseOf(join(root, "docs/guide/guarantees.md")).match(/(?<=`)(?:[A-Z][a-z]+){2,}(?=`)/g)!;
  expect(named.filter((name) => !checkers.includes(`new ${name}(`))).toEqual([]);
});

test("the README has the figures of docs/performance.md", () => {
  expect(readFileSync(readmeFile, "utf8"), "run: bun bench/headline.ts").toBe(readmeWithHeadline());
});
