import { delimiter, dirname } from "node:path";
import { onParentEnd } from "../../src/io/process/parent_process.ts";
import { dropForeignTls, formatDroppedTls } from "../lib/connect/foreign_tls.ts";
import { CliError, ExitCode } from "../lib/kit/errors.ts";
import { writeErr } from "../lib/kit/output.ts";
import {
  ChildCommand,
  type CommandSignal,
  isTerminationSignal,
  SignalListener,
} from "../lib/user_command/child_command.ts";
import { getSignalExitCode } from "../lib/kit/process/interruption.ts";
import { ChildEnsemble, makeTemporaryDirectory } from "../lib/local_ensemble/child_ensemble.ts";
import type { EnsembleFlags } from "./command.ts";

/** Delay between SIGTERM and SIGKILL for processes that the command leaves behind, in ms. */
const graceMs = 2_000;

/**
 * `zoon ensemble -- COMMAND`: starts an ensemble, runs the command, and stops the ensemble.
 *
 * @returns The command's exit code.
 * @throws {CliError} The ensemble or the command cannot start.
 */
export async function runWithEnsemble(
  voters: number | undefined,
  words: readonly string[],
  flags: EnsembleFlags,
): Promise<number> {
  const stop = new AbortController();
  let command: ChildCommand | undefined;
  const onSignal = (name: CommandSignal) => {
    command?.forward(name);
    if (isTerminationSignal(name)) stop.abort(name);
  };
  using _signals = new SignalListener(onSignal);
  if (flags.exitWithParent) onParentEnd(() => onSignal("SIGTERM"));
  try {
    await using ensemble = new ChildEnsemble({
      words: buildLauncherArguments(voters, flags),
      basePort: flags.basePort,
      dataDir: flags.dataDir ?? makeTemporaryDirectory(),
      isTemporary: flags.dataDir === undefined,
      onEvent: flags.json && ((line) => writeErr(`${line}\n`)),
    });
    await ensemble.ready(stop.signal);
    if (!stop.signal.aborted && await dropForeignTls(ensemble.hosts)) {
      writeErr(formatDroppedTls("the command"));
    }
    if (stop.signal.aborted) return getSignalExitCode(stop.signal.reason);
    addZoonToPath();
    using started = command = new ChildCommand(words, ensemble.env);
    const exitCode = await started.ended;
    await started.stop(graceMs);
    return exitCode;
  } catch (error) {
    // Exit code 1 would be mistaken for the exit code of the user's command.
    const isFailure = error instanceof CliError && error.exitCode === ExitCode.failed;
    throw isFailure ? new CliError(ExitCode.zoonFailed, error.message) : error;
  }
}

function buildLauncherArguments(voters: number | undefined, flags: EnsembleFlags): string[] {
  const { observers, tickTime, fresh, tls, set = [] } = flags;
  return [
    voters && String(voters),
    observers !== undefined && `--observers=${observers}`,
    tickTime && `--tick-time=${tickTime}`,
    fresh && "--fresh",
    tls && "--tls",
    ...set.map((setting) => `--set=${setting}`),
  ].filter((word) => typeof word === "string");
}

/** Lets the command call `zoon` even if the executable was only downloaded, not installed. */
function addZoonToPath(): void {
  const { PATH = "/usr/bin:/bin" } = process.env;
  // Windows calls the variable `Path`. Only `process.env` knows that both names are the same.
  if (Bun.which("zoon") === null) process.env.PATH = PATH + delimiter + dirname(process.execPath);
}
