/** Flags of shell commands whose tests need more than a transcript: another client, a clock or a fault. */
import { describe, expect, jest, test } from "bun:test";
import { chownSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { plain } from "../../../../../cli/lib/kit/text/style.ts";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { findCommand } from "../../../../../cli/shell/call/find_command.ts";
import { findFlag } from "../../../../../cli/shell/call/command_syntax.ts";
import { runAll, runUntilFailure } from "../../../../../cli/shell/script/run_script.ts";
import type { ZooKeeper } from "../../../../../mod.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";
import { toPattern } from "../../../../kit/text_pattern.ts";
import { type Fate, type MemoryClientOptions, MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../shell_on.ts";
import { readCases } from "../../../../kit/transcripts/transcript.ts";
import { pickCases } from "../../../../kit/runner/quick_run.ts";

const files = makeTempDir();
writeFileSync(join(files, "text"), "from a file");
mkdirSync(join(files, "tree"));
writeFileSync(join(files, "tree/b"), "new");

async function openShell(options?: MemoryClientOptions) {
  const server = new MemoryServer(["extendedTypesEnabled=true"]);
  const other = await server.connect();
  await other.multi().create("/a", "zero").setData("/a", "one").create("/a/b", "bee").create("/a/c", "c")
    .create("/a/c/d", "").commit();
  const client = await server.connect({ logins: ["bob:secret"], ...options });
  let printed = "";
  const print = (text: string | Uint8Array) => void (printed += Buffer.from(text).toString());
  const output = { isLost: false, problem: null, print, warn: print, keepUp() {} };
  const read = () =>
    printed.split("\n").filter((line) => !/^(Failed at|\d+ of \d+ lines? failed|$)/.test(line)).join(" | ");
  return { ...shellOn(client, { output }), server, client, other, read };
}

type Opened = Awaited<ReturnType<typeof openShell>>;

test.each(pickCases([
  "set -v 0 /a x; get /a",
  "set -s -v 1 /a x; get /a",
  "set -b /a aGk=; get /a",
  "set -f FILE /a; get /a",
  "set -p /x/y z; get /x/y",
  "set -p /a z; get /a",
  "set --if-different /a two; get /a",
  "set --if-different /a one; set -v 1 /a two; get /a",
  "create -p /x/y z; get /x/y",
  "create -p -s -e /x/n; find -e /",
  "create -p /x/y; delete /x/y; delete /x; create -p /x/z; ls /x",
  "create --if-missing /a two; get /a",
  "delete -v 1 /a/b; get /a/b",
  "delete --if-exists /x",
  "setAcl -v 1 /a world:anyone:r; getAcl /a",
  "setAcl -R /a world:anyone:ra; getAcl /a/c/d",
]))("with -k and --pipeline, whose lines do not wait for each other, %s does the same", async (script) => {
  const lines = script.replace("FILE", JSON.stringify(join(files, "text"))).split("; ");
  const alone = await openShell();
  let exitCode = 0;
  for (const line of lines) exitCode = await alone.run(line).then((code) => exitCode || code);
  // Only a line that waits for the earlier ones can say which version it has met.
  const readLines = ({ read }: Opened) =>
    read().split(" | ").filter((line) => !line.includes("is at version"));
  for (const isPipeline of [false, true]) {
    const ahead = await openShell();
    ahead.shell.isPipeline = isPipeline;
    expect([await runAll(ahead.interpreter, lines), readLines(ahead)]).toEqual([exitCode, readLines(alone)]);
  }
});

test("a script stops at its first failure, and the next script is outside of its transaction", async () => {
  const { interpreter, read } = await openShell();
  expect(await runUntilFailure(interpreter, ["begin", "set /a two", "get /a", "commit"])).toBe(2);
  interpreter.beginScript();
  expect(await runUntilFailure(interpreter, ["get /a", "quit", "get /x"])).toBe(0);
  interpreter.beginScript();
  expect(await runUntilFailure(interpreter, ["get /a/b", "get /x", "get /a"])).toBe(1);
  expect(read()).toMatch(
    toPattern("…Stopped at line 3: get /a | one | bee | …/x… | Stopped at line 2: get /x"),
  );
});

test("removewatches -l removes a watch while no server can be reached", async () => {
  const { server, client, shell, run, read } = await openShell({
    onRequest: (opCode) => opCode === OpCode.sync ? "lose request" : "pass",
  });
  await run("get -w /a");
  server.isDown = true;
  await client.sync("/").catch(() => {});
  Object.assign(shell.session, { ready: null, client: () => Promise.reject(new Error("No server")) });
  expect([await run("removewatches -l /a"), read()]).toEqual([
    0,
    expect.stringContaining("DataWatchRemoved"),
  ]);
  expect(await run("removewatches /a")).toBe(1);
});

test.skipIf(process.getuid?.() !== 0)(
  "an export to a directory keeps the owner and mode of a file",
  async () => {
    const { run } = await openShell();
    const directory = makeTempDir();
    const file = join(directory, "b");
    writeFileSync(file, "old", { mode: 0o640 });
    chownSync(file, 1234, 5678);
    expect(await run(`export /a ${JSON.stringify(directory)}`)).toBe(0);
    expect(statSync(file)).toMatchObject({ uid: 1234, gid: 5678, mode: 0o100640 });
    expect(readFileSync(file, "utf8")).toBe("bee");
  },
);

describe("wait", () => {
  /** Nothing here waits for a real timer, so a number of turns is enough on any machine. */
  async function settle(): Promise<void> {
    for (let turn = 0; turn < 60; turn++) await nextTurn();
  }
  const pass = (ms: number) => () => jest.advanceTimersByTime(ms);
  const timesOut = (line: string, lacking: string): Case => [
    `wait --timeout 1s ${line}`,
    `Timed out: ${lacking} after 1 s`,
    [pass(999), pass(1)],
  ];

  /** A line, its error, and what happens meanwhile. Only the last step ends the wait. */
  type Case = [line: string, error: string, steps: ((other: ZooKeeper) => unknown)[]];
  test.each<Case>([
    timesOut("--gone /a", "/a still exists"),
    timesOut("--change /a", "/a did not change"),
    timesOut("--data two /a", '/a has "one", not "two"'),
    timesOut("--children 3 /a", "/a has 2 children, not 3"),
    timesOut("--children 0 /a", "/a has 2 children, not 0"),
    timesOut("--children 0 --data x /x", "/x does not exist"),
    ["wait --children 0 /x", "", []],
    ["wait --children 1 /a", "", []],
    ["wait --change /a", "", [(zk) => zk.create("/a/e")]],
    ["wait --change /x", "", [(zk) => zk.multi().create("/x").delete("/x").commit()]],
    ["wait --gone /a/b", "", [(zk) => zk.multi().delete("/a/b").create("/a/b").commit()]],
    ["wait --data two /x", "", [(zk) => zk.create("/x", "one"), (zk) => zk.setData("/x", "two")]],
    ["wait --children 1 /x", "", [(zk) => zk.create("/x"), (zk) => zk.create("/x/y")]],
    ["wait --timeout 2s /hangs", "Timed out: no server of zk1:2181 answered within 2 s", [
      pass(2000),
      pass(1000),
    ]],
  ])("%s", async (line, error, steps) => {
    const onRequest = () => line.endsWith("/hangs") ? new Promise<void>(() => {}) : undefined;
    const { run, other, read } = await openShell({ onRequest, logins: [] });
    jest.useFakeTimers();
    using _timers = { [Symbol.dispose]: () => void jest.useRealTimers() };
    let hasEnded = false;
    void run(line).then(() => hasEnded = true);
    for (const step of steps) {
      await settle();
      expect(hasEnded).toBe(false);
      await step(other);
    }
    await settle();
    expect([hasEnded, read()]).toEqual([true, error]);
  });
});

test.each([["-b 0", 1, 4], ["-b 3", 2, 0], ["", 0, 0]])(
  "deleteall %s takes %d multis and %d single deletes, and counts the znodes",
  async (flag, multis, deletes) => {
    const sent: number[] = [];
    const { run, read } = await openShell({ onRequest: (opCode) => void sent.push(opCode) });
    await run(`deleteall ${flag} --json /a`);
    const count = (opCode: number) => sent.filter((each) => each === opCode).length;
    expect([read(), count(OpCode.multi), count(OpCode.delete)]).toEqual([
      '{"path":"/a","deleted":4}',
      multis,
      deletes,
    ]);
  },
);

describe("an import that meets another client, or loses a reply", () => {
  const large = makeTempDir();
  for (const name of ["b", "c"]) writeFileSync(join(large, name), name.repeat(600_000));
  const [tree, lose] = [join(files, "tree"), () => "lose reply" as const];
  const creates = (path: string, data: string) => async (zk: ZooKeeper) =>
    void await zk.create(path, data, { parents: true });

  /** The flags and the path, the source, the number of the multi, and what happens before it. */
  test.each<[string, string, number, (other: ZooKeeper) => Fate | Promise<void>, number, string]>([
    ["-f /a/c", tree, 1, creates("/a/c/b", "new"), 0, "…"],
    ["/x", tree, 1, creates("/x", "other"), 1, "/x already exists | import -f writes into it…"],
    ["-f /x", tree, 1, creates("/x/b", "other"), 1, "…/x: another client created it meanwhile…"],
    ["/x", tree, 1, lose, 3, "…Run the import again with -f to complete it…"],
    ["-f /x", tree, 1, lose, 3, "…Run the import again to complete it…"],
    ["--json /x", large, 2, creates("/x/c", "other"), 1, '…"code":"PARTIAL"…'],
    ["--json -f /x", large, 2, creates("/x/c", "other"), 1, '…"code":"NODEEXISTS"…'],
  ])("import %s", async (words, source, number, act, exitCode, printed) => {
    let multis = 0;
    const { run, other, read }: Opened = await openShell({
      onRequest: (opCode) => opCode === OpCode.multi && ++multis === number ? act(other) : undefined,
    });
    const code = await run(`import ${words} ${JSON.stringify(source)}`);
    expect([code, read()]).toEqual([exitCode, expect.stringMatching(toPattern(printed))]);
  });
});

test("help -a prints on a terminal what help prints in a pipe", async () => {
  const { client } = await openShell();
  const [terminal, pipe] = [shellOn(client, { screen: { columns: 120, paint: plain } }), shellOn(client)];
  await Promise.all([terminal.run("help -a"), pipe.run("help")]);
  expect(terminal.seen.out.split(/\s+/)).toEqual(pipe.seen.out.split(/\s+/));
});

/** Flags that need more than a transcript. */
const testedApart = [
  // In this file.
  ...["deleteall --batch", "removewatches --local", "help --all"],
  // In ensemble_commands_test.ts.
  ...["config --client", "reconfig --stat"],
  // In test/e2e/cli/client_flags_test.ts.
  ...["status --server", "status --timeout"],
];

test("each flag of each command is in the transcript of that command", () => {
  const tried = readCases("shell").flatMap(({ file, steps }) => {
    const command = findCommand(commandTable, basename(file, ".txt"));
    if (command === null) return [];
    const words = steps.flatMap(({ command, input }) => [command, ...input.split("\n")])
      .map((line) => line.split(" "))
      .flatMap((line) => line.includes(command.name) ? line.slice(line.indexOf(command.name)) : []);
    const flags = words.map((word) => findFlag(command, word));
    return Object.keys(command.flags).filter((long) => flags.includes(command.flags[long]))
      .map((long) => `${command.name} --${long}`);
  });
  const missing = commandTable.flatMap(({ name, flags }) =>
    Object.keys(flags).map((long) => `${name} --${long}`)
  ).filter((flag) => !tried.includes(flag));
  expect(missing.sort()).toEqual(testedApart.toSorted());
});
