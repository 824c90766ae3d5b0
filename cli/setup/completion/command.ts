import type { RootCommand } from "@bomb.sh/tab";
import { Argument, Command, type CommandUnknownOpts } from "@commander-js/extra-typings";

const shells = ["bash", "zsh", "fish", "powershell"] as const;

const example = `
Examples:
  $ eval "$(zoon completion bash)"
  $ zoon completion fish > ~/.config/fish/completions/zoon.fish`;

/**
 * The library's script needs the package bash-completion. This one needs nothing, and keeps to Bash 3.2,
 * which macOS has.
 */
const bashScript = `# Completion of zoon's commands and flags for Bash.
_zoon_complete() {
  local line=\${COMP_LINE:0:COMP_POINT} words value rest
  read -ra words <<<"$line"
  [[ $line == *[[:space:]] ]] && words+=("")
  COMPREPLY=()
  while IFS=$'\\t' read -r value rest; do
    [[ -z $value || $value == :* ]] || COMPREPLY+=("$value")
  done <<<"$(zoon complete -- "\${words[@]:1}" 2>/dev/null)"
}
# Where zoon offers nothing, Bash completes the names of files.
complete -o default -F _zoon_complete zoon
`;

/** `zoon completion SHELL`: prints a script for a shell, so that Tab completes zoon's commands and flags. */
export function defineCompletionCommand() {
  return new Command("completion")
    .description("Print a script that completes zoon's commands and flags in a shell.")
    .addArgument(new Argument("<shell>", "the shell that uses it").choices(shells))
    .addHelpText("after", example)
    .action(async (shell, _flags, command) => {
      if (shell === "bash") return (await import("../../lib/kit/output.ts")).writeOut(bashScript);
      const completion = await loadCompletion(command.parent!);
      completion.setup("zoon", "zoon", shell);
    });
}

/** `zoon complete -- WORDS…`: called by those scripts. */
export function defineCompleteCommand() {
  return new Command("complete")
    .argument("[words...]")
    .action(async (words, _flags, command) => {
      const completion = await loadCompletion(command.parent!);
      completion.parse(words);
    });
}

/** Registers all commands with the completion library. It is loaded here because nothing else needs it. */
async function loadCompletion(program: CommandUnknownOpts) {
  const { default: completion } = await import("@bomb.sh/tab");
  for (const command of visibleOf(program)) register(completion, command, command.name());
  return completion;
}

/** @returns Its commands that the help lists. */
function visibleOf(parent: CommandUnknownOpts): readonly CommandUnknownOpts[] {
  const shown = parent.createHelp().visibleCommands(parent);
  return parent.commands.filter((command) => shown.includes(command));
}

/** @param words The command's name, after the names of its parents. */
function register(completion: RootCommand, command: CommandUnknownOpts, words: string): void {
  const completed = completion.command(words, command.description());
  for (const argument of command.registeredArguments) {
    completed.argument(argument.name(), offer(argument.argChoices), argument.variadic);
  }
  for (const option of command.createHelp().visibleOptions(command)) {
    if (option.long === undefined || option.long === null) continue;
    const takesValue = option.required || option.optional;
    const name = option.long.slice(2);
    if (takesValue) completed.option(name, option.description, offer(option.argChoices) ?? (() => {}));
    else completed.option(name, option.description);
  }
  for (const child of visibleOf(command)) register(completion, child, `${words} ${child.name()}`);
}

function offer(choices: readonly string[] | undefined) {
  if (choices === undefined || choices.length === 0) return undefined;
  return (complete: (value: string, description: string) => void) => {
    for (const choice of choices) complete(choice, "");
  };
}
