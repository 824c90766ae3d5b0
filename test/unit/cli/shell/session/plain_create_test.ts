/** The shell sends create2 only where it prints or keeps the Stat. */
import { expect, test } from "bun:test";
import { Interpreter } from "../../../../../cli/shell/script/interpreter.ts";
import { runAll } from "../../../../../cli/shell/script/run_script.ts";
import { findNamesWithFields } from "../../../../../cli/shell/script/variables.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../shell_on.ts";

/** @param isKnown True if the lines are known beforehand, as with `-f`. */
async function run(script: string, isKnown = true) {
  const opCodes: number[] = [];
  const client = await new MemoryServer().connect({ onRequest: (opCode) => void opCodes.push(opCode) });
  const { shell, seen } = shellOn(client);
  const lines = script.split("\n");
  const namesWithFields = isKnown ? findNamesWithFields(lines) : undefined;
  expect(await runAll(new Interpreter(shell, { namesWithFields }), lines), seen.err).toBe(0);
  return { out: seen.out, sentCreate2: opCodes.includes(OpCode.create2) };
}

test.each([
  ["create -p /a/b", "Created /a/b"],
  ["set -p /a/b x\nget /a/b", "x"],
  ["a = create -s /a-\nb = get $a\necho $a ${b.version}", "/a-0000000000 0"],
])("%j sends plain creates", async (script, printed) => {
  expect(await run(script)).toEqual({ out: `${printed}\n`, sentCreate2: false });
});

test.each([
  ["create --json /a", '"dataLength":0'],
  ["set -p --json /a xy", '"dataLength":2'],
  ["set -p -s /a xy", "dataLength = 2"],
  ['a = create /a xy\necho "size ${a.dataLength}"', "size 2"],
  ["a = set -p /a xy\necho size ${a.dataLength}", "size 2"],
  ["begin\na = create /a xy\ncommit\necho size ${a.dataLength}", "size 2"],
  ["begin\ncreate --json /a xy\ncommit", '"dataLength":2'],
])("%j has the Stat", async (script, printed) => {
  for (const isKnown of [true, false]) expect((await run(script, isKnown)).out).toContain(printed);
});
