/** Severity of a log line. `--log-level` hides the lower ones. */
export type LogLevel = "debug" | "info" | "warn" | "error";

/** Structured fields of a log line. A bigint is a session id and is printed in hexadecimal. */
export type LogFields = Record<string, string | number | bigint | boolean | null | undefined>;

/** The operator-facing log. Each event is one line, with a message and structured fields. */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
  /** Adds a line to the audit log, whatever the log level is. Absent if there is no audit log. */
  audit?(isDone: boolean, fields: Readonly<Record<string, string>>): void;
}

/** Logs nothing. */
export const silentLogger: Logger = {
  debug() {},
  info() {},
  warn() {},
  error() {},
};
