/** What the check of a script says about ordinary slips. */
import { describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandTable } from "../../../../cli/shell/command_table.ts";
import { checkScripts } from "../../../../cli/shell/script/check_script.ts";
import { Interpreter } from "../../../../cli/shell/script/interpreter.ts";
import { runAll } from "../../../../cli/shell/script/run_script.ts";
import { splitLine } from "../../../../cli/shell/words.ts";
import { Chance } from "../../../kit/memory/chance.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { MemoryServer } from "../memory_server.ts";
import { FakeTree, fakeZooKeeper } from "./fake_zookeeper.ts";
import { shellOn } from "./shell_on.ts";
import { pickCases } from "../../../kit/runner/quick_run.ts";

const directory = makeTempDir();
writeFileSync(join(directory, "text"), "no JSON");
writeFileSync(join(directory, "a.json.gz"), Bun.gzipSync("{}"));

async function findingsOf(script: string, given: Record<string, string> = {}): Promise<string[]> {
  const lines = script.replaceAll("DIR", directory).split("\n");
  const [findings] = await checkScripts([lines], commandTable, new Map(Object.entries(given)));
  return findings.map(({ line, message, isMistake }) =>
    `${line} ${isMistake ? "mistake" : "warning"}: ${message}`
  );
}

describe("an empty value", () => {
  test.each([
    "deleteall /$v",
    "deleteall /app$v",
    "deleteall $v/app",
    'deleteall /a "/b-${v}"',
    "create -s /queue/$v",
    "mv /a /b$v",
    "cd /app$v",
    "cd /app\ndeleteall ..$v",
    "connect zk1:2181/$v",
    "path = echo /$v\nagain = echo $path\ndeleteall $again",
    "x = get /a\ndeleteall /$x$v",
  ])("is refused in %j", async (script) => {
    for (const v of ["", " ", "\t"]) {
      expect(await findingsOf(script, { v })).toEqual([
        expect.stringContaining("mistake: $v is empty or blank"),
      ]);
    }
  });

  test("is data like any other", async () => {
    expect(await findingsOf("set /a $v\necho $v", { v: "" })).toEqual([]);
  });

  test("from a znode is refused when its line runs, and later lines do not act at the old place", async () => {
    const tree = new FakeTree().add("/empty", "/app", "/app/x");
    const { interpreter } = shellOn(fakeZooKeeper(tree));
    const lines = ["v = get /empty", "deleteall /app$v", "cd /app", "cd x$v", "delete x"];
    expect([await runAll(interpreter, lines), tree.nodes.has("/app/x")]).toEqual([2, true]);
  });
});

test.each([["a.json.gz", "gzip"], ["a.ZST", "zstd"], ["a.gz.json", null]])(
  "an export to %s is plain JSON, also with --strict, and names the program that compresses: %p",
  async (name, program) => {
    const { shell, seen } = shellOn(await new MemoryServer().connect());
    const file = join(makeTempDir(), name);
    const lines = ["create /a", `export /a '${file}'`];
    expect(await runAll(new Interpreter(shell, { isStrict: true }), lines)).toBe(0);
    expect(await Bun.file(file).json()).toBeObject();
    expect(/export \/a \| (\w+) > /.exec(seen.err)?.[1] ?? null).toBe(program);
  },
);

describe("a warning", () => {
  test.each([
    ["deleteall /a/*", "not a pattern"],
    ["export /a #out", "not a comment"],
    ["delete /a 3", "deprecated"],
    ["deleteall /tenants/$v", "$v has a slash"],
    ["cd /tenants\ndeleteall $v", "$v has a slash"],
    ["root = echo /\ndeleteall $root", "names the root"],
    ["t = echo /etc\ncd /tenants\ndeleteall $t", "is not relative to the znode set by cd"],
    ["ls /a true", "deprecated"],
    ["wait /ready\ncreate /a -f DIR/later", "Cannot read"],
  ])("is given for %j", async (script, warning) => {
    const [finding, ...others] = await findingsOf(`echo $v\n${script}`, { v: "a/b" });
    expect([finding, others]).toEqual([expect.stringMatching(/^[2-4] warning: /), []]);
    expect(finding).toContain(warning);
  });

  test.each([
    String.raw`set /a {"dir":"C:\\x64","list":[1,2],"text":"a;b&c\n\"$v\""}`,
    String.raw`set /a '$other "C:\temp" $(date); *'`,
    String.raw`set /a\ b "two\nlines \"$v\" \$v \xff 5$"`,
    String.raw`set /a "C:\\temp\n"`,
    'set /a "#red" # $other; it\'s',
    "cp $v/x /backup$v",
    "reconfig -add server.4=zk4:2888:3888;2181",
    "x = create /b\ncd $v\nget $x\nget $v/c",
    "find /a -n *.json",
    "find /a -d elete -nfoo",
    "find /a -d -delete",
    "set /a '<DIR/text'",
    "export /a DIR/new.json\nimport /b DIR/new.json",
    "a = create -s /n-\nb = create -s /n-\nmv $a $b/x",
    "x = get /a\ncd $x\nget y\nset $x -f DIR/$x\nset -v ${x.version} /b$x -b $x",
    "close\nconnect\nls /\nquit\ncreate /a -f DIR/never",
    "setAcl /a world:anyone:r,",
  ])("is not given for %j", async (script) => {
    expect(await findingsOf(`echo $v\n${script}`, { v: "/a" })).toEqual([]);
  });

  test.each(["ls / # $v", "v = echo 1\necho $v", "echo '$v'"])(
    "names the --var that %j does not use",
    async (script) => {
      expect(await findingsOf(script, { v: "1" })).toEqual([
        "null warning: No line uses the value of --var v",
      ]);
    },
  );
});

test.each([
  ["begin\nx = create /b\nrollback\necho $x", "4 mistake: $x has no value"],
  ["begin\ncreate /a -f DIR/missing\ncommit", "2 mistake: Cannot read"],
  ["import /a DIR/a.json.gz", `1 mistake: ${directory}/a.json.gz is compressed. Unpack it into a pipe`],
  ["set /a -f DIR", "1 mistake: Cannot read"],
  ["import /a DIR/text", "1 mistake: This is not JSON"],
  ["export /a DIR/missing/a.json", "1 mistake: Cannot write"],
  ["set /a -f -\nset /b -f -", "2 mistake: An earlier line has read all of standard input"],
  ["x = create /a\nget /b/$x", "2 mistake: Invalid path"],
  ["x = get /a\ncreate -c -e $x", "2 mistake: -c cannot be combined"],
  ["t = echo soon\nsleep $t", '2 mistake: "soon" is not a valid time'],
  ["close\nls /", "2 mistake: Not connected"],
  ["cd -", "1 mistake: There is no previous znode"],
  ["redo 5", "1 mistake: Command index"],
  ["begin\nquit\ncommit", "1 mistake: This begin has no commit"],
  ["create /a x ip:127.0.0.1:cdrqa", "1 mistake: Unknown perm type: q"],
  ["x = get /a\nsetAcl $x world:anyone:r,bob", "2 mistake: bob does not have the form"],
  ["setAcl -R /a bob", "1 mistake: Acl is not valid"],
  ["begin\ndelete --if-exists /a\ncommit", "2 mistake: delete --if-exists takes several requests"],
])("the check finds what would fail in %j", async (script, mistake) => {
  expect(await findingsOf(script)).toEqual([expect.stringContaining(mistake)]);
});

describe("an operator of the system's shell", () => {
  const sentence = "is not an operator here: a line has one command, and no redirection";
  const outside = "with -s for the servers that this session has now, and with its login, run: zoon shell";

  test.each([
    ["set /a < f.xml", "<", "To read the data from a file, write: set /a -f f.xml"],
    ["create -p /a < 'my f' world:anyone:r", "<", "write: create -p /a -f 'my f' world:anyone:r"],
    ["create /a < f.xml", "<", "write: create /a -f f.xml"],
    ["x = set /$v < f.xml", "<", "write: x = set /$v -f f.xml"],
    ["get /a | jq .", "|", `${outside} get /a | jq .`],
    ["get /a > f", ">", `${outside} get /a > f`],
    ["get /a >>f 2>&1", ">", `${outside} get /a >>f 2>&1`],
    ["get /a 2> f", "2>", `${outside} get /a 2> f`],
    ["ls / |grep -v 'a b'", "|", `${outside} ls / |grep -v 'a b'`],
    ['get -s "/a b" | head', "|", `${outside} get -s '/a b' | head`],
    ["cd /app\nget port | jq .", "|", `${outside} get /app/port | jq .`],
    ["cd /app\nls | grep -e x", "|", `${outside} ls /app | grep -e x`],
    ["import /a -f < a.json", "<", `${outside} import /a -f < a.json`],
    ["get /$v | jq .", "|", `${outside} get … | jq .`],
    ["set /a x | y", "|", 'put data with spaces in quotes: set /a "x | y"'],
    ["get /a; get /b", ";", "Put each command on a line of its own"],
    ["delete /a && delete /b", "&&", "Put each command on a line of its own"],
  ])("is named in %j", async (script, operator, advice) => {
    const [finding] = await findingsOf(script, script.includes("$v") ? { v: "secret" } : {});
    expect(finding).toContain(`mistake: This line was not run: ${operator} ${sentence}\n`);
    expect(finding).toContain(advice);
  });

  test("in a transaction gets no single command as advice, which would lack the checks", async () => {
    const [finding] = await findingsOf("begin\ncheck /a 5\nset /a new > log\ncommit");
    expect(finding).toContain(`> ${sentence}\nEnd the line before it`);
    expect(finding).not.toContain("zoon shell set");
  });

  test.each([
    "set /a <b>two words</b>",
    "set /a 1 < 2",
    "get /a '|' jq",
    "get /a $v jq",
    "get /a b c # d | e",
    "gte /a | jq",
    "echo >=1 a=1;b=2; $unset",
  ])("is not blamed in %j", async (script) => {
    const findings = await findingsOf(script, script.includes("$v") ? { v: "|" } : {});
    expect(findings).toEqual([expect.stringContaining("mistake")]);
    expect(findings[0]).not.toContain(sentence);
  });
});

test("bare JSON arrives byte for byte", () => {
  const pieces = [..."\\\"x64u$\n#;'é", "\\x41", "$v"];
  for (let seed = 1; seed <= 2_000; seed++) {
    const chance = new Chance(seed);
    const json = JSON.stringify({
      a: Array.from({ length: chance.whole(0, 8) }, () => chance.pick(pieces)).join(""),
    });
    expect(splitLine(json).words.map(({ text }) => text)).toEqual([json]);
  }
});

test("with --keep-going, the lines after a begin with a mistake are not written", async () => {
  const tree = new FakeTree().add("/a");
  const { interpreter } = shellOn(fakeZooKeeper(tree));
  expect([await runAll(interpreter, ["begin transaction", "delete /a", "commit"]), tree.requests]).toEqual([
    2,
    [],
  ]);
});

test.each([
  ["set /a hello world", ': set /a "hello world"\n'],
  ["set -v 3 /a one two three -s", ': set -v 3 /a "one two three" -s\n'],
  ["create -e /a one two three", ': create -e /a "one two three"\n'],
  ["create /a one two auth::r", ': create /a "one two" auth::r\n'],
  ["expect /a hello world", ': expect /a "hello world"\n'],
  ["wait /a --data hello world", ': wait /a --data "hello world"\n'],
  ["set /a $secret more", "\n"],
])("%s is advised to use quotes", async (line, advice) => {
  const finding = (await findingsOf(line, { secret: "hunter2" })).at(-1);
  expect(finding).toContain(`put data with spaces in quotes${advice}`);
  expect(finding).not.toContain("hunter2");
});

test.each([
  ["set /a new 0", "write -v 0"],
  ["set /a new -1", "write -v -1"],
  ["setAcl /a world:anyone:r 3", "write -v 3"],
  ["x = get /a\nset /a new ${x.version}", "write -v before it"],
  ["set /a new day", undefined],
  ["set /a 1 2 3", undefined],
  ["set -v 1 /a new 0", undefined],
  ["set -p /a new 0", undefined],
  ["delete /a 1 2", undefined],
  ["expect /a new 0", undefined],
])("the advice on a version in %j is %p", async (script, advice) => {
  const [finding] = await findingsOf(script);
  expect(/write -v .*/.exec(finding)?.[0]).toBe(advice);
});

test.each(pickCases([
  ["deleteall --if-exists /a/* /x", true],
  ["deleteall --if-exists --dry-run /a/*", true],
  ["delete --if-exists /a/b*", true],
  ["wait --gone /a/*", true],
  ["wait --children 0 /a/*", true],
  ["deleteall --if-exists /star* /x", false],
  ["delete --if-exists /star*", false],
]))("the single command %s warns of its *: %p", async (line, warns) => {
  const client = await new MemoryServer().connect();
  await client.create("/star*");
  const { interpreter, seen } = shellOn(client, { source: "words" });
  expect(await interpreter.runWords(line.split(" "))).toBe(0);
  expect(seen.err.match(/not a pattern/g) ?? []).toHaveLength(warns ? 1 : 0);
});

test.each([
  ["get --raw -s /a", "-s has no effect with --raw\n"],
  ["get --raw -bx /a", "-b and -x have no effect with --raw\n"],
  ["get --json -b /a", "-b has no effect with --json\n"],
  ["get --json --raw -s /a", "--raw has no effect with --json\n"],
  ["get --json -s /a", ""],
  ["get -x -b /a", "-b has no effect with -x\n"],
  ["x = get -b /a", "-b has no effect on a variable, which holds the data as it is\n"],
  ["x = get -x /a", "-x has no effect on a variable, which holds the data as it is\n"],
  ["x = get --raw -s /a", ""],
  ["ls -s -R /a", "-s has no effect with -R\n"],
  ["ls --json -1 /a", "-1 has no effect with --json\n"],
  ["ls -1 -s /a", ""],
  ["setAcl -R -s /a world:anyone:r", "-s has no effect with -R\n"],
  ["deleteall --if-exists '/a/*'", ""],
])("%s succeeds, and warns %j", async (line, warning) => {
  const client = await new MemoryServer().connect();
  await client.create("/a");
  const { run, seen } = shellOn(client);
  expect([await run(line), seen.err]).toEqual([0, warning]);
});

describe.each([
  "digest:bob:secret:cdrwa",
  "digest:bob:x:cdrwa",
  "world:anyone:r,digest:bob:secret:cdrwa",
  "x509:bob:cdrwa",
  "world:anyone:",
])("the ACL %s, which locks everybody out,", (acl) => {
  const lines = [`setAcl /a ${acl}`, `setAcl -R /a ${acl}`, `create /a/b x ${acl}`];

  test.each(lines)("is refused at the prompt: %s", async (line) => {
    const tree = new FakeTree().add("/a");
    const { run, seen } = shellOn(fakeZooKeeper(tree), { source: "prompt" });
    expect([await run(line), tree.requests]).toEqual([2, []]);
    expect(seen.err).toMatch(/^.*lets nobody in.*\nNothing was written, since only the super user .*\n$/);
    expect(seen.err).not.toContain("secret");
  });
});

test.each([
  ["world:anyone:r", /^$/],
  ["world:anyone:,ip:127.0.0.1:cdrwa", /^$/],
  ["world:anyone:cdrwa,digest:bob:secret:r", /^An ACL entry lets nobody in: [^.]*\n$/],
])("the prompt sets the ACL %s, which is intended or can be corrected", async (acl, warning) => {
  const client = await new MemoryServer().connect();
  await client.create("/a");
  const { run, seen } = shellOn(client, { source: "prompt" });
  expect([await run(`setAcl /a ${acl}`), (await client.exists("/a"))?.aversion]).toEqual([0, 1]);
  expect(seen.err).toMatch(warning);
});

describe("a Tab that has arrived as text", () => {
  async function runAt(source: "prompt" | "file", lines: readonly string[], keepGoing = false) {
    const client = await new MemoryServer().connect();
    for (const path of ["/jobs", "/jobs/old"]) await client.create(path);
    const { shell, seen } = shellOn(client, { source });
    const interpreter = new Interpreter(shell, { keepGoing });
    const codes: number[] = [];
    for (const text of lines) codes.push((await interpreter.runLine({ number: 1, text })).exitCode);
    const children = (await client.getChildren("/")).children.filter((name) => name !== "zookeeper");
    return { codes, children, err: seen.err };
  }

  test.each([
    "deleteall /jobs\t",
    "deleteall jobs\t",
    "deleteall /jobs/\t",
    "deleteall jobs/\t\t",
    "deleteall /jobs\t --json",
    "deleteall /jobs\t/jobs/old",
    "deleteall /jobs/old /jobs\t",
    "deleteall '/jobs'/\t",
    "deleteall '/jobs/'\t",
    'deleteall "jobs"\t',
    "deleteall /jobs\t# don't",
    "mv /jobs new\t",
    "cd jobs\t",
    "create /new /jobs\t",
    "path = echo '/jobs'\t",
    "set /jobs --file /dev/\t",
    "set /jobs --file=/dev/\t",
  ])("is refused at the prompt in %j", async (line) => {
    expect(await runAt("prompt", [line]))
      .toEqual({ codes: [2], children: ["jobs"], err: expect.stringContaining("the Tab after a path") });
  });

  test.each([
    "deleteall /jobs \t",
    "deleteall\t/jobs/ \t",
    "deleteall --json\t/jobs",
    "deleteall /jobs # /a\t",
  ])(
    "is a blank in %j",
    async (line) => {
      expect(await runAt("prompt", [line])).toMatchObject({ codes: [0], children: [] });
    },
  );

  test("is a blank after data that is no path", async () => {
    expect((await runAt("prompt", ["set /jobs a/\t"])).codes).toEqual([0]);
  });

  test("is a blank in a script", async () => {
    expect((await runAt("file", ["set /jobs\t/a/\t"])).codes).toEqual([0]);
  });

  test("is text in quotes, and after a backslash", async () => {
    expect((await runAt("prompt", ['set /jobs "/a\t"', "set /jobs /a\\\t"])).codes).toEqual([0, 0]);
  });

  test.each([
    ["begin", "delete /jobs/old/\t"],
    ["begin /\t", "delete /jobs/old"],
  ])("lets no step of a transaction run, also with -k: %j, %j", async (begin, step) => {
    const { codes, children } = await runAt("prompt", [begin, step, "create /new", "commit"], true);
    expect([codes.at(-1), children]).toEqual([1, ["jobs"]]);
  });
});

test.each(["cp /a", "mv /a"])("%s without the target's parent works after its advice", async (start) => {
  const { run, seen } = shellOn(await new MemoryServer().connect());
  const line = `${start} '/backup/day 1/a'`;
  expect([await run("create /a"), await run(line)]).toEqual([0, 1]);
  expect([await run(/create -p .*/.exec(seen.err)![0]), await run(line)]).toEqual([0, 0]);
});

test("create without a parent is advised to use its own -p", async () => {
  const { run, seen } = shellOn(await new MemoryServer().connect());
  await run("create /a/b");
  expect(seen.err).toEndWith("create -p creates it, too\n");
});

test("--strict --keep-going does not run a line that it refuses", async () => {
  const tree = new FakeTree().add("/a*");
  const interpreter = new Interpreter(shellOn(fakeZooKeeper(tree)).shell, { isStrict: true });
  expect([await runAll(interpreter, ["delete /a*"]), tree.requests]).toEqual([2, []]);
});

test("a path that Git Bash has rewritten gets the name of its switch", async () => {
  for (const path of ["C:/Program Files/Git/hello", "A:/"]) {
    const { run, seen } = shellOn(fakeZooKeeper(new FakeTree()));
    await run(`get '${path}'`);
    expect(seen.err).toContain("export MSYS_NO_PATHCONV=1");
    expect(seen.err).not.toContain("did you mean");
  }
});
