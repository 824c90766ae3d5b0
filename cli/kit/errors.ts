/** Exit codes of every command. */
export const ExitCode = {
  done: 0,
  /** Refused or failed. */
  failed: 1,
  /** The command line or the configuration is wrong. */
  usage: 2,
  /** No answer came: a write may have been done or not, or a question could not be asked. */
  unknown: 3,
  /** What a command needed, such as a lock, was lost; the command was stopped. */
  lost: 123,
  /** Not done within `--timeout`. As in timeout(1). */
  timedOut: 124,
  /** Zoon itself failed, not the command that it runs. */
  zoonFailed: 125,
  /** The command exists but cannot be run. As in env(1). */
  commandNotRunnable: 126,
  commandNotFound: 127,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/**
 * Ends the program with a message and no stack trace. The message names what failed, the value and the
 * remedy.
 */
export class CliError extends Error {
  override name = "CliError";
  readonly exitCode: ExitCode;

  constructor(exitCode: ExitCode, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}

export const failure = (message: string): CliError => new CliError(ExitCode.failed, message);

/** @returns The error for a wrong command line or configuration. */
export const wrongUsage = (message: string): CliError => new CliError(ExitCode.usage, message);
