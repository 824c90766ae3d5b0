import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { scriptFlag, sourcesEnvFiles } from "./names.ts";
import body from "./script.sh" with { type: "text" };

/** The first lines of each script. They distinguish it from Apache's scripts. */
export const scriptHead = '#!/bin/sh\n# Written by "zoon install-links".\n';

/**
 * @param name Such as `zkServer.sh`.
 * @param command The words that start Zoon.
 * @returns The shell script of this name.
 */
export function generateScript(name: string, command: readonly string[]): string {
  const start = sourcesEnvFiles(name) ? `zoon_script=${name}\n${body}` : "";
  return `${scriptHead}${start}exec ${[...command, scriptFlag, name].map(quoteForShell).join(" ")} "$@"\n`;
}
