import { Command } from "@commander-js/extra-typings";
import { createWholeNumberParser } from "../lib/kit/command_line/flags.ts";
import { argument } from "../lib/kit/command_line/flag_rows.ts";

/**
 * `zoon foreground`: becomes a command that has the terminal. Hidden from users; see
 * `cli/lib/user_command/job_control.ts`.
 */
export function defineForegroundCommand() {
  return new Command("foreground")
    .description("Execute a program in the foreground of the terminal.")
    .addArgument(argument("<command...>", "data", "program and its arguments"))
    .passThroughOptions()
    .action(async (command) => {
      const { becomeForeground } = await import("../lib/user_command/job_control.ts");
      becomeForeground(command);
      // The command cannot be run. The attempt to spawn it will report why.
      const { spawnCommand } = await import("../lib/user_command/child_command.ts");
      process.exitCode = await spawnCommand(command, {}).exited;
    });
}

/**
 * `zoon kill-command`: kills all processes of a command. Hidden from users; see
 * `cli/lib/user_command/command_guard.ts`.
 */
export function defineKillCommand() {
  return new Command("kill-command")
    .description("Kill a command started by another zoon process, and all its descendants.")
    .argument("<pid>", "first process of the command", createWholeNumberParser(2, 0x7fff_ffff))
    .action(async (pid) => {
      const { ProcessGroups } = await import("../lib/user_command/process_groups.ts");
      const groups = new ProcessGroups(pid);
      // Stop the processes first, so that none can start a child between the search and the kill.
      groups.sendToAll("SIGSTOP");
      groups.sendToAll("SIGKILL");
    });
}
