import { expect, test } from "bun:test";
import { join } from "node:path";
import { root } from "../../../../packaging/repository.ts";
import { runProcess } from "../../../kit/processes/process.ts";

const load = (path: string) => `(await import(${JSON.stringify(join(root, path))}))`;
const readScript = (bytes: number) =>
  `await Array.fromAsync(${load("cli/lib/kit/text/lines.ts")}.decodeLines([Buffer.alloc(${bytes}, "a")]));`;

// The policy belongs to a whole process, so each case gets its own.
test.each([
  ["not after a short script", readScript(1000), ""],
  ["once, after enough input", readScript(40_000).repeat(3), "policy 1\n"],
  [
    "in any command that lasts",
    `process.argv.length = 0; ${load("cli/main.ts")}; await Bun.sleep(300)`,
    "policy 1\n",
  ],
])("the normal JIT policy returns %s", async (_when, code, printed) => {
  const spy = "Bun.unsafe.setJITPolicy = (scale) => console.log(`policy ${scale}`);";
  expect((await runProcess([process.execPath, "-e", spy + code])).out).toBe(printed);
});
