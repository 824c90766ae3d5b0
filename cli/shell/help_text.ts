import type { FlagSpec, ShellCommand } from "./shell_command.ts";
import { flagsOf, usageLine } from "./parse_call.ts";
import { wrapText } from "../lib/kit/text/wrap_text.ts";

/** Width of paragraphs. */
const columns = 88;

/** The help of one command: usage, flags, rules, examples. */
export function commandHelp(command: ShellCommand): string {
  const lines = [usageLine(command), "", `${command.about}.`];
  if (command.aliases !== undefined) lines.push(`Also: ${command.aliases.join(", ")}.`);
  const flags = Object.entries(flagsOf(command))
    .map(([long, spec]) => ({ names: flagText(long, spec), about: spec.about }));
  const width = Math.max(...flags.map(({ names }) => names.length)) + 2;
  if (flags.length > 0) {
    lines.push(
      "",
      ...flags.map(({ names, about }) => `  ${names.padEnd(width)}${about}`),
    );
  }
  if (command.details !== undefined) {
    lines.push("", ...command.details.split("\n").flatMap((line) => wrapText(line, columns)));
  }
  lines.push("", command.examples.length > 1 ? "Examples:" : "Example:");
  lines.push(...command.examples.map((example) => `  ${example}`));
  return lines.join("\n");
}

function flagText(long: string, spec: FlagSpec): string {
  const short = spec.short === undefined ? "    " : `-${spec.short}, `;
  return `${short}--${long}${spec.value === undefined ? "" : ` <${spec.value}>`}`;
}
