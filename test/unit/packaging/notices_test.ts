import { expect } from "bun:test";
import { noticesText } from "../../../packaging/notices.ts";
import { slowTest } from "../../kit/quick_run.ts";

slowTest("each part under MIT or BSD has a copyright line and the text of its licence", async () => {
  const sections = (await noticesText()).split(/^={80}\n/m).filter((text) =>
    /^.*\(.*\b(?:MIT|BSD)\b/.test(text)
  );
  expect(sections.length).toBeGreaterThan(20);
  const isWhole = (text: string) => /copyright (?:\(c\)|©|\d|[A-Z])/i.test(text) && /AS\s+IS/.test(text);
  expect(sections.filter((text) => !isWhole(text)).map((text) => text.split("\n")[0])).toEqual([]);
});
