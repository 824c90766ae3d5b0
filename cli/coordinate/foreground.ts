import { Command } from "@commander-js/extra-typings";

/**
 * `zoon foreground`: becomes a command that has the terminal. Hidden from users; see
 * `kit/process/job_control.ts`.
 */
export function defineForegroundCommand() {
  return new Command("foreground")
    .description("Become another program, in the foreground of the terminal.")
    .argument("<command...>", "program and its arguments")
    .passThroughOptions()
    .action(async (command) => {
      const { becomeForeground } = await import("../lib/kit/process/job_control.ts");
      becomeForeground(command);
      // It cannot be run. This says why.
      const { spawnCommand } = await import("../lib/kit/process/child_command.ts");
      process.exitCode = await spawnCommand(command, {}).exited;
    });
}
