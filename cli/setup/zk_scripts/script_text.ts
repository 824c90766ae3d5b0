import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { scriptFlag, sourcesEnvFiles } from "./names.ts";
import body from "./script.sh" with { type: "text" };

/** The first lines of each script. They distinguish it from Apache's scripts. */
export const scriptHead = '#!/bin/sh\n# Written by "zoon install-links".\n';

/**
 * A sourced script must not end its caller by `exec` or `exit`, nor change the caller's options. But as in
 * Apache's script, `start-foreground` replaces the caller, so that a signal to the caller stops the server.
 */
const subshellIfSourced = `# If bash or zsh sources this script, it runs in a subshell.
case " $* " in *" start-foreground "*) zoon_subshell=none ;; esac
if [ -z "\${zoon_subshell-}" ] && [ -n "\${BASH_VERSION-}\${ZSH_VERSION-}" ] && (return 0 2>/dev/null); then
  (zoon_subshell=1 && . "\${BASH_SOURCE:-$0}" "$@")
  return
fi
`;

/**
 * @param name Such as `zkServer.sh`.
 * @param command The words that start Zoon.
 * @returns The shell script of this name.
 */
export function generateScript(name: string, command: readonly string[]): string {
  const start = sourcesEnvFiles(name) ? `zoon_script=${name}\n${body}` : "";
  const words = [...command, scriptFlag, name].map(quoteForShell).join(" ");
  return `${scriptHead}${subshellIfSourced}${start}exec ${words} "$@"\n`;
}
