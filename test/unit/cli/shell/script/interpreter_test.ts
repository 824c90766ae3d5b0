import { describe, expect, test } from "bun:test";
import { slowTest } from "../../../../kit/runner/quick_run.ts";
import { AuthFailedError, ConnectionLossError, ErrorCode, ZkError } from "../../../../../mod.ts";
import { formatZkError } from "../../../../../cli/lib/kit/error_text.ts";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { redactLine } from "../../../../../cli/shell/call/redact_line.ts";
import { FakeTree, fakeZooKeeper } from "../fake_zookeeper.ts";
import { shellOn as shellOnClient } from "../shell_on.ts";

const shellOn = (tree: FakeTree) => shellOnClient(fakeZooKeeper(tree));

describe("history", () => {
  test("drops the oldest lines at its limit, and the others keep their numbers", async () => {
    const { run, seen, shell } = shellOn(new FakeTree());
    shell.history.bytesMax = 350;
    for (const line of ["echo a", "echo b", "echo c", "redo 1", "history"]) await run(line);
    expect(seen.out).toBe("a\nb\nc\nb\n2 - echo c\n3 - echo b\n4 - history\n");
    expect(await run("redo 2")).toBe(2);
    expect(seen.err).toStartWith("Line 2 is no longer in the history");
  });

  test("hides secrets, and knows them by any spelling", async () => {
    const { run, seen } = shellOn(new FakeTree());
    await run("addauth digest bob:secret");
    await run("ADDAUTH digest 'bob:secret'");
    await run("history");
    expect(seen.out).not.toContain("secret");
    expect(seen.out).toContain("0 - addauth digest ***");
    expect(redactLine(commandTable, "addauth digest x", "logins")).toBe("addauth digest ***");
    expect(redactLine(commandTable, "id = digest bob:secret", "logins")).toBe("id = digest ***");
    expect(redactLine(commandTable, "get /addauth", "logins")).toBe("get /addauth");
  });
});

test("a watch event that concerns only the connection is not printed", () => {
  const { shell, seen } = shellOn(new FakeTree());
  shell.watcher("/a")({ type: "None", path: "/a", state: "connected", zxid: 5 });
  expect(seen.out).toBe("");
});

describe("deleteall", () => {
  function bigTree(): FakeTree {
    const tree = new FakeTree().add("/big", "/other");
    for (let at = 0; at < 50; at++) {
      tree.add(`/big/${at}`);
      for (let leaf = 0; leaf < 10; leaf++) tree.add(`/big/${at}/${leaf}`);
    }
    return tree;
  }

  slowTest("deletes a subtree in transactions of the batch's size and leaves the rest", async () => {
    const tree = bigTree();
    const { run } = shellOn(tree);
    expect(await run("deleteall /big -b 100")).toBe(0);
    expect([...tree.nodes.keys()]).toEqual(["/", "/other"]);
    expect(tree.requests.filter((request) => request.startsWith("multi"))).toEqual([
      "multi 100",
      "multi 100",
      "multi 100",
      "multi 100",
      "multi 100",
      "multi 51",
    ]);
  });

  slowTest("deletes one by one when the batch is 0, without waiting for each", async () => {
    const tree = bigTree();
    const { run } = shellOn(tree);
    expect(await run("deleteall /big -b 0")).toBe(0);
    expect([...tree.nodes.keys()]).toEqual(["/", "/other"]);
    expect(tree.underWayMost).toBeGreaterThan(50);
  });

  test("keeps a transaction small when paths are long", async () => {
    const tree = new FakeTree().add("/a");
    const long = "x".repeat(100_000);
    for (let at = 0; at < 6; at++) tree.add(`/a/${at}${long}`);
    const { run } = shellOn(tree);
    expect(await run("deleteall /a")).toBe(0);
    expect(tree.requests.filter((request) => request.startsWith("multi"))).toEqual([
      "multi 2",
      "multi 2",
      "multi 3",
    ]);
  });

  test("lists again if other clients change the subtree meanwhile", async () => {
    const tree = new FakeTree().add("/a", "/a/x", "/a/y");
    let meddled = false;
    tree.beforeAnswer = (request) => {
      if (!request.startsWith("multi") || meddled) return;
      meddled = true;
      tree.nodes.delete("/a/x");
      tree.add("/a/late");
    };
    const { run, seen } = shellOn(tree);
    expect(await run("deleteall /a")).toBe(0);
    expect([...tree.nodes.keys()]).toEqual(["/"]);
    expect(seen.err).toBe("");
  });

  test("ends at Ctrl-C", async () => {
    const tree = bigTree();
    const { run, shell, seen } = shellOn(tree);
    tree.beforeAnswer = () => shell.interrupt();
    expect(await run("deleteall /big")).toBe(1);
    expect(seen.err).toBe("Interrupted\n");
    expect(tree.nodes.has("/big")).toBe(true);
  });
});

describe("formatZkError()", () => {
  const about = (code: number, path: string | null = "/a") => new ZkError(code, { op: "create", path });

  test("uses Apache's sentences, and KeeperErrorCode for the rest", () => {
    expect(formatZkError(about(ErrorCode.noNode))).toBe("Node does not exist: /a");
    expect(formatZkError(about(ErrorCode.badVersion))).toBe("version No is not valid : /a");
    expect(formatZkError(about(ErrorCode.noAuth))).toBe("Insufficient permission : /a");
    expect(formatZkError(about(ErrorCode.quotaExceeded))).toBe("Quota has exceeded : /a");
    expect(formatZkError(about(ErrorCode.noWatcher))).toBe("KeeperErrorCode = No such watcher for /a");
    expect(formatZkError(about(ErrorCode.reconfigDisabled, null))).toBe(
      "KeeperErrorCode = Reconfig is disabled",
    );
    expect(formatZkError(about(-42))).toBe("KeeperErrorCode = Unknown error -42 for /a");
  });

  test("adds what the client knows about a lost connection", () => {
    const lost = new ConnectionLossError(true, { op: "setData", path: "/a", reason: "the server closed it" });
    const [first, second] = formatZkError(lost).split("\n");
    expect(first).toBe("KeeperErrorCode = ConnectionLoss for /a");
    expect(second).toContain("the server closed it");
    expect(formatZkError(new AuthFailedError(ErrorCode.authFailed, { op: "addAuth", path: null })))
      .toContain("KeeperErrorCode = AuthFailed\n");
  });
});
