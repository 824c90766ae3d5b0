/** The first minute: one terminal of 80 × 24, and commands in any directory. */
import { readFileSync, realpathSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { quoteForShell } from "../../../cli/lib/kit/text/shell_word.ts";
import { root } from "../../../packaging/repository.ts";
import { patientFlags, zoonBinary } from "../../kit/processes/zoon.ts";
import { runProcess, runProcessSync } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { TerminalRun } from "../../kit/processes/terminal.ts";
import { startZoon } from "../../kit/processes/zoon.ts";
import { unshare } from "../../kit/processes/namespaces.ts";

function makeDirectory(): string {
  const directory = makeTempDir();
  return realpathSync(directory);
}

test("the README's example of the shell works as pasted, and does what its comments say", async () => {
  const [, example] = /^```text\n([^]*?)^```$/m.exec(readFileSync(join(root, "README.md"), "utf8"))!;
  const cwd = makeTempDir();
  await startZoon(["ensemble", "--base-port", "0", ...patientFlags], { cwd }).line(/^ready /);
  const shell = new TerminalRun([zoonBinary, "shell"], { columns: 200, cwd });
  await shell.line(/CONNECTED/);
  shell.type(example.replaceAll("\n", "\r"));
  expect((await shell.ended).code).toBe(0);
  await shell.line(/\] quit$/);
  const printed = shell.screen.lines.filter((line) =>
    /^(Created|server|alive|dataLength|Deleted)\b/.test(line)
  );
  expect(printed).toEqual([
    "Created /app",
    "Created /app/me",
    "Created /app/job-0000000001",
    "Created /app/cache",
    expect.stringMatching(/^server \d is killed$/),
    "alive",
    "dataLength = 5",
    expect.stringMatching(/^Deleted 4 znodes/),
    expect.stringMatching(/^server \d is started/),
  ]);
  expect(shell.screen.lines).toContainEqual(expect.stringMatching(/ NodeDeleted \/app\/me$/));
});

test("a script's session and its ephemeral znode outlast each fault", async () => {
  const file = join(makeDirectory(), "faults.zk");
  const faults = [
    "kill leader",
    "start",
    "cut leader",
    "heal",
    "stop 2",
    "start 2",
    "slow 1 --delay 5ms",
    "fast",
  ];
  const lines = faults.flatMap((fault) => [`ensemble ${fault}`, "set /me again", "status"]);
  writeFileSync(file, ["create -e /me", ...lines, "get /me"].join("\n"));
  const run = startZoon(["ensemble", "--", zoonBinary, "shell", "--json", "-k", "-f", file]);
  await run.ended;
  const results = run.out.trimEnd().split("\n").map((line) => JSON.parse(line));
  expect(results.filter(({ error }) => error !== undefined)).toEqual([]);
  const leaders = results.filter(({ servers }) => servers !== undefined).map(({ leader }) => leader);
  expect(leaders).toEqual(faults.map(() => expect.stringMatching(/^127/)));
  expect(results[1].results).toMatchObject([{ done: true, message: expect.stringMatching(/is killed/) }]);
  expect(results.at(-1)).toMatchObject({ data: "again" });
});

test("the shell causes no fault in an ensemble that it does not use, and zkCli.sh causes none", async () => {
  const script = '"$ZOON" shell -s 127.0.0.1:1 ensemble kill 1; "$ZOON" shell --as-zkcli ensemble kill 1; ' +
    'echo "code $?"; "$ZOON" shell ensemble status';
  const run = startZoon(["ensemble", "1", "--", "sh", "-c", script], { env: { ZOON: zoonBinary } });
  expect((await run.ended).code).toBe(0);
  expect(run.err).toContain("Cannot find a local ensemble for 127.0.0.1:1, which this shell uses");
  expect(run.out).toMatch(/code 127\n[^]*1 {2}standalone/);
});

test("the advice of deleteall works as printed in a second terminal", async () => {
  const shell = new TerminalRun([zoonBinary, "ensemble", "1", "--", zoonBinary, "shell"], { columns: 400 });
  await shell.line(/CONNECTED/);
  shell.type("create /app precious\rdeleteall /app\r");
  await shell.line(/^ {2}zoon undelete/);
  const advice = shell.screen.lines.find((line) => line.startsWith("  zoon undelete"));
  const script = `zoon() { "$0" "$@"; }; ${advice}`;
  const { code, err } = await runProcess(["sh", "-c", script, zoonBinary], { cwd: makeDirectory() });
  expect([code, err]).toEqual([0, ""]);
  shell.type("get /app\rquit\r");
  await shell.line("precious");
  await shell.end();
});

test.each([[[]], [["shell", "help"]]])("zoon %j fits the screen", async (words) => {
  const run = new TerminalRun([zoonBinary, ...words], { columns: 80, rows: 24 });
  await run.line(/^ {2}zoon help guide|^help <command>/);
  await run.end();
  expect(run.screen.lines.length).toBeLessThanOrEqual(22);
  expect(run.screen.lines).toContainEqual(expect.stringMatching(/^ {2}ensemble {2}\w/));
});

/** The default ports are free only in a network of the test's own. */
const ownNetwork = [...unshare("--net"), "sh", "-ec"];
const hasOwnNetwork = Bun.which("unshare") !== null &&
  runProcessSync([...ownNetwork, "ip link set lo up"]).code === 0;

test.if(hasOwnNetwork)("commands in another directory find the ensemble on the default ports", async () => {
  const [home, other] = [makeDirectory(), makeDirectory()];
  const script = `ip link set lo up
    "$ZOON" ensemble --exit-with-parent > log &
    until grep -qs ^ready log; do kill -0 $!; sleep 0.1; done
    cd "$OTHER"
    "$ZOON" status --json
    "$ZOON" shell create /a
    "$ZOON" history /a | grep -c create
    "$ZOON" ensemble kill 1 2 3
    mkdir zoon-ensemble
    "$ZOON" ensemble down || rmdir zoon-ensemble
    "$ZOON" ensemble down`;
  const env = { ZOON: zoonBinary, OTHER: other };
  const run = await runProcess([...ownNetwork, script], { cwd: home, env });
  const [[status, ...out], err] = [run.out.split("\n"), run.err];
  const dataDir = join(home, "zoon-ensemble");
  expect(JSON.parse(status).servers).toHaveLength(3);
  const killed = [1, 2, 3].map((id) => `server ${id} is killed`);
  expect(out).toEqual(["Created /a", "1", ...killed, `the ensemble in ${dataDir} is down`, ""]);
  const using = `zoon: using the ensemble in ${dataDir}\n`;
  const refusal = `zoon: there is no ensemble in ./zoon-ensemble: "${
    quoteForShell(zoonBinary)
  } ensemble" makes one\n`;
  expect(err).toBe(using.repeat(3) + refusal + using);
});
