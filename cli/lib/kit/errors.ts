/** Exit codes of every command. */
export const ExitCode = {
  done: 0,
  /** The command was refused or has failed. */
  failed: 1,
  /** The command line or the configuration is wrong. */
  usage: 2,
  /** No reply came: the outcome of a write is unknown, or a yes/no check could not be made. */
  unknown: 3,
  /** Something that a command needed, such as a lock, was lost, and the command was stopped. */
  lost: 123,
  /** The command did not finish within `--timeout`. Same code as in timeout(1). */
  timedOut: 124,
  /** Zoon itself failed, not the command that it runs. */
  zoonFailed: 125,
  /** The command exists but cannot be run. As in env(1). */
  commandNotRunnable: 126,
  commandNotFound: 127,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

/** The causes that some caller treats differently from other failures. */
export type FailureKind = "nothing listens" | "partly deleted" | "no quota" | "invalid quota";

interface ErrorDetails {
  readonly kind?: FailureKind;
  readonly code?: string;
  readonly path?: string;
  readonly sentence?: string;
  readonly cause?: unknown;
}

/** Ends a command with a message and no stack trace. The message names what failed, and the remedy. */
export class CliError extends Error {
  override name = "CliError";
  readonly exitCode: ExitCode;
  /** Name of the error for programs, such as `NONODE`. The shell prints it with `--json`. */
  readonly code: string;
  readonly kind: FailureKind | undefined;
  readonly path: string | null;
  /** Apache's wording, which scripts may look for. The shell prints it first. Default: the message. */
  readonly sentence: string;

  constructor(exitCode: ExitCode, message: string, { kind, code, path, sentence, cause }: ErrorDetails = {}) {
    super(message, { cause });
    this.exitCode = exitCode;
    this.code = code ?? (exitCode === ExitCode.usage ? "USAGE" : "FAILED");
    this.kind = kind;
    this.path = path ?? null;
    this.sentence = sentence ?? message;
  }
}

/** @returns The error for a command that was refused or has failed. */
export function failure(message: string, details?: ErrorDetails): CliError {
  return new CliError(ExitCode.failed, message, details);
}

/** @returns The error for a wrong command line or configuration. */
export function wrongUsage(message: string, sentence?: string): CliError {
  return new CliError(ExitCode.usage, message, { sentence });
}

export function isWrongUsage(error: unknown): error is CliError {
  return error instanceof CliError && error.exitCode === ExitCode.usage;
}

export function interrupted(): CliError {
  return failure("Interrupted", { code: "INTERRUPTED" });
}
