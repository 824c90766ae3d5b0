#!/usr/bin/env bun
/**
 * Finds tags that `deno doc` shows as plain text in the library's documentation. It takes a tag only at the
 * start of a line. Comments that it does not show may have tags anywhere.
 */
import { execFileSync } from "node:child_process";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { bin, root } from "../packaging/repository.ts";
import { entryPoints } from "./layers.ts";

/** Any object in the output of `deno doc --json`. */
interface DocNode {
  /** The line counts from 0. */
  readonly location?: { readonly filename: string; readonly line: number };
  /** The text of a comment, or of one of its tags. */
  readonly doc?: unknown;
}

export interface MisplacedTag {
  /** The absolute path. */
  readonly file: string;
  /** Line of the declaration that the comment belongs to; 1 for the comment of a module. */
  readonly line: number;
  readonly tag: string;
}

const code = /```[^]*?```|`[^`]*`/g;
/** Neither `{@link …}` nor `user@host` is one. */
const blockTag = /(?<=^|\s)@[a-z]+/gi;

/** @throws {Error} If `deno doc` fails. */
export function findMisplacedTags(files: readonly string[]): MisplacedTag[] {
  // On stderr Deno warns of each file of Node's types that it cannot resolve.
  const json = execFileSync(bin("deno"), ["doc", "--json", ...files], {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 2 ** 28,
    stdio: "pipe",
  });
  const modules: Record<string, DocNode> = JSON.parse(json).nodes;
  const found = Object.entries(modules).flatMap(([filename, node]) =>
    listTagsInTexts(node, { filename, line: 0 })
  );
  // Several modules may export the same declaration.
  return [...new Map(found.map((each) => [JSON.stringify(each), each])).values()];
}

function listTagsInTexts(node: DocNode, outer: NonNullable<DocNode["location"]>): MisplacedTag[] {
  const { location = outer, doc } = node;
  const tags = typeof doc === "string" ? doc.replace(code, "").match(blockTag) ?? [] : [];
  const inner = Object.values(node).filter((value) => typeof value === "object" && value !== null);
  return [
    ...tags.map((tag) => ({ file: fileURLToPath(location.filename), line: location.line + 1, tag })),
    ...inner.flatMap((value) => listTagsInTexts(value, location)),
  ];
}

if (import.meta.main) {
  const found = findMisplacedTags(entryPoints);
  for (const { file, line, tag } of found) {
    console.error(`${relative(root, file)}:${line}: deno doc shows ${tag} as text: begin a new line with it`);
  }
  process.exit(found.length === 0 ? 0 : 1);
}
