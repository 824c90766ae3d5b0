/** The messages of a script end up in the logs of CI. */
import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { redactLine } from "../../../../../cli/shell/call/redact_line.ts";
import { runAll, runUntilFailure } from "../../../../../cli/shell/script/run_script.ts";
import { ZkCli } from "../../../../../cli/shell/zkcli/zkcli.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";
import { entryFor, ImportServer } from "../../lib/subtrees/imports.ts";
import { FakeTree, fakeZooKeeper } from "../fake_zookeeper.ts";
import { shellOn } from "../shell_on.ts";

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

test.each([
  "addauth digest bob:a$hunter",
  "addauth digest bob:a${PW.hunter",
  "addauth digest bob:a hunter",
  "addauth digest bob:hunter;",
  "addauth digest -hunter",
  "addauth bob:hunter",
  "addauth hunter",
  'setAcl /open "world:anyone:r, auth:bob:hunter:cdrwa"',
  "setAcl auth:bob:hunter:cdrwa /open",
  "digest bob:a$hunter",
  "digest bob:a hunter > file",
  "x = digest hunter",
  "setAcl /open auth:bob:a$hunter:cdrwa",
  "setAcl /open digest:bob:my,hunter:cdrwa",
  "setAcl /open auth:bob:my hunter:cdrwa",
  "setAcl /open world:anyone:r auth:bob:hunter:cdrwa",
  "create /new two words auth:bob:hunter:cdrwa",
])("a mistake does not show a typed password: %s", async (line) => {
  const { code, err } = await run(line);
  expect([code > 0, err]).toEqual([true, expect.not.stringContaining("hunter")]);
});

test("a single command does not take an ACL with a password for a misspelt path", async () => {
  const { interpreter, seen } = shellOn(fakeZooKeeper(new FakeTree()), { source: "words" });
  expect(await interpreter.runWords(["setAcl", "auth:bob:hunter:cdrwa", "/db"])).toBe(2);
  expect(seen.err).toBe(
    'Path must start with / character\nA path begins with "/", and comes before the ACL\n',
  );
});

test.each(["addauth ip", "addauth x509", 'addauth custom ""'])("%s needs no password", async (line) => {
  expect(await shellOn(fakeZooKeeper(new FakeTree())).run(line)).toBe(0);
});

const hash = "fyVmFCwVbTJYrznoSu1koqYEYF0=";

test.each([
  ["setAcl /db auth:bob:hunter:cdrwa", "setAcl /db ***"],
  ["setacl -R /db world:anyone:r,digest:bob:hunter:cdrwa", "setacl -R /db ***"],
  ['setAcl /db "world:anyone:r, auth:bob:hunter:cdrwa"', "setAcl /db ***"],
  ["setAcl /db auth:bob:hunter", "setAcl /db ***"],
  ["setAcl /db 'auth:bob:$hunter:cdrwa'", "setAcl /db ***"],
  ["setAcl /db auth:bob:a$hunter:cdrwa", "setAcl /db ***"],
  ["setAcl /db auth:bob:my hunter:cdrwa", "setAcl /db ***"],
  ["setAcl auth:bob:hunter:cdrwa", "setAcl ***"],
  ["x = create /db data auth:bob:hunter:cdrwa", "x = create /db data ***"],
  ["create /db -f file auth:bob:hunter:cdrwa", "create /db -f file ***"],
  ["adauth digest bob:hunter", "adauth digest ***"],
  ["addauth hunter", "addauth ***"],
  ["setAcl /db auth::cdrwa"],
  ["setAcl /db auth:bob:cdrwa,ip:::1:r"],
  [`setAcl /db digest:bob:${hash}:cdrwa,world:anyone:r`],
  ["setAcl /db digest:bob:$HASH:cdrwa,digest:${id}:r"],
  ["create /image digest:sha256:0123abc auth::cdrwa"],
  ["set /image digest:sha256:0123:cd"],
  ["gte /a:b"],
].map(([line, kept = line]) => [line, kept]))("the history shows %s as %s", async (line, kept) => {
  expect(redactLine(commandTable, line, "passwords")).toBe(kept);
  expect((await run(line, "history")).out).toContain(`0 - ${kept}\n`);
});

test.each(["setAcl /db auth:bob:pw:cdrwa", "addauth digest"])(
  "the history of zkCli.sh shows %s",
  async (line) => {
    const { shell, seen } = shellOn(fakeZooKeeper(new FakeTree()), { isZkCli: true });
    const zkCli = new ZkCli(shell, false);
    for (const text of [line, "history"]) await zkCli.runLine({ number: 1, text });
    expect(seen.out).toContain(`0 - ${line}\n`);
  },
);

test.each([
  ["set /db hunter", "set /db ***"],
  ['x = set -v 3 /db "a hunter" -s', "x = set -v 3 /db ***"],
  ["set -- /db -hunter", "set -- /db ***"],
  ["create /db/a hunter auth::cdrwa", "create /db/a ***"],
  ["expect /db a$PW", "expect /db ***"],
  ["set /db '$hunter'", "set /db ***"],
  ["wait /db --timeout 1ms --data hunter", "wait /db --timeout 1ms --data ***"],
  ["wait /db --timeout 1ms --data=hunter", "wait /db --timeout 1ms ***"],
  ["adauth digest bob:hunter", "adauth digest ***"],
  ["digets bob:hunter", "digets ***"],
  ["ste /db hunter", "ste /db ***"],
  ["set /db $PW"],
  ['set /db "${PW}"'],
  ["create /db/a"],
  ["cp /db /copy"],
].map(([line, shown = line]) => [line, shown]))("a script that fails at %s shows %s", async (line, shown) => {
  for (const [runScript, start] of [[runUntilFailure, "Stopped"], [runAll, "Failed"]] as const) {
    const { interpreter, seen } = await server.openShell({}, new Map([["PW", "x"]]));
    await runScript(interpreter, [line]);
    expect(seen.err).toContain(`${start} at line 1: ${shown}\n`);
  }
});
