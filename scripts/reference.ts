#!/usr/bin/env bun
/**
 * Writes docs/reference from the comments of the library. Run it after a change of the public API or its
 * comments: a test compares the two. `@ignore` in a comment keeps a declaration off the pages.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type Declaration,
  exportsOf,
  lookUp,
  membersOf,
  type Modules,
  nameOf,
  readModules,
} from "./declarations.ts";
import { root } from "../packaging/repository.ts";

const folder = join(root, "docs", "reference");

/** Each page has the name of its guide. */
const doors = [
  { file: "mod.ts", module: "zoon", page: "client.md" },
  { file: "recipes.ts", module: "zoon/recipes", page: "recipes.md" },
  { file: "testing.ts", module: "zoon/testing", page: "testing.md" },
];

const groups = ["Functions", "Classes", "Interfaces", "Types and constants", "Errors"] as const;

/** @returns The text of each page, by its path. */
export function referencePages(): Map<string, string> {
  const modules = readModules();
  const exported = new Set(doors.flatMap(({ file }) => exportsOf(modules, file)));
  return new Map(doors.map(({ file, module, page }) => {
    const entries = entriesOf(modules, exported, file);
    const filled = groups.map((title) => ({ title, own: entries.filter(({ group }) => group === title) }))
      .filter(({ own }) => own.length > 0);
    const parts = [
      `<!-- deno-fmt-ignore-file -->\n<!-- Made by scripts/reference.ts -->\n# Reference of \`${module}\``,
      `All that \`${module}\` exports. [The guide](../guide/${page}) shows how to use it.`,
      filled.map(({ title, own }) =>
        `- **${title}:** ${own.map(({ name }) => `[${name}](#${name.toLowerCase()})`).join(", ")}`
      ).join("\n"),
      ...filled.flatMap(({ title, own }) => [`## ${title}`, ...own.map(({ text }) => text)]),
    ];
    return [join(folder, page), `${parts.join("\n\n")}\n`];
  }));
}

interface Entry {
  readonly name: string;
  readonly group: typeof groups[number];
  readonly text: string;
}

/**
 * @returns The exports of a module by name, with the types that their signatures name and no module exports.
 */
function entriesOf(modules: Modules, exported: ReadonlySet<Declaration>, file: string): Entry[] {
  const shown = new Set(exportsOf(modules, file).filter(isPublic));
  const texts = new Map<Declaration, string>();
  // The loop also visits what it adds.
  for (const each of shown) {
    const { head, members } = outline(modules, exported, each);
    for (const { code, file } of [{ ...each, code: head }, ...members]) {
      const used = (code.match(/\b[A-Z]\w+/g) ?? []).flatMap((name) => lookUp(modules, file, name));
      for (const type of used) if (!exported.has(type)) shown.add(type);
    }
    const parts = [
      fenced(head),
      exported.has(each) ? "" : "Not exported by name.",
      markdownOf(each.comment),
      members.map(memberItem).join("\n"),
    ];
    texts.set(each, parts.filter((part) => part !== "").join("\n\n"));
  }
  return [...Map.groupBy(shown, (each) => nameOf(each)!)].map(([name, same]) => ({
    name,
    group: groupOf(same[0]),
    text: [`### ${name}`, ...same.map((each) => texts.get(each))].join("\n\n"),
  })).sort((a, b) => a.name.localeCompare(b.name, "en"));
}

/**
 * @returns The first line and the public members. A base that is not exported gives its members in place of
 *   its name.
 */
function outline(
  modules: Modules,
  exported: ReadonlySet<Declaration>,
  declaration: Declaration,
): { head: string; members: Declaration[] } {
  const all = membersOf(declaration);
  if (all === null) return { head: declaration.code.replace(/;$/, "").replace(/ +$/gm, ""), members: [] };
  const head = declaration.code.split("\n")[0].replace(/ \{$/, "");
  // Programs catch errors and do not make them.
  const isError = groupOf(declaration) === "Errors";
  const isMade = !isError && !head.startsWith("abstract");
  const isConstructor = ({ code }: Declaration) => code.startsWith("constructor(");
  const members = all.filter((each) =>
    isPublic(each) && (isMade || !isConstructor(each)) && !(isError && each.code.startsWith("name:"))
  );
  const [clause, baseName] = /(?<=^class \w+(?:<.*>)?) extends (\w+)(?:<\w+>)?/.exec(head) ?? [];
  const [base] = clause === undefined ? [] : lookUp(modules, declaration.file, baseName);
  if (base === undefined || exported.has(base)) return { head, members };
  const inherited = outline(modules, exported, base);
  return {
    head: head.replace(clause!, /(?<=class \w+) extends \w+/.exec(inherited.head)?.[0] ?? ""),
    members: [...members, ...inherited.members.filter((each) => !isConstructor(each))],
  };
}

function isPublic({ code, comment }: Declaration): boolean {
  return !/^(?:#|private |protected )/.test(code) && !comment.includes("@ignore");
}

function groupOf({ code }: Declaration): Entry["group"] {
  if (/^class \w+Error\b/.test(code)) return "Errors";
  if (/^(?:abstract )?class /.test(code)) return "Classes";
  if (code.startsWith("interface ")) return "Interfaces";
  return code.startsWith("function ") ? "Functions" : "Types and constants";
}

function memberItem({ code, comment }: Declaration): string {
  const signature = code.replace(/\/\*\*[^]*?\*\//g, "").replace(/\s+/g, " ").replace(/^readonly |;$/g, "")
    .replace(/^(\w+\?: .*) \| undefined$/, "$1");
  const text = markdownOf(comment).replace(/\n\n(?=- )/g, "\n").replace(/\n(?=.)/g, "\n  ");
  return `- \`${signature}\`${text === "" ? "" : text.startsWith("- ") ? `\n  ${text}` : `: ${text}`}`;
}

/** Turns the tags of a comment into a list. Examples come last. */
function markdownOf(comment: string): string {
  const [text, ...tags] = ` ${comment}`.replace(/\{@link(?:code)? ([^}]+)\}/g, "`$1`")
    .split(/(?=@(?:param|returns|throws|example)\b)/).map((part) => part.trim());
  const isExample = (tag: string) => tag.startsWith("@example");
  const items = tags.filter((tag) => !isExample(tag)).map((tag) =>
    tag.replace(/\s+/g, " ").replace(/^@param (\S+)/, "- `$1`:").replace(/^@returns/, "- Returns:")
      .replace(/^@throws \{(\w+)\}( ?)/, (_all, type, blank) => `- Throws \`${type}\`${blank && ": "}`)
      .replace(/^@throws/, "- Throws:")
  );
  const examples = tags.filter(isExample).map((tag) => tag.replace(/^@example\s*/, ""))
    .map((code) => code.includes("```") ? code : fenced(code));
  return [text, items.join("\n"), ...examples].filter((part) => part !== "").join("\n\n");
}

function fenced(code: string): string {
  return `\`\`\`ts\n${code}\n\`\`\``;
}

if (import.meta.main) {
  mkdirSync(folder, { recursive: true });
  for (const [path, text] of referencePages()) writeFileSync(path, text);
}
