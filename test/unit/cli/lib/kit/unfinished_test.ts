import { expect, test } from "bun:test";
import { runProcessSync } from "../../../../kit/processes/process.ts";

function runUntilEnd(work: string) {
  const file = import.meta.resolve("../../../../../cli/lib/kit/process/unfinished.ts");
  const program = `import { failIfUnfinished } from ${JSON.stringify(file)}; void failIfUnfinished(${work});`;
  const { code, err } = runProcessSync([process.execPath, "-e", program]);
  return [code, err];
}

test("a command that never finishes says so, and does not exit with 0", () => {
  expect(runUntilEnd("new Promise(() => {})")).toEqual([
    1,
    expect.stringContaining("before the command had finished"),
  ]);
  expect(runUntilEnd("Bun.sleep(1)")).toEqual([0, ""]);
});
