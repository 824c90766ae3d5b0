/** The command was refused or failed: exit code 1. The message is one sentence for the user. */
export class CommandError extends Error {
  override name = "CommandError";
  /** Name of the error for programs, such as `NONODE`. Printed by `--json`. */
  readonly code: string;
  readonly path: string | null;
  /**
   * What Apache's shell says of it, which scripts may look for; else the message. The shell prints it before
   * the message.
   */
  readonly sentence: string;

  constructor(
    message: string,
    about: { code?: string; path?: string; sentence?: string; cause?: unknown } = {},
  ) {
    super(message, { cause: about.cause });
    this.code = about.code ?? "FAILED";
    this.path = about.path ?? null;
    this.sentence = about.sentence ?? message;
  }
}

/** The command line is wrong and nothing was sent: exit code 2. */
export class UsageError extends CommandError {
  override name = "UsageError";
  constructor(message: string, sentence?: string) {
    super(message, { code: "USAGE", sentence });
  }
}

/** The result has been printed but is incomplete; the message says what is missing. Exit code 1. */
export class IncompleteAnswer extends CommandError {
  override name = "IncompleteAnswer";
}

export function interrupted(): CommandError {
  return new CommandError("Interrupted", { code: "INTERRUPTED" });
}
