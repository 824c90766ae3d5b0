import { describe, expect, test } from "bun:test";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { defineShellCommand } from "../../../../../cli/shell/command.ts";
import { zoonCommands } from "../../../../../cli/shell/call/find_command.ts";
import { formatColumns } from "../../../../../cli/shell/commands/list_text.ts";
import { runAll } from "../../../../../cli/shell/script/run_script.ts";
import { ChildList } from "../../../../../cli/lib/subtrees/child_list.ts";
import { isUnknownCommand } from "../../../../../cli/command_table.ts";
import { FakeTree, fakeZooKeeper } from "../fake_zookeeper.ts";
import { shellOn } from "../shell_on.ts";

describe("a script", () => {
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
