import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { noticesText } from "../../../packaging/notices.ts";
import { runtimeParts } from "../../../packaging/parts_list.ts";
import { root } from "../../../packaging/repository.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

slowTest("each part under MIT or BSD has a copyright line and the text of its licence", async () => {
  const sections = (await noticesText()).split(/^={80}\n/m).filter((text) =>
    /^.*\(.*\b(?:MIT|BSD)\b/.test(text)
  );
  expect(sections.length).toBeGreaterThan(20);
  const isWhole = (text: string) => /copyright (?:\(c\)|©|\d|[A-Z])/i.test(text) && /AS\s+IS/.test(text);
  expect(sections.filter((text) => !isWhole(text)).map((text) => text.split("\n")[0])).toEqual([]);
});

test("each work that Bun's manual lists is a part, and has no version if it is not linked", () => {
  const page = readFileSync(join(root, "node_modules/bun-types/docs/project/license.mdx"), "utf8");
  const rows = page.replace(/## Polyfills[^]*?(?=## )/, "").split("\n").filter((line) =>
    /^\|.*\]\(/.test(line)
  );
  expect(rows.length).toBeGreaterThan(30);
  const normalize = (name: string) => name.toLowerCase().replace(/'s io code|^lib|[^a-z]/g, "");
  const wrong = rows.filter((row) => {
    const name = normalize(/\[`?(.*?)`?\]/.exec(row)![1]);
    const part = runtimeParts.find((part) =>
      [part.name, part.externalReferences![0].url.split("/").at(-1)!].map(normalize).includes(name)
    );
    return part === undefined || (row.includes("not linked") && part.version !== undefined);
  });
  expect(wrong).toEqual([]);
});
