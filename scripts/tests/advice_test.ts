/**
 * Finds advice that names a command, a flag or a part of the manual that does not exist. It reads the strings
 * of the sources, the alerts and other files that we ship, and the code in the docs.
 */
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadCommands } from "../../cli/command_table.ts";
import { buildProgram } from "../../cli/lib/kit/command_line/program.ts";
import { extractText, parsePage, selectBlocks } from "../../cli/setup/guide/markdown.ts";
import { isMarkdown } from "../../cli/setup/guide/page_paths.ts";
import { readManual } from "../../cli/setup/guide/read_pages.ts";
import { commandTable } from "../../cli/shell/commands/command_table.ts";
import { findCommand } from "../../cli/shell/call/find_command.ts";
import { findFlag, listFlagNames } from "../../cli/shell/call/command_syntax.ts";
import type { ShellCommand } from "../../cli/shell/session/shell_command.ts";
import { root } from "../../packaging/repository.ts";

const { groups, hidden } = await loadCommands();
const program = buildProgram(groups, hidden);
const pages = new Map(Object.entries(readManual().pages));

/** `zoon` as a program: not as a part of a name, the value of a flag, or a noun with an article. */
const zoon = /(?<![\w./@:-]|\s--?[a-z]+ |\b(?:the|this|that|another) )zoon/;
/** Its words, up to the end of the line, clause or quotation, or to the next command of a shell. */
const call = new RegExp(
  `${zoon.source}${/((?: (?!zoon )(?:[^\s"'`|;(),]*[^\s"'`|;(),.:]|'[^'\n]*'))+)/.source}`,
  "g",
);
/** Words that follow `zoon` in texts that are no calls. */
const prose = new Set(["failed", "instead", "offers", "or", "subtree", "to"]);
/** A flag without its command: "add --force" in a message, or at the start of code in the manual. */
const loneFlag =
  /(?<=\b(?:add|and|by|give|needs|or|pass|set|use|with|without) |`)--[a-z][a-z\d-]*[a-z\d]\b(?!-)/gi;
/** The ways in which a message names a section of the manual. */
const headingPatterns = [
  /"(?<title>[^"\n]+)" in `?zoon help guide (?<page>[a-z-]+)/g,
  /zoon help guide (?<page>[a-z-]+)" says under "(?<title>[^"\n]+)"/g,
];
/** Flags of other programs that the manual names without their command. */
const foreignFlags = ["--trust"];

function listFlags({ options }: CommandUnknownOpts): (string | undefined)[] {
  return ["-h", "--help", ...options.flatMap(({ short, long }) => [short, long])];
}

const listAllFlags = (
  command: CommandUnknownOpts,
): (string | undefined)[] => [...listFlags(command), ...command.commands.flatMap(listAllFlags)];
const allFlags = new Set([...listAllFlags(program), ...commandTable.flatMap(listFlagNames), ...foreignFlags]);

/** @returns What is wrong with the words after `zoon`; undefined if nothing is. */
function checkCall(words: readonly string[]): string | undefined {
  if (words[0] === "help") return checkHelp(words.slice(1));
  let command = program;
  let shellCommand: ShellCommand | null = null;
  /** The operands of `command`, or of `shellCommand`, so far. */
  let operands = 0;
  for (let at = 0; at < words.length; at++) {
    const word = words[at];
    if (word === "--" || word === "&&" || prose.has(word)) break;
    const flag = /^--?[a-z][\w-]*/i.exec(word)?.[0];
    if (flag !== undefined) {
      // Short flags may be joined, or followed by their value.
      const isKnown = [flag, flag.slice(0, 2)].some((name) =>
        listFlags(command).includes(name) || (shellCommand !== null && findFlag(shellCommand, name) !== null)
      );
      if (!isKnown) return `no flag ${flag}`;
      if (command.options.some(({ short, long, required }) => required && [short, long].includes(word))) at++;
      continue;
    }
    // "2h ago" is one operand.
    if (shellCommand !== null || word === "ago") continue;
    const child = command.commands.find((each) => each.name() === word);
    if (child !== undefined) {
      [command, operands] = [child, 0];
      continue;
    }
    const isShellCommand = command.registeredArguments[operands]?.name() === "command" &&
      ["shell", "at"].includes(command.name());
    if (isShellCommand) shellCommand = findCommand(commandTable, word);
    const needsCommand = isShellCommand
      ? shellCommand === null
      : command.commands.length > 0 && operands === 0;
    if (needsCommand && /^[a-z][a-zA-Z-]*$/.test(word)) return `no command ${word}`;
    // Any other word is an operand, or a placeholder that may stand for any command.
    if (needsCommand && (isShellCommand || command.registeredArguments.length === 0)) break;
    operands++;
  }
  return undefined;
}

/** @param words Those after `zoon help`. */
function checkHelp(words: readonly string[]): string | undefined {
  if (words[0] !== "guide" && !pages.has(words[0])) return checkCall(words);
  const [name, ...terms] = words[0] === "guide" ? words.slice(1) : words;
  if (name === undefined || !/^[a-z]/.test(name)) return undefined;
  if (!pages.has(name)) return `no page ${name}`;
  // What follows the name of a file is a redirection.
  if (!isMarkdown(name)) return undefined;
  const isFound = terms.length === 0 || selectBlocks(parsePage(pages.get(name)!), terms).length > 0;
  return isFound ? undefined : `no part of the page has ${terms.join(" ")}`;
}

function hasHeading(page: string, title: string): boolean {
  return parsePage(pages.get(page) ?? "").some((block) =>
    /^h\d$/.test(block.type) && extractText(block) === title
  );
}

/** @param isForUsers False for files that also name the flags of tests, benchmarks or other tools. */
function findWrongAdvice(text: string, isForUsers = true): string[] {
  const calls = [...text.matchAll(call)].flatMap(([whole, rest]) => {
    const problem = checkCall(rest.trim().split(" "));
    return problem === undefined ? [] : `${whole}: ${problem}`;
  });
  const flags = (text.match(loneFlag) ?? []).filter((flag) => isForUsers && !allFlags.has(flag)).map((flag) =>
    `no flag ${flag}`
  );
  const headings = headingPatterns.flatMap((pattern) => [...text.matchAll(pattern)])
    .filter(({ groups }) => !hasHeading(groups!.page, groups!.title))
    .map(([whole]) => `${whole}: no such heading`);
  return [...calls, ...flags, ...headings];
}

/** @returns The text of a file, with each piece of advice on one line. Sources lose their comments. */
function readAdvice(file: string): string {
  const text = readFileSync(join(root, file), "utf8");
  if (file.endsWith(".md")) {
    return text.replace(
      /^ *```[^]*?^ *```$|`[^`]+`/gm,
      (code) => code.replace(code.includes("```") ? /\s*\\\n\s*/g : /\s*\n\s*/g, " "),
    );
  }
  if (!/\.tsx?$/.test(file)) return text.replaceAll('\\"', '"');
  if (!/zoon[ }]|getProgramName| --[a-z]/.test(text)) return "";
  return new Bun.Transpiler({ loader: file.endsWith("x") ? "tsx" : "ts" })
    .transformSync(text.replaceAll(' with { type: "macro" }', ""))
    .replace(/["'`] \+ ["'`]/g, "")
    .replace(/\$\{(?:zoon|getProgramName\(\))\}/g, "zoon")
    .replace(/\$\{[^{}]*\}/g, "<value>")
    .replaceAll("\\n", "\n").replace(/\\(["`])/g, "$1");
}

test("advice names only commands, flags and parts of the manual that exist", () => {
  const patterns = [
    "{src,cli}/**/*.{ts,tsx,sh}",
    "packaging/{monitoring,systemd,container,kubernetes,kubernetes-tls}/*",
    "packaging/debian/{zoo.cfg,postinst}",
    "conf/*",
    "{docs,examples}/**/*.md",
    "{CHANGELOG,README,SECURITY}.md",
  ];
  const files = patterns.flatMap((pattern) => [...new Bun.Glob(pattern).scanSync(root)]);
  expect(files).toContain(join("packaging", "monitoring", "alerts.yml"));
  const wrong = files.flatMap((file) =>
    findWrongAdvice(
      readAdvice(file),
      !/^docs.(?!guide|reference.(?!client|recipes|testing))|flag_guesses/.test(file),
    ).map((each) => `${file}: ${each}`)
  );
  expect(wrong).toEqual([]);
});

test.each([
  ["see zoon guide damage", "no command guide"],
  ["Run `zoon backup fix DIR`", "no command fix"],
  ["zoon shell remove /a", "no command remove"],
  ["zoon shell -s HOST exprot /a", "no command exprot"],
  ["zoon at 2h ago gte /a", "no command gte"],
  ["zoon ensemble hael 1", "no command hael"],
  ["zoon ensemble --data-dir dir hael 1", "no command hael"],
  ["zoon diff A B --all-fields", "no flag --all-fields"],
  ["zoon backup save DIR --move-old", "no flag --move-old"],
  ["zoon shell -s HOST get /a -X", "no flag -X"],
  ["zoon ensemble -- zoon bench --speed 1", "no flag --speed"],
  ["To go on, add --anyway", "no flag --anyway"],
  ["zoon help repairs", "no command repairs"],
  ["zoon help guide repairs", "no page repairs"],
  ["zoon help guide damage no-such-anchor", "no part of the page has no-such-anchor"],
  ['see "A mismatch" in zoon help guide damage', "no such heading"],
  ['as "zoon help guide security" says under "Settings of Java"', "no such heading"],
])("finds what is wrong in: %s", (text, problem) => {
  expect(findWrongAdvice(text)).toEqual([expect.stringContaining(problem)]);
});
