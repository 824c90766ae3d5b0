/** Tables of command lines, in which each row fails if one of its flags is ignored. */
import { expect, test } from "bun:test";
import { dirname } from "node:path";
import { type RunningProcess, startProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { toPattern } from "../kit/text_pattern.ts";
import { zoonBinary } from "../kit/processes/zoon.ts";

/**
 * A script for `sh -e`, its exit code, and its stdout and stderr with ` | ` between the lines. `…` stands for
 * anything. A script that "runs" is killed when it has printed that.
 */
export type Row = readonly [script: string, exitCode: number | "runs", printed: string];

type Variables = Readonly<Record<string, string>>;

/** Starts a script in a new directory, with `zoon` in the path. */
export function startScript(script: string, variables: Variables): RunningProcess {
  const env = { PATH: `${dirname(zoonBinary)}:${process.env.PATH}`, ZOON_HISTORY: "", ...variables };
  return startProcess(["sh", "-ec", `exec 2>&1; ${script}`], { cwd: makeTempDir(), env, ownGroup: true });
}

/** @param prepare Is called before each row. It returns the variables for the script. */
export function testRows(prepare: () => Promise<Variables> | Variables, rows: readonly Row[]): void {
  for (const [script, exitCode, printed] of rows) {
    test(script, async () => {
      await using run = startScript(script, await prepare());
      const read = () => run.out.trimEnd().replaceAll("\n", " | ");
      const code = exitCode === "runs"
        ? await run.until(printed, () => toPattern(printed).test(read()) && "runs")
        : (await run.ended).code;
      expect([code, read()]).toEqual([exitCode, expect.stringMatching(toPattern(printed))]);
    });
  }
}
