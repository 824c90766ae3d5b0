/** Each flag of a shell command has a row that fails if the flag is ignored, in each branch that reads it. */
import { describe, expect, jest, test } from "bun:test";
import { chownSync, cpSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { plain } from "../../../../cli/lib/kit/text/style.ts";
import { commandTable } from "../../../../cli/shell/command_table.ts";
import { findCommand } from "../../../../cli/shell/find_command.ts";
import { findFlag } from "../../../../cli/shell/parse_call.ts";
import { checkScripts } from "../../../../cli/shell/script/check_script.ts";
import { runAll, runUntilFailure } from "../../../../cli/shell/script/run_script.ts";
import { ZkCli } from "../../../../cli/shell/zkcli/zkcli.ts";
import type { ZooKeeper } from "../../../../mod.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { toPattern } from "../../../kit/text_pattern.ts";
import { type Fate, type MemoryClientOptions, MemoryServer } from "../memory_server.ts";
import { shellOn } from "./shell_on.ts";
import { pickCases } from "../../../kit/runner/quick_run.ts";

/**
 * The lines of a script, with `; ` between them; the exit code of the first that fails; and stdout and
 * stderr, with ` | ` between their lines. `DIR` is a directory with a few files.
 */
type Row = readonly [script: string, exitCode: number, printed: string];

const files = makeTempDir();
writeFileSync(join(files, "text"), "from a file");
writeFileSync(join(files, "base64"), "aGk=");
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

async function runEach(lines: readonly string[], run: (line: string) => Promise<number>): Promise<number> {
  let exitCode = 0;
  for (const line of lines) exitCode = await run(line).then((code) => exitCode || code);
  return exitCode;
}

const ways = {
  "line by line": (lines, { run }) => runEach(lines, run),
  "-k": (lines, { interpreter }) => runAll(interpreter, lines),
  "--pipeline"(lines, { interpreter, shell }) {
    shell.isPipeline = true;
    return runAll(interpreter, lines);
  },
  "zkCli.sh"(lines, { shell }) {
    const zkCli = new ZkCli(shell, false);
    return runEach(lines, async (text) => (await zkCli.runLine({ number: 1, text })).exitCode);
  },
} satisfies Record<string, (lines: readonly string[], opened: Opened) => Promise<number>>;

/** The lines of all rows. */
const triedLines: string[] = [];

function testRows(names: readonly (keyof typeof ways)[], rows: readonly Row[]): void {
  triedLines.push(...rows.flatMap(([script]) => script.split("; ")));
  for (const way of pickCases(names)) {
    for (const [script, exitCode, printed] of pickCases(rows)) {
      test(`${way}: ${script}`, async () => {
        const directory = script.includes("DIR") ? makeTempDir() : "";
        if (directory !== "") cpSync(files, directory, { recursive: true });
        const opened = await openShell();
        const code = await ways[way](
          script.replaceAll("DIR", directory.replaceAll("\\", "/")).split("; "),
          opened,
        );
        expect([code, opened.read()]).toEqual([exitCode, expect.stringMatching(toPattern(printed))]);
      });
    }
  }
}

const badVersion = "version No is not valid : /a";
const event = (type: string, path: string) =>
  `WATCHER:: | WatchedEvent state:SyncConnected type:${type} path:${path} zxid: ?`.replace("?", "…");

describe("writes, whose lines may be sent before the earlier ones are answered", () => {
  testRows(["line by line", "-k", "--pipeline"], [
    ["set -v 0 /a x; get /a", 1, `${badVersion}…one`],
    ["set -s -v 1 /a x; get /a", 0, "cZxid…dataVersion = 2…x"],
    ["set -b /a aGk=; get /a", 0, "hi"],
    ["set -f DIR/text /a; get /a", 0, "from a file"],
    ["set -p /x/y z; get /x/y", 0, "z"],
    ["set -p /a z; get /a", 0, "z"],
    ["set --if-different /a two; get /a", 0, "two"],
    ["set --if-different /a one; set -v 1 /a two; get /a", 0, "two"],
    ["create -p /x/y z; get /x/y", 0, "Created /x/y | z"],
    ["create -p -s -e /x/n; find -e /", 0, "Created /x/n0000000000 | /x/n0000000000"],
    ["create -p /x/y; delete /x/y; delete /x; create -p /x/z; ls /x", 0, "Created /x/y | Created /x/z | [z]"],
    ["create --if-missing /a two; get /a", 0, "one"],
    ["delete -v 1 /a/b; get /a/b", 1, `${badVersion}/b…bee`],
    ["delete --if-exists /x", 0, ""],
    ["setAcl -v 1 /a world:anyone:r; getAcl /a", 1, `${badVersion}…: cdrwa`],
    ["setAcl -R /a world:anyone:ra; getAcl /a/c/d", 0, "'world,'anyone | : ra"],
  ]);
  // Only a line that waits for the earlier ones can say which version it has met.
  testRows(["-k"], [
    ["set -v 0 /a x; set /a y", 1, `${badVersion} | …version 1…`],
    ["delete -v 1 /a/b; set /a/b y", 1, `${badVersion}/b | …version 0…`],
    ["setAcl -v 1 /a world:anyone:r; setAcl /a world:anyone:r", 1, `${badVersion} | …version 0…`],
  ]);
});

describe("between begin and commit", () => {
  testRows(["line by line"], [
    ["begin; set -v 0 /a x; commit; get /a", 1, `…${badVersion}…one`],
    ["begin; set -s -b -v 1 /a aGk=; commit; get /a", 0, "cZxid…dataVersion = 2…hi"],
    [
      "begin; set -f DIR/text /a; create -f DIR/text /x; commit; get /a; get /x",
      0,
      "Created /x | from a file | from a file",
    ],
    ["begin; delete -v 1 /a/b; commit; get /a/b", 1, `…${badVersion}/b…bee`],
    ["begin; create -s -e /x; commit; find -e /", 0, "Created /x0000000001 | /x0000000001"],
    ["begin; create -c /a/e; create -t 1h /a/f; commit; ls -l /a", 0, "…container…ttl…"],
    ["begin; import -f --delete /a DIR/tree/; commit; ls /a", 0, "… | [b]"],
    ["begin; import /a DIR/tree/; commit; get /a/b", 1, "…already exists…bee"],
    ["begin; import -f --plan 0123456789ab /a DIR/tree/; commit; get /a/b", 1, "…0123456789ab…bee"],
    ...[
      "set --parents /a x",
      "set --if-different /a x",
      "create --parents /x",
      "create --if-missing /x",
      "delete --if-exists /x",
      "import --dry-run /x DIR/text",
      "import --acls -f /x DIR/text",
    ].map((line): Row => [`begin; ${line}`, 2, `${line.split(" ", 2).join(" ")} takes several requests…`]),
  ]);
});

describe("flags that do not go together", () => {
  testRows(
    ["line by line"],
    [
      ["create -c -e /x", "-c cannot be combined with -s or -e"],
      ["create -c -s /x", "-c cannot be combined with -s or -e"],
      ["create -t 1s -e /x", "TTLs cannot be used with Ephemeral znodes"],
      ["create -t 1s -c /x", "TTLs cannot be used with Container znodes"],
      ["create -t 0 /x", "ttl must be positive"],
      ["create -t 9999999999999 /x", "ttl must be positive"],
      ["create -s --if-missing /x", "--if-missing cannot be combined with -s"],
      ["set -p -v 1 /a x", "-p cannot be combined with -v"],
      ["set -f DIR/text /a x", "-f"],
      ["ls -l -R /a", "-l cannot be combined with -R"],
      ["wait --gone --change --timeout 1ms /a", "--gone and --change cannot be combined"],
      ["wait --gone --data x --timeout 1ms /a", "--gone and --change cannot be combined"],
      ["wait --change --children 1 --timeout 1ms /a", "--gone and --change cannot be combined"],
      ["removewatches -c -d /a", "only one of -c, -d, -a, -p and -r"],
      ["removewatches -p -r /a", "only one of -c, -d, -a, -p and -r"],
      ["removewatches -a -d /a", "only one of -c, -d, -a, -p and -r"],
      ["setquota -n 1 -B 1 /a", "exactly one of -n, -b, -N and -B"],
      ["delquota -b -N /a", "only one of -n, -b, -N and -B"],
      ["export --delete /a DIR/out", "--delete applies only when exporting to a directory"],
      ["export --dry-run /a DIR/out", "--dry-run applies only when exporting to a directory"],
      ["export --plan 0123456789ab /a DIR/out", "--plan applies only when exporting to a directory"],
      ["import --if-different /x DIR/tree/", "--if-different needs -f"],
      ["import --delete /x DIR/tree/", "--delete needs -f"],
      ["import --acls /x DIR/tree/", "--acls needs -f"],
      ["import -f --acls --no-acls /x DIR/tree/", "--acls and --no-acls cannot be combined"],
      ["import -f --acls /x DIR/tree/", "--acls needs JSON"],
      ["import --exit-code /x DIR/tree/", "--exit-code needs --dry-run"],
      ["import --show-data /x DIR/tree/", "--show-data needs --dry-run"],
      ["import -f --delete /zookeeper DIR/tree/", "/zookeeper belongs to the servers"],
      ["reconfig -v x -remove 1", "-v must be followed by a long"],
      ["reconfig -file DIR/text -remove 1", "Can't use -file or -members together with -add or -remove"],
      ["reconfig -members x -add x", "Can't use -file or -members together with -add or -remove"],
      ["reconfig -members x -file DIR/text", "Can't use -file and -members together"],
      ["ensemble kill 1 --delay 1s --data-dir DIR", "--delay applies only to ensemble slow"],
    ].map(([line, problem]) => [line, 2, `…${problem}…`]),
  );
});

describe("znodes", () => {
  testRows(["line by line"], [
    ["create -c /a/e; create -t 1h /a/f; create -e /a/g; ls -l /a", 0, "…container…ttl…ephemeral…"],
    ["create -s /a/", 0, "Created /a/0000000002"],
    ["create -b -f DIR/base64 /x; get /x", 0, "Created /x | hi"],
    ["create -f DIR/text /x wrong", 1, "Acl is not valid : /x | wrong…"],
    ["set -f DIR/text /a two words", 2, "set does not take so many words | set path data…"],
    ["create --if-missing --json /x", 0, '{"path":"/x","created":true,…'],
    ["create --if-missing --json /a", 0, '{"path":"/a","created":false,…'],
    ["set --if-different --json /a one", 0, '{"path":"/a","changed":false,…'],
    ["set --if-different -v 0 /a one", 1, `${badVersion}…`],
    ["set --if-different -s /a one", 0, "cZxid…dataVersion = 1…"],
    ["set --if-different -p /x/y z; get /x/y", 0, "z"],
    ["delete --if-exists --json /x", 0, '{"path":"/x","deleted":false}'],
    ["deleteall -n /a/c; ls /a", 0, "Dry run on zk1:2181… | /a/c | /a/c/d | [b, c]"],
    ["deleteall -n --json /a/c", 0, '…{"path":"/a/c","deleted":2,"dryRun":true}'],
    ["deleteall --if-exists /x /a/c; ls /a", 0, "[b]"],
    ["get -s /a", 0, "one | cZxid…"],
    ["get -b /a", 0, "b25l"],
    ["get -x /a", 0, "… 6f 6e 65 …"],
    ['set /a "\\x01"; get --raw /a; get /a/b', 0, "\x01bee"],
    ["ls -s /a", 0, "[b, c] | cZxid…"],
    ["ls -1 /a", 0, "b | c"],
    ["ls -R /a", 0, "/a | /a/b | /a/c | /a/c/d"],
    ["ls -l --json /a", 0, '{"path":"/a","children":["b","c"],"…"dataLength":3…"stat"…'],
    ["cp -r /a /x; ls /x/c", 0, "…4 created | [d]"],
    ["config -s", 0, "…cZxid…"],
    ["config -w; removewatches /zookeeper/config", 0, "…DataWatchRemoved…"],
    ["tree -L 1 /a", 0, "/a | ├── b | └── c | 3 znodes"],
    ["du -L 2 /a", 0, "7\t4\t/a | 3\t1\t/a/b | 1\t2\t/a/c | 0\t1\t/a/c/d"],
    ["du -z -n 1 /a", 0, "7\t4\t/a | 1\t2\t/a/c"],
    ["find -n b /a", 0, "/a/b"],
    ["find -d ee /a", 0, "/a/b"],
    ["create -e /a/e bee; find -e -d ee /a", 0, "Created /a/e | /a/e"],
    ["find --with-data /a/b", 0, "/a/b\tbee"],
    ["find --with-data --json /a/b", 0, '…"znodes":[{"path":"/a/b","data":"bee"…'],
    ["expect -b /a b25l", 0, ""],
    ["expect -f DIR/text /a", 1, '/a has "one", not (protected: 11 bytes)'],
    ["getAcl -s /a", 0, "'world,'anyone | : cdrwa | cZxid…"],
    ["setAcl -s -v 0 /a world:anyone:r", 0, "cZxid…aclVersion = 1…"],
    ["setAcl -R -v 1 /a/c world:anyone:r", 1, "…2 of 2 ACLs were not set"],
    ...[["n", "count=7,bytes=-1=;byteHardLimit=-1;countHardLimit=-1"], ["b", "bytes=7"], [
      "N",
      "countHardLimit=7",
    ], ["B", "byteHardLimit=7"]]
      .flatMap(([flag, limit]): Row[] => [
        [`setquota -${flag} 7 /a; listquota /a`, 0, `…Output quota for /a …${limit}… | Output stat…`],
        [
          `setquota -${flag} 7 /a; delquota -${flag} /a; listquota /a`,
          0,
          "…Output quota for /a count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=-1 | …",
        ],
      ]),
  ]);
});

describe("what decides a write or an exit code", () => {
  const hidden = "setAcl /a/b world:anyone:r,digest:super:D/InIHSb7yEEbrWz8b9l71RjZJU=:cdrwa";
  const noLimit = "quota for /a does not exist.";
  testRows(["line by line"], [
    [`${hidden}; cp /a /x; exists /x`, 1, "…hides the password hashes… | /x does not exist"],
    [`${hidden}; mv /a /x; get /a/b`, 1, "…hides the password hashes… | bee"],
    ["create -e /a/e; setquota -n 9 /a; cp /a /x; ls /x", 0, "…quota of /a was left out…ephemeral… | [b, c]"],
    [
      "setquota -n 9 /a; mv /a /x; listquota /x; listquota /a",
      1,
      `…Output quota for /x count=9,… | ${noLimit}`,
    ],
    [
      "setAcl /a/b world:anyone:r; set -p /a/b x; set --if-different /a/b x",
      1,
      "Insufficient permission…Insufficient permission…",
    ],
    ["setAcl /a world:anyone:r; create --if-missing /a/x", 1, "Insufficient permission…"],
    ["setAcl /a/b world:anyone:c; find -d e /a", 1, "/a | No permission to read /a/b"],
    ["setAcl -R --json /a/c world:anyone:ra", 0, '{"path":"/a/c","changed":2}'],
    ["deleteall /x /a/c; ls /a", 1, "Node does not exist: /x | [b]"],
    ["expect /x one", 1, "Node does not exist: /x"],
    ["setquota -n 9 /x", 1, "/x does not exist."],
    ["setquota -n 9 /a; setquota -n 9 /a/c; listquota /a/c", 1, "…/a… | quota for /a/c does not exist."],
    ["setquota -n 9 /a/c; setquota -n 9 /a; listquota /a", 1, `…/a/c… | ${noLimit}`],
    ["setquota -n 1 /a; setquota -b 1 /a", 0, "[Warning]: the count quota…[Warning]: the bytes quota…"],
    ["setquota -n 9 /a; delquota /a; ls /zookeeper/quota", 0, "[]"],
    [
      "create -e /a/e; create /a/.f; setAcl /a/b world:anyone:ra; export /a DIR/new/",
      0,
      "…ephemeral…Left out: /a/.f | Only JSON keeps ACLs…",
    ],
  ]);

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
});

describe("export and import", () => {
  const closed = "export /a DIR/a.json; setAcl /a/b auth::cdrwa";
  testRows(["line by line"], [
    [
      "export /a DIR/t/; delete /a/b; export --delete --dry-run /a DIR/t/; import /x DIR/t/; ls /x",
      0,
      "…Dry run on zk1:2181… | [b, c]",
    ],
    ["export /a/c DIR/tree/; import /x DIR/tree/; ls /x", 1, "…Nothing was written… | [b]"],
    ["export /a DIR/t/; delete /a/b; export --delete /a DIR/t/; import /x DIR/t/; ls /x", 0, "… | [c]"],
    ["export --plan 0123456789ab /a/c DIR/new/", 1, "…0123456789ab…"],
    ["import -f /a DIR/tree/; get /a/b; ls /a", 0, "… | new | [b, c]"],
    ["import -f --delete --json /a DIR/tree/; ls /a", 0, '…"deleted":2,… | [b]'],
    ["import -f --dry-run /a DIR/tree/; get /a/b", 0, "Dry run on zk1:2181… | bee"],
    ["import -f --dry-run --exit-code /a DIR/tree/", 1, "… | /a differs from the source"],
    [
      "create -e /x; import -f --dry-run --exit-code /x DIR/tree/",
      1,
      "…/x/b cannot be created, as its parent is ephemeral…/x differs from the source",
    ],
    ["import --dry-run --exit-code /a DIR/tree/", 3, "…/a already exists…"],
    ["import -f --plan 0123456789ab /a DIR/tree/; get /a/b", 1, "…0123456789ab… | bee"],
    ["export /a DIR/a.json; import -f --if-different /a DIR/a.json; set -v 0 /a/b x", 0, "…"],
    ["export /a DIR/a.json; import -f /a DIR/a.json; set -v 1 /a/b x", 0, "…"],
    [`${closed}; import -f --acls /a DIR/a.json; getAcl /a/b`, 0, "…'world,'anyone | : cdrwa"],
    [`${closed}; import -f --dry-run --exit-code /a DIR/a.json`, 1, "…/a differs from the source"],
    [`${closed}; import -f --no-acls --dry-run --exit-code /a DIR/a.json`, 0, "…"],
    [`${closed}; import -f --dry-run --show-data /a DIR/tree/`, 0, "…-bee…"],
  ]);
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

describe("watches", () => {
  const allKinds = "get -w /a; ls -w /a; addWatch -m PERSISTENT /a; addWatch -m PERSISTENT_RECURSIVE /a";
  testRows(["line by line"], [
    ["get -w /a; set /a x", 0, `one | ${event("NodeDataChanged", "/a")}`],
    ["stat -w /a; set /a x", 0, `cZxid… | ${event("NodeDataChanged", "/a")}`],
    ["ls -w /a; delete /a/b", 0, `[b, c] | ${event("NodeChildrenChanged", "/a")}`],
    ["ls -l -w /a; delete /a/b", 0, `… | ${event("NodeChildrenChanged", "/a")}`],
    ["ls -R -w /a; delete /a/c/d", 0, `…type:NodeChildrenChanged path:/a/c …`],
    ["addWatch -m PERSISTENT /a; set /a/b x; get /a/b", 0, "x"],
    ...Object.entries({ c: "children", d: "data", p: "persistent", r: "persistentRecursive", a: "any" })
      .map((
        [flag, type],
      ): Row => [`${allKinds}; removewatches -${flag} --json /a`, 0, `…"type":"${type}"}…`]),
  ]);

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
});

describe("as Apache's shell", () => {
  testRows(["zkCli.sh"], [
    ["get -s /a", 0, "one | cZxid…"],
    ["get -b /a; get -x /a", 0, "b25l | … 6f 6e 65 …"],
    ["get --raw /a; get /a/b", 0, "onebee"],
    ["find /a -delete", 1, "find was not run: it has no -delete…"],
    ["set -v 0 /a x", 1, badVersion],
    ["set -b /a aGk=; get /a", 0, "hi"],
    ["create -s -e /a/; find -e /a", 0, "Created /a/0000000002 | /a/0000000002"],
    ["delete -v 1 /a/b", 1, `${badVersion}/b`],
    ["setAcl /a/b world:anyone:c; ls -R /a", 1, "/a | /a/b | /a/c | Insufficient permission : /a/b"],
    ["ls -R -w /a; delete /a/c/d", 0, `…type:NodeChildrenChanged path:/a/c …`],
    ["setAcl -R -v 1 /a/b world:anyone:r", 0, "KeeperErrorCode = BadVersion for /a/b"],
  ]);
});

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

test.each([["-b 0", 0, 4], ["-b 3", 2, 0], ["", 0, 0]])(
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

test.each([
  ["reconfig -file DIR/new", 1],
  ["export --dry-run /a DIR/new/; import /b DIR/new/", 1],
  ["export /a DIR/new/; import /b DIR/new/", 0],
])("the check of the script %s finds %d mistakes about the missing file", async (script, count) => {
  const lines = script.replaceAll("DIR", files.replaceAll("\\", "/")).split("; ");
  const [findings] = await checkScripts([lines], commandTable, new Map(), "file");
  expect(findings.filter(({ isMistake, message }) => isMistake && message.includes(join(files, "new"))))
    .toHaveLength(count);
});

test("help -a prints on a terminal what help prints in a pipe", async () => {
  const { client } = await openShell();
  const [terminal, pipe] = [shellOn(client, { screen: { columns: 120, paint: plain } }), shellOn(client)];
  await Promise.all([terminal.run("help -a"), pipe.run("help")]);
  expect(terminal.seen.out.split(/\s+/)).toEqual(pipe.seen.out.split(/\s+/));
});

/** Flags that need more than a row. */
const testedApart = [
  // In this file.
  ...["deleteall --batch", "removewatches --local", "help --all"],
  // In ensemble_commands_test.ts.
  ...["config --client", "reconfig --stat"],
  // In test/e2e/cli/client_flags_test.ts.
  ...["status --server", "status --timeout"],
];

test("each flag of each command has a row", () => {
  const tried = triedLines.flatMap((line) => {
    const [name, ...words] = line.split(" ");
    const command = findCommand(commandTable, name)!;
    const flags = words.map((word) => findFlag(command, word));
    return Object.keys(command.flags).filter((long) => flags.includes(command.flags[long]))
      .map((long) => `${command.name} --${long}`);
  });
  const missing = commandTable.flatMap(({ name, flags }) =>
    Object.keys(flags).map((long) => `${name} --${long}`)
  ).filter((flag) => !tried.includes(flag));
  expect(missing.sort()).toEqual(testedApart.toSorted());
});
