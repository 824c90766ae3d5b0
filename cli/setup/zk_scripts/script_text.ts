import { basename } from "node:path";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { scriptFlag, sourcesEnvFiles } from "./names.ts";
import body from "./script.sh" with { type: "text" };
import start from "./script_start.sh" with { type: "text" };

/** The first lines of each script. They distinguish it from Apache's scripts. */
export const scriptHead = '#!/bin/sh\n# Written by "zoon install-links".\n';

/**
 * @param path Where the script will be installed, such as `/usr/bin/zkServer.sh`.
 * @param command The words that start Zoon.
 * @returns The shell script of this name.
 */
export function generateScript(path: string, command: readonly string[]): string {
  return scriptHead + formatVariables(path) + start + formatBody(basename(path), command);
}

/** @returns What `sh -c` runs for a link to Zoon that has a script's name. A link cannot be sourced. */
export function generateLinkScript(link: string, command: readonly string[]): string {
  return formatVariables(link) + formatBody(basename(link), command);
}

function formatVariables(path: string): string {
  return `zoon_script=${basename(path)} zoon_self=${quoteForShell(path)}\n`;
}

function formatBody(name: string, command: readonly string[]): string {
  const words = [...command, scriptFlag, name].map(quoteForShell).join(" ");
  return `${sourcesEnvFiles(name) ? body : ""}exec ${words} "$@"\n`;
}
