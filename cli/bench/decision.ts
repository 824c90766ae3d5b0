/** The verdict of a run, which a script may act on. `--json` prints it as `decision`. */
export type Decision = "pass" | "fail" | "cannot tell" | "stopped";

/** 130 is the shells' exit code after Ctrl-C: 128 plus the signal number. */
export const exitCodes = { "pass": 0, "fail": 1, "cannot tell": 3, "stopped": 130 } as const;
