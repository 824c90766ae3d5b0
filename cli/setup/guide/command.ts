import { Argument, Command } from "@commander-js/extra-typings";
import { listPages } from "./read_pages.ts" with { type: "macro" };
import { argument } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Without a page it lists all pages. On a terminal it shows a long page with $PAGER, or else with less.
You can omit "guide" unless a command has the same name as the page.

Examples:
  $ zoon help guide tutorial
  $ zoon help guide keys syncLimit
  $ zoon help guide alerts.yml > alerts.yml
  $ zoon help environment`;

const pageNames = listPages();

/** `zoon help guide [PAGE [WORDS…]]`: the manual. */
export function defineGuideCommand() {
  const page = new Argument("[page]", "the page to print");
  // For completion only: the command has its own message for an unknown page.
  page.argChoices = pageNames;
  return new Command("help guide")
    .description("Print a page of the manual.")
    .addArgument(page)
    .addArgument(argument("[terms...]", "data", "print only the sections and rows that contain these words"))
    // A term may be a flag: zoon help guide bench --rate
    .passThroughOptions()
    .addHelpText("after", more)
    .action(async (name, terms) => await (await import("./run.ts")).runGuide(name, terms));
}

/**
 * @param words The arguments after `zoon help`. The first is not the name of a command.
 * @returns The arguments that run the command above; null if the words do not ask for the manual.
 */
export function toGuideArguments(words: readonly string[]): string[] | null {
  if (words[0] === "guide") return ["help guide", ...words.slice(1)];
  return pageNames.includes(words[0]) ? ["help guide", ...words] : null;
}
