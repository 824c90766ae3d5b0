import { describe, expect, test } from "bun:test";
import { commandTable } from "../../../../cli/shell/command_table.ts";
import { defineShellCommand } from "../../../../cli/shell/command.ts";
import { zoonCommands } from "../../../../cli/shell/find_command.ts";
import { formatColumns } from "../../../../cli/shell/commands/list_text.ts";
import { checkScripts } from "../../../../cli/shell/script/check_script.ts";
import { runAll } from "../../../../cli/shell/script/run_script.ts";
import { ChildList } from "../../../../cli/lib/subtrees/child_list.ts";
import { isUnknownCommand } from "../../../../cli/command_table.ts";
import { FakeTree, fakeZooKeeper } from "./fake_zookeeper.ts";
import { shellOn } from "./shell_on.ts";

const mistakesOf = async (script: string) =>
  (await checkScripts([script.split("\n")], commandTable, new Map([["given", "x"]])))[0]
    .filter(({ isMistake }) => isMistake).map(({ line, message }) => `${line}: ${message}`);

describe("a check of a script", () => {
  test.each([
    ["create /a\ncraete /b", "2: Command not found craete"],
    ["cd /a//b", "1: Invalid path string"],
    ["create a", "1: Path must start with /"],
    ["create -c -e /a", "1: -c cannot be combined"],
    ["create /a two words", "1: Acl is not valid"],
    ["set -v x /a b", "1: -v argument must be"],
    ['set /a "b', '1: The " is never closed'],
    ["sleep soon", '1: "soon" is not a valid time'],
    ["wait /a --gone --data x", "1: --gone and --change cannot"],
    ["x = ls /", "1: ls has no result to store"],
    ["x=get /a", "put spaces around ="],
    ["x = get /a\nset /b ${x.verison}", "did you mean version?"],
    ["set /b ${given.version}", "1: $given does not come from a znode"],
    ["begin\nset /a b", "1: This begin has no commit"],
    ["commit", "1: commit needs a begin"],
    ["begin\nbegin\ncommit", "2: begin cannot be used between"],
    ["begin\nget /a\ncommit", "2: get cannot be used between"],
    ["begin\ncreate -p /a/b\ncommit", "2: create --parents takes several requests"],
    [
      "begin\nx = create -s /a\nset $x b\ncommit",
      "3: $x has no value: it is set only if its transaction commits",
    ],
    ["set /a # the root", "# is data here"],
  ])("refuses %j", async (script, mistake) => {
    expect(await mistakesOf(script)).toEqual([expect.stringContaining(mistake)]);
  });

  test.each([
    "x = create -s /a/\nget $x\ncheck $x ${x.dataVersion}",
    "begin\nx = create -s /a\ncommit\necho $x",
    "cd /a\nget b\nls\ncd ..",
    "get /a # it's 'open\nset /a b # $x\ncreate /a b # no ACL\nls / #c",
    "config = get /config\nt = echo 5s\nsleep $t",
  ])("accepts %j", async (script) => {
    expect(await mistakesOf(script)).toEqual([]);
  });
});

describe("a script", () => {
  test("takes # as data where data can be meant", async () => {
    const { run, seen } = shellOn(fakeZooKeeper(new FakeTree()));
    for (
      const line of ["create /a #red # a colour", "get /a # print it", "set /a #", "get /a", "echo a#b # c"]
    ) {
      expect([line, await run(line)]).toEqual([line, 0]);
    }
    expect(seen.out).toBe("Created /a\n#red\n#\na#b\n");
  });

  test("does not write the name of a variable whose command failed", async () => {
    const tree = new FakeTree().add("/a");
    const { run, seen } = shellOn(fakeZooKeeper(tree));
    expect([await run("x = get /nope"), await run('set /a "$x"')]).toEqual([1, 2]);
    expect(seen.err).toEndWith("$x has no value: line 1, which should have set it, failed\n");
    expect(tree.nodes.get("/a")).toBeNull();
  });

  test("does not work at the old place after a cd that failed", async () => {
    const tree = new FakeTree().add("/a", "/a/x");
    const { run } = shellOn(fakeZooKeeper(tree));
    expect([await run("get a"), await run("cd a"), await run("cd /nope"), await run("delete x")]).toEqual([
      2,
      0,
      1,
      2,
    ]);
    expect(tree.nodes.has("/a/x")).toBe(true);
  });

  test("commits nothing of a transaction with a mistake in it", async () => {
    const tree = new FakeTree().add("/a", "/b");
    const { interpreter, seen } = shellOn(fakeZooKeeper(tree));
    expect(await runAll(interpreter, ["begin", "delete /a", "delte /b", "commit"])).toBe(2);
    expect(seen.err).toEndWith("Line 3 failed, so the transaction wrote nothing\n1 of 4 lines failed\n");
    expect(tree.requests).toEqual([]);
  });

  test("with --keep-going has many lines in flight, and prints their results in order", async () => {
    const tree = new FakeTree();
    const paths = Array.from({ length: 100 }, (_, at) => `/n${at}`);
    const { interpreter, seen } = shellOn(fakeZooKeeper(tree));
    const lines = paths.flatMap((path) => [`create ${path} x`, `echo ${path}`, `get ${path}`]);
    expect(await runAll(interpreter, lines)).toBe(0);
    expect(seen.out).toBe(paths.map((path) => `Created ${path}\n${path}\nx\n`).join(""));
    expect(tree.underWayMost).toBe(200);
  });

  test("with --pipeline sends a shared parent once, and waits only for a variable", async () => {
    const tree = new FakeTree();
    const { interpreter, shell, seen } = shellOn(fakeZooKeeper(tree));
    shell.isPipeline = true;
    const lines = ["create -p /a/b/c", "set -p /a/b/d x", "v = get /a/b/d", "set -v 0 /a y", "echo $v"];
    expect([await runAll(interpreter, lines), seen.out]).toEqual([0, "Created /a/b/c\nx\n"]);
    // The ACLs of /, /a and /a/b are read first.
    expect([tree.requests.length, tree.underWayMost]).toEqual([10, 7]);
  });
});

test("ls sets names down the columns that fit", async () => {
  const tree = new FakeTree().add("/alpha", "/b", "/c d", "/e", "/漢字");
  const children = await ChildList.read(fakeZooKeeper(tree), "/");
  expect([...formatColumns(children, 18)]).toEqual(['alpha  "c d"  漢字\n', "b      e\n"]);
  expect([...formatColumns(children, 3)]).toHaveLength(5);
});

test("the help, and so the manual page, names every command", () => {
  let help = "";
  defineShellCommand().configureOutput({ writeOut: (text) => help += text }).outputHelp();
  const listed = /^Commands:\n([^]*?)\n\n/m.exec(help)![1].split(/\s+/);
  expect(commandTable.map(({ name }) => name).filter((name) => !listed.includes(name))).toEqual([]);
});

test("the commands of zoon that the shell points to exist", () => {
  expect([...zoonCommands].filter((name) => isUnknownCommand(name))).toEqual([]);
});

test("a line is printed with its end, so that shells can share a pipe", async () => {
  const prints: string[] = [];
  const print = (text: string | Uint8Array) => void prints.push(Buffer.from(text).toString());
  const output = { isLost: false, problem: null, print, warn: print, keepUp() {} };
  await shellOn(fakeZooKeeper(new FakeTree()), { output }).run("echo hello");
  expect(prints).toEqual(["hello\n"]);
});
