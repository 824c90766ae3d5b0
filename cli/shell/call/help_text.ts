import { getHelpWidth, wrapIndented, wrapText } from "../../lib/kit/text/wrap_text.ts";
import { type CommandSyntax, type FlagSpec, getAcceptedFlags } from "./command_syntax.ts";
import { formatUsageLine } from "./usage_text.ts";

/** The help of one command: usage, flags, rules, examples. */
export function formatCommandHelp(command: CommandSyntax): string {
  const columns = getHelpWidth();
  const lines = [
    ...wrapIndented(formatUsageLine(command), columns),
    "",
    ...wrapText(`${command.about}.`, columns),
  ];
  if (command.aliases !== undefined) lines.push(`Also: ${command.aliases.join(", ")}.`);
  const flags = Object.entries(getAcceptedFlags(command))
    .map(([long, spec]) => ({ names: formatFlag(long, spec), about: spec.about }));
  const width = Math.max(...flags.map(({ names }) => names.length)) + 2;
  if (flags.length > 0) {
    lines.push(
      "",
      ...flags.flatMap(({ names, about }) => wrapIndented(`  ${names.padEnd(width)}${about}`, columns)),
    );
  }
  if (command.details !== undefined) {
    lines.push(
      "",
      ...command.details.split("\n").flatMap((line) =>
        (line.startsWith(" ") ? wrapIndented : wrapText)(line, columns)
      ),
    );
  }
  lines.push("", command.examples.length > 1 ? "Examples:" : "Example:");
  lines.push(...command.examples.map((example) => `  ${example}`));
  return lines.join("\n");
}

function formatFlag(long: string, spec: FlagSpec): string {
  const short = spec.short === undefined ? "    " : `-${spec.short}, `;
  return `${short}--${long}${spec.value === undefined ? "" : ` <${spec.value}>`}`;
}
