/** The messages of a script end up in the logs of CI. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { makeTempPath } from "../../../kit/temporary.ts";
import { entryFor, ImportServer } from "../lib/subtrees/imports.ts";

const server = await new ImportServer().plant({ "/open": ["blue"], "/pw": ["hunter2", entryFor("ci:x")] });
const file = makeTempPath("password");
writeFileSync(file, "hunter3");

async function run(...lines: string[]) {
  const { run, seen } = await server.openShell({ logins: ["ci:x"] }, new Map([["PW", "hunter#3"]]));
  let code = 0;
  for (const line of lines) code = await run(line);
  return { code, ...seen };
}

test.each([
  ["expect /open green", '/open has "blue", not "green"'],
  ["expect /open $PW", '/open has "blue", not (protected: 8 bytes)'],
  [`expect /open -f ${file}`, '/open has "blue", not (protected: 7 bytes)'],
  ["expect /open $copy", '/open has "blue", not (protected: 7 bytes)'],
  ["expect /pw hunter", "/pw has (protected: 7 bytes), not (protected: 6 bytes)"],
  ['expect /pw ""', '/pw has (protected: 7 bytes), not ""'],
  ["wait /open --data green --timeout 1ms", '/open has "blue", not "green"'],
  ["wait /open --data=$PW --timeout 1ms", '/open has "blue", not (protected: 8 bytes)'],
  ["wait /pw --data x --timeout 1ms", "/pw has (protected: 7 bytes), not (protected: 1 byte)"],
].map(([line, message]) => [line.replace(file, "FILE"), line, message]))("%s", async (_, line, message) => {
  expect(await run("copy = get /pw", line)).toEqual({
    code: 1,
    out: "",
    err: expect.stringContaining(message),
  });
});

test("expect --json has only data that everybody may read", async () => {
  const { out } = await run("expect --json /open blue", "expect --json /pw hunter2");
  expect(out.trim().split("\n").map((line) => JSON.parse(line))).toEqual([
    { path: "/open", matches: true, data: "blue", encoding: "utf8" },
    { path: "/pw", matches: true, protected: true },
  ]);
});

test.each([
  "set -b /open $PW",
  "set /open password $PW",
  "create /new password $PW",
  "create /new x digest:ci:$PW",
  "setAcl /open ci:$PW",
])("a mistake does not show the value of a variable: %s", async (line) => {
  const { code, err } = await run(line);
  expect([code > 0, err]).toEqual([true, expect.not.stringMatching(/hunter|type: h/)]);
});
