import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { processIdentity } from "../../../../src/io/process/process_identity.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { until } from "../../../kit/wait.ts";

test("this process is running, and an earlier one with the same id is not", () => {
  const { identity } = processIdentity;
  expect(identity.split(" ")[0]).toBe(String(process.pid));
  expect(processIdentity.isRunning(identity)).toBe(true);
  expect(processIdentity.isRunning(`${process.pid} 1`)).toBe(false);
});

test("text that names no process counts as not running", () => {
  for (const identity of ["", "0", "-1", "x", "1.5", "999999999 1"]) {
    expect(processIdentity.isRunning(identity)).toBe(false);
  }
});

test("another process is recognized by its identity while it runs, and not after it has ended", async () => {
  const other = startProcess([
    process.execPath,
    "-e",
    `import(${JSON.stringify(import.meta.resolve("../../../../src/io/process/process_identity.ts"))})
       .then(({ processIdentity }) => console.log(processIdentity.identity));
     process.stdin.resume();`,
  ], { keepsInputOpen: true });
  const [identity] = await other.line(/.+/);
  expect(identity.split(" ")[0]).toBe(String(other.pid));
  expect(processIdentity.isRunning(identity)).toBe(true);
  await other.kill();
  expect(processIdentity.isRunning(identity)).toBe(false);
});

test.skipIf(!existsSync("/proc/self/stat"))(
  "one that has ended does not run, though its parent never asks for it",
  async () => {
    // The child ends once the shell, which would ask how, has become a program that does not.
    const parent = startProcess(["sh", "-c", "sleep 0.2 & echo $!; exec sleep 100"], {
      keepsInputOpen: true,
    });
    try {
      const [pid] = await parent.line(/.+/);
      const fields = () => {
        const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
        return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      };
      const identity = `${pid} ${fields()[19]}`;
      await until("the child to end", () => fields()[0] === "Z");
      expect(processIdentity.isRunning(identity)).toBe(false);
    } finally {
      parent.signal("SIGKILL");
    }
  },
);
