/** Reads the manual. Imported as macros, these functions put their results into the executable. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { locatePage, otherPages } from "./page_paths.ts";

const root = join(import.meta.dir, "../../..");

/** @returns The names of the manual's pages, such as `tutorial`. */
export function listPages(): string[] {
  const files = readdirSync(join(root, "docs/guide")).filter((file) => file.endsWith(".md"));
  return [...files.map((file) => basename(file, ".md")), ...otherPages.keys()].sort();
}

/** The text of the table of contents, and of each page by its name. */
export interface Manual {
  readonly contents: string;
  readonly pages: Readonly<Record<string, string>>;
}

export function readManual(): Manual {
  const read = (file: string) => readFileSync(join(root, file), "utf8");
  return {
    contents: read(join("docs", "README.md")),
    pages: Object.fromEntries(listPages().map((name) => [name, read(locatePage(name))])),
  };
}

/**
 * @returns The manual as JSON, compressed by gzip, in Base64. The executable holds a string several times: in
 *   the code, the bytecode and the source map.
 */
export function packManual(): string {
  return Bun.gzipSync(JSON.stringify(readManual()), { level: 9 }).toBase64();
}
