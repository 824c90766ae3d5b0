import type { CommandUnknownOpts } from "@commander-js/extra-typings";
import { forgetClientTls } from "../../../cli/lib/connect/client_tls.ts";
import { buildProgram, runProgram } from "../../../cli/lib/kit/command_line/program.ts";

/** What a run of the program printed, and its exit code. */
export interface RunResult {
  out: string;
  err: string;
  exitCode: number | undefined;
}

/**
 * Runs commands in this process, with what they print through Commander taken aside.
 *
 * @param errorPrefix Comes before the message of an error.
 */
export async function run(
  commands: readonly CommandUnknownOpts[],
  words: readonly string[],
  errorPrefix = "",
): Promise<RunResult> {
  const result: RunResult = { out: "", err: "", exitCode: undefined };
  const output = {
    writeOut: (text: string) => void (result.out += text),
    writeErr: (text: string) => void (result.err += text),
  };
  const program = buildProgram({ "Commands:": commands }, []);
  const capture = (command: CommandUnknownOpts) => {
    command.configureOutput(output);
    for (const child of command.commands) capture(child);
  };
  capture(program);
  // A process reads its TLS settings only once, but here it runs many commands.
  forgetClientTls();
  result.exitCode = await runProgram(
    program,
    words,
    (message) => void (result.err += `${errorPrefix}${message}\n`),
  );
  forgetClientTls();
  return result;
}
