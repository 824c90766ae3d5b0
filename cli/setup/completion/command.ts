import { Argument, Command } from "@commander-js/extra-typings";
import { writeOut } from "../../lib/kit/output.ts";
import type { ExpectInShell } from "./read_words.ts";
import { argument, type FlagRows, text, withFlags } from "../../lib/kit/command_line/flag_rows.ts";

const shells = ["bash", "zsh", "fish", "powershell"] as const;

const more = `
Tab then completes commands and flags, the commands of zoon shell, and the paths of znodes. For paths
it asks the servers that the command would use, and offers nothing if none answers.

Examples:
  $ eval "$(zoon completion bash)"
  $ eval "$(zoon completion zsh)"
  $ zoon completion fish > ~/.config/fish/completions/zoon.fish
  $ zoon completion powershell | Out-String | Invoke-Expression`;

/** `zoon completion SHELL`: prints a tab-completion script for that shell. */
export function defineCompletionCommand() {
  return new Command("completion")
    .description("Print a Tab completion script for your shell.")
    .addArgument(new Argument("<shell>", "the shell to print the script for").choices(shells))
    .addHelpText("after", more)
    .action(async (shell) => writeOut((await import("./scripts.ts")).scripts[shell]));
}

const completeFlagRows = {
  bash: {
    value: text("breaks", "data"),
    about: "the argument is the line as typed; Bash splits words at these characters",
  },
} satisfies FlagRows;

/** `zoon complete -- WORDS…`: called by completion scripts. The last word is the one at the cursor. */
export function defineCompleteCommand(expectInShell: ExpectInShell) {
  return withFlags(new Command("complete"), completeFlagRows)
    .addArgument(argument("[words...]", "data"))
    .action(async (words, { bash }, command) => {
      const { runComplete } = await import("./run.ts");
      writeOut(await runComplete(command.parent!, words, bash, expectInShell));
      // A name lookup or a connection that hangs must not keep the user waiting.
      setImmediate(() => process.exit());
    });
}
