/** Output and signal handling for all non-interactive shells. */
import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { getSignalExitCode } from "../../lib/kit/process/interruption.ts";
import { listStopSignals } from "../../lib/kit/process/stop_signals.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import { Output } from "../output/output.ts";
import { getStdoutScreen } from "../output/screen.ts";
import type { RunnerSession } from "./shell_command.ts";
import type { ShellHost, ShellState } from "./shell_state.ts";

/** After Ctrl-C, how long to wait for the remaining output to be read, in ms. */
const lastOutputMs = 1_000;

/** After a signal, how long the server may take to close the session, in ms. */
export const lastCloseMs = 2_000;

export interface BatchHost extends ShellHost {
  readonly output: Output;
}

export function createBatchHost(source: ShellHost["source"], json: boolean): BatchHost {
  return { source, json, output: new Output(), screen: getStdoutScreen(), showsProgress: isTerminal(2) };
}

/**
 * Runs `work` to its end or until a signal, then ends the session and writes all output.
 *
 * @param end Ends the session. By default it is closed, so that its ephemeral znodes are deleted now and not
 *   after its timeout.
 * @returns The exit code.
 */
export async function runBatch(
  shell: ShellState,
  { output }: BatchHost,
  work: () => Promise<number>,
  end = (session: RunnerSession) => session.close(),
): Promise<number> {
  const stopped = Promise.withResolvers<number>();
  let signalExit: number | undefined;
  for (const signal of listStopSignals()) {
    process.on(signal, () => {
      // SIGTERM exits with the same code as Ctrl-C.
      const exitCode = signalExit ??= getSignalExitCode(signal === "SIGTERM" ? "SIGINT" : signal);
      shell.interrupt();
      void shell.idle.then(() => stopped.resolve(exitCode));
    });
  }
  try {
    const exitCode = await Promise.race([stopped.promise, work()]);
    return signalExit ?? exitCode;
  } finally {
    void output.flush();
    // After a signal, a hung server must not keep this process alive.
    const ended = end(shell.session);
    await Promise.race([ended, stopped.promise.then(() => awaitWithTimeout(ended, lastCloseMs))]);
    await Promise.race([
      output.flush(),
      stopped.promise.then(() => awaitWithTimeout(output.flush(), lastOutputMs)),
    ]);
  }
}
