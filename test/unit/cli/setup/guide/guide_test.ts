import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "bun:test";
import { loadCommands, manualPages } from "../../../../../cli/command_table.ts";
import { colored, plain } from "../../../../../cli/lib/kit/text/style.ts";
import { toGuideArguments } from "../../../../../cli/setup/guide/command.ts";
import { parsePage, selectBlocks } from "../../../../../cli/setup/guide/markdown.ts";
import { isMarkdown, locatePage } from "../../../../../cli/setup/guide/page_paths.ts";
import { PageRenderer } from "../../../../../cli/setup/guide/page_renderer.ts";
import { listPages, readManual } from "../../../../../cli/setup/guide/read_pages.ts";
import { renderContents, renderPage } from "../../../../../cli/setup/guide/run.ts";
import { root } from "../../../../../packaging/repository.ts";

const { pages } = readManual();

/** The product's code, without comments. */
const sources = ["cli", "src", "packaging/npm"]
  .flatMap((folder) => [...new Bun.Glob(`${folder}/**/*.{ts,sh}`).scanSync(root)])
  .map((file) => readFileSync(join(root, file), "utf8").replace(/^\s*(?:\/\/|\/\*|\*).*$/gm, "")).join("\n");

const findAll = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, found]) => found);

describe("a page", () => {
  const page = parsePage(`# Title
<!-- a comment -->

See [the keys](keys.md#clients), [below](#second-part) and [figures](../performance.md).

## First

| key | meaning |
| --- | --- |
| \`tickTime\` | length of a tick, which is the unit of all timeouts |
| \`snapCount\` | txns between snapshots |

## Second part

1. Wait a \`tick\`.

### Details

| a long title of a column | default | meaning |
| --- | --- | --- |
| one | | the first of all the rows |
`);
  const render = (...terms: string[]) =>
    new PageRenderer("own", plain).render(terms.length === 0 ? page : selectBlocks(page, terms), 44);

  test("fits the width, and shows links as commands", () => {
    expect(render()).toBe(`Title
=====

See the keys (zoon help guide keys clients),
below (zoon help guide own second-part) and
figures (in the sources:
docs/performance.md).

First
-----

key        meaning
---------  ---------------------------------
tickTime   length of a tick, which is the
           unit of all timeouts
snapCount  txns between snapshots

Second part
-----------

1. Wait a \`tick\`.

Details
.......

a long title of a column: one
    meaning: the first of all the rows
`);
  });

  test("shows only the rows and sections that have the terms", () => {
    expect(render("TICK")).toMatch(/^First\n[^]*tickTime[^]*Second part\n[^]*Wait a `tick`.\n$/);
    expect(render("TICK")).not.toContain("snapCount");
    expect(render("between", "snapcount")).toMatch(/^First\n[^]*\nsnapCount +txns between snapshots\n$/);
    for (const term of ["second-part", "part"]) expect(render(term)).toMatch(/^Second part\n[^]*rows\n$/);
  });
});

describe("the manual", () => {
  test("lists each page once, the user's first", () => {
    const listed = findAll(renderContents(80, plain), /^ {2}([a-z]\S*)\s/gm);
    expect(listed.slice(0, 7)).toEqual([
      "install",
      "tutorial",
      "server",
      "ensemble",
      "shell",
      "bench",
      "client",
    ]);
    expect(listed.toSorted()).toEqual(listPages());
  });

  test.each(listPages().filter(isMarkdown))("%s fits 80 columns, and its links open", (name) => {
    const text = renderPage(name, [], 80, plain);
    // A single word cannot be broken, nor can every line of code.
    const isWhole = (line: string) => /^ *\S+$|^ *\x1b\[36m[^\x1b]*\x1b\[39m$/.test(line);
    const lines = renderPage(name, [], 80, colored).split("\n").filter((line) => !isWhole(line));
    expect(lines.filter((line) => Bun.stringWidth(line) > 80)).toEqual([]);
    expect(text).not.toMatch(/\x1b|```|\.md[#)]\w/);
    for (const [, page, anchor] of text.matchAll(/\(zoon help guide ([\w-]+)(?:\s+([\w-]+))?\)/g)) {
      const ids = parsePage(pages[page]).map(({ props }) => props.id);
      if (anchor !== undefined) expect(ids).toContain(anchor);
    }
  });

  test("shows a link to the changelog or to a file as a command, and links from the changelog too", () => {
    const render = (name: string) => renderPage(name, [], 10_000, plain);
    expect(render("operations")).toContain("(zoon help guide changelog upgrade-steps)");
    expect(render("deploy")).toContain("(zoon help guide alerts.yml)");
    expect(render("changelog")).toContain("(zoon help guide operations upgrade)");
  });

  test("sends its reader to the sources only for background, and for the library", () => {
    const text = listPages().filter(isMarkdown).map((name) => renderPage(name, [], 10_000, plain)).join("");
    const paths = findAll(text, /in the sources: ([^)]+)/g);
    expect(paths).toContain("docs/performance.md");
    expect(paths.filter((path) => !/^(?:docs|examples|test)\//.test(path))).toEqual([]);
  });

  test("has each file of the manifests for Kubernetes", () => {
    const files = [...new Bun.Glob("packaging/kubernetes*/*.yaml").scanSync(root)];
    expect(files.length).toBeGreaterThan(0);
    expect(listPages().map((name) => join(locatePage(name)))).toEqual(expect.arrayContaining(files));
  });

  test("prints no part of a file, which somebody might install", () => {
    expect(() => renderPage("alerts.yml", ["disk"], 80, plain)).toThrow("alerts.yml is a file");
  });

  test("says where else a word is, if a page or a word is missing", () => {
    expect(() => renderPage("syncLimit", [], 80, plain)).toThrow("\n  zoon help guide keys syncLimit");
    expect(() => renderPage("json", ["syncLimit"], 80, plain)).toThrow("\n  zoon help guide keys syncLimit");
    expect(() => renderPage("constructor", [], 80, plain)).toThrow("the manual has no page constructor");
  });

  test("lists first the pages whose headings have the word", () => {
    expect(() => renderPage("quorum", [], 80, plain)).toThrow("Found in:\n  zoon help guide damage quorum\n");
  });

  test("opens with and without the word guide", () => {
    expect(toGuideArguments(["guide", "keys", "x"])).toEqual(["help guide", "keys", "x"]);
    expect(toGuideArguments(["exit-codes"])).toEqual(["help guide", "exit-codes"]);
    expect(toGuideArguments(["serer"])).toBeNull();
  });

  test("has each page that a message names, and no message names a file of it", () => {
    const named = [...findAll(sources, /help guide ([a-z](?:[\w./-]*\w)?)/g), ...Object.keys(manualPages)];
    expect(named).toContain("members");
    expect(named.filter((name) => !Object.hasOwn(pages, name))).toEqual([]);
    expect(sources.match(/docs\/[\w/-]+\.md/g)).toBeNull();
  });

  test("has each variable that the code reads, and no other", () => {
    const used = new Set([
      ...findAll(sources, /\benv(?:ironment)?(?:\.|\[")([A-Z][A-Z_\d]+)\b/g),
      ...findAll(sources, /\{([^{}]*)\} = (?:process\.)?env\b/g).flatMap((names) =>
        findAll(names, /\b([A-Z_]{2,})\b/g)
      ),
      ...findAll(sources, /\b(ZOO(?:N|KEEPER)?_[A-Z_\d]+|[A-Z_]*(?:JVMFLAGS|_OPTS|JAVA\w*_OPTIONS))\b/g),
    ]);
    // Three are constants of the build, and the last is an argument in the help.
    for (const name of ["NODE_ENV", "ZOON_COMMIT", "ZOON_COMMIT_DATE", "ZOO_CFG"]) used.delete(name);
    const listed = findAll(pages.environment, /`([A-Z_][A-Z_\d]+…?)[`=]/g);
    const isListed = (name: string) =>
      listed.some((each) => each.endsWith("…") ? name.startsWith(each.slice(0, -1)) : each === name);
    expect([...used]).toEqual(expect.arrayContaining(["ZOON_CA", "EDITOR", "LOCALAPPDATA", "KAFKA_OPTS"]));
    expect([...used].filter((name) => !isListed(name))).toEqual([]);
    expect(listed.filter((name) => !sources.includes(name.replace("…", "")))).toEqual([]);
  });

  test("names each command that has --json", async () => {
    const commands = Object.values((await loadCommands()).groups).flat();
    const withJson = commands.filter(({ options }) => options.some(({ long }) => long === "--json"));
    expect(withJson.length).toBeGreaterThan(10);
    expect(withJson.map((each) => each.name()).filter((name) => !pages.json.includes(`\`${name}\``))).toEqual(
      [],
    );
  });
});
