/** The answer to a question that a script may act on. `--json` has it as `decision`. */
export type Decision = "pass" | "fail" | "cannot tell" | "stopped";

/** 130 is what shells give after Ctrl-C: 128 and the number of the signal. */
export const exitCodes = { "pass": 0, "fail": 1, "cannot tell": 3, "stopped": 130 } as const;
