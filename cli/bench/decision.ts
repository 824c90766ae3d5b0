/** The verdict of a run, which a script may act on. `--json` prints it as `decision`. */
export type Decision = "pass" | "fail" | "cannot tell" | "stopped";

/** Exit code for each decision. 130 is the shell convention for Ctrl-C: 128 + SIGINT. */
export const exitCodes = { "pass": 0, "fail": 1, "cannot tell": 3, "stopped": 130 } as const;
