/** The manual page: what `--help` prints for the program and each of its commands. */
import { spawnSync } from "node:child_process";
import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { loadCommands } from "../cli/command_table.ts";
import { buildProgram } from "../cli/lib/kit/command_line/program.ts";
import { fitText } from "../cli/lib/kit/text/wrap_text.ts";
import manifest from "../package.json";
import { root } from "./repository.ts";

/** @returns The page in the format of man(7). */
export async function manualPage(): Promise<string> {
  const { groups, hidden } = await loadCommands();
  const program = buildProgram(groups, hidden);
  const pages = Object.values(groups).flat().flatMap((command) => pagesOf(command, command.name()));
  return `.TH ZOON 1 "${commitDate()}" "zoon ${manifest.version}" "User Commands"
.SH NAME
zoon \\- ${escaped(manifest.description)}
.SH SYNOPSIS
.B zoon
.RI [ command ]
.RI [ arguments ]
.SH DESCRIPTION
${preformatted(helpOf(program))}
.SH COMMANDS
${pages.join("\n")}
.SH FILES
.TP
.I /etc/zookeeper/conf/zoo.cfg
configuration of the service
.TP
.I /var/lib/zoon
its data, unless zoo.cfg names another dataDir
`;
}

/** @returns The day of the last commit; outside a clone, as in a source archive, today. */
function commitDate(): string {
  const { status, stdout } = spawnSync("git", ["log", "-1", "--format=%cs"], { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout.trim() : new Date().toISOString().slice(0, 10);
}

function pagesOf(command: CommandUnknownOpts, name: string): string[] {
  // Its own "help" command says nothing new.
  const children = command.commands.filter((child) => child.name() !== "help");
  return [
    `.SS zoon ${name}\n${preformatted(helpOf(command))}`,
    ...children.flatMap((child) => pagesOf(child, `${name} ${child.name()}`)),
  ];
}

function helpOf(command: CommandUnknownOpts): string {
  let text = "";
  command.configureOutput({ writeOut: (part) => text += part }).outputHelp();
  return fitText(text.trim(), 80);
}

function preformatted(text: string): string {
  return `.nf\n${escaped(text)}\n.fi`;
}

/** A line that begins with a dot or an apostrophe would be a command. */
function escaped(text: string): string {
  return text.replaceAll("\\", "\\e").replaceAll("-", "\\-").replace(/^([.'])/gm, "\\&$1");
}
