import { readFileSync, writeFileSync } from "node:fs";

/**
 * Runs a text script: commands, and below each one, indented, what it did. Lines that begin with `#` are
 * comments. What a command behind `given` does is shown elsewhere. With REWRITE=1 in the environment the file
 * is written anew from what happened, for the difference to be reviewed.
 *
 * @param run Performs one command and returns what it did, line by line.
 * @param machine Returns the state machine under test. Its invariants are checked after each command.
 * @returns For each command that did something else: where it stands, what was expected and what happened.
 */
export function runScript(
  file: string,
  run: (command: string, words: string[]) => string[],
  machine: () => { checkInvariants(): void },
): string[] {
  const failures: string[] = [];
  const rewritten: string[] = [];
  const lines = readFileSync(file, "utf8").trimEnd().split("\n");
  for (let at = 0; at < lines.length; at++) {
    const line = lines[at];
    rewritten.push(line);
    if (line === "" || line.startsWith("#")) continue;
    const where = `line ${at + 1}: ${line}`;
    const expected: string[] = [];
    while (lines[at + 1]?.startsWith("  ")) expected.push(lines[++at]);
    const command = line.replace(/^given /, "");
    const done = run(command, command.split(/\s+/)).map((effect) => `  ${effect}`);
    try {
      machine().checkInvariants();
    } catch (error) {
      throw new Error(`${where}: ${(error as Error).message}`, { cause: error });
    }
    if (command !== line) continue;
    rewritten.push(...done);
    if (done.join("\n") !== expected.join("\n")) {
      failures.push([where, "expected:", ...expected, "happened:", ...done].join("\n"));
    }
  }
  if (process.env.REWRITE !== "1") return failures;
  writeFileSync(file, `${rewritten.join("\n")}\n`);
  return [];
}
