/** Reads docs/guide. Imported as macros, these functions put their results into the executable. */
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

const docs = join(import.meta.dir, "../../../docs");

/** @returns The names of the manual's pages, such as `tutorial`. */
export function listPages(): string[] {
  const files = readdirSync(join(docs, "guide")).filter((file) => file.endsWith(".md"));
  return files.map((file) => basename(file, ".md")).sort();
}

/** The Markdown of the table of contents, and of each page by its name. */
export interface Manual {
  readonly contents: string;
  readonly pages: Readonly<Record<string, string>>;
}

export function readManual(): Manual {
  const read = (file: string) => readFileSync(join(docs, file), "utf8");
  return {
    contents: read("README.md"),
    pages: Object.fromEntries(listPages().map((name) => [name, read(`guide/${name}.md`)])),
  };
}

/**
 * @returns The manual as JSON, compressed by gzip, in Base64. The executable holds a string several times: in
 *   the code, the bytecode and the source map.
 */
export function packManual(): string {
  return Bun.gzipSync(JSON.stringify(readManual()), { level: 9 }).toBase64();
}
