import { expect } from "bun:test";
import { writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { slowTest } from "../../test/kit/runner/quick_run.ts";
import { makeTempDir } from "../../test/kit/processes/temporary.ts";
import { findMisplacedTags } from "../doc_tags.ts";

slowTest("a tag inside a line is found, if users see its comment", () => {
  const directory = makeTempDir();
  const shown = [
    "/** Reads. @throws {Error} */ export function afterText(): void {}",
    "/** @returns One. @throws {Error} */ export function afterTag(): number { return 1; }",
    "export interface Members {",
    "  /** Reads. @param path A path. */ read(path: string): void;",
    "}",
    "/** @throws {Error} See {@link afterText}, `a @b` or me@example.com. */ export function fine(): void {}",
    "/** Reads. @throws {Error} */ export function internal(): void {}",
  ];
  writeFileSync(join(directory, "a.ts"), shown.join("\n"));
  const entry = join(directory, "entry.ts");
  writeFileSync(entry, 'export { afterTag, afterText, fine, type Members } from "./a.ts";');
  const found = findMisplacedTags([entry]).map(({ file, line, tag }) => `${basename(file)}:${line} ${tag}`);
  expect(found.sort()).toEqual(["a.ts:1 @throws", "a.ts:2 @throws", "a.ts:4 @param"]);
});
