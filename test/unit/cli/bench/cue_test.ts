import { expect, test } from "bun:test";
import { resolve } from "node:path";
import { machineClockMs } from "../../../../cli/bench/load/cue.ts";
import { runProcess } from "../../../kit/processes/process.ts";

const file = resolve(import.meta.dir, "../../../../cli/bench/load/cue.ts");

test("processes with different start times agree on times", async () => {
  const before = machineClockMs(performance.now());
  const script = `import { machineClockMs } from ${
    JSON.stringify(file)
  }; console.log(machineClockMs(performance.now()));`;
  const other = await runProcess([process.execPath, "-e", script]);
  const between = Number(other.out);
  expect(between).toBeGreaterThan(before);
  expect(machineClockMs(performance.now())).toBeGreaterThan(between);
});
