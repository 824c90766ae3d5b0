import { describe, expect, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { AuthFailedError, ConnectionLossError, ErrorCode, NoAuthError, ZkError } from "../../../../mod.ts";
import { formatZkError } from "../../../../cli/lib/kit/error_text.ts";
import { commandTable } from "../../../../cli/shell/command_table.ts";
import { redactLine } from "../../../../cli/shell/redact_line.ts";
import type { ShellHost } from "../../../../cli/shell/shell_state.ts";
import { FakeTree, fakeZooKeeper } from "./fake_zookeeper.ts";
import { shellOn as shellOnClient } from "./shell_on.ts";

const shellOn = (tree: FakeTree, host?: Partial<ShellHost>) => shellOnClient(fakeZooKeeper(tree), host);

describe("a shell", () => {
  slowTest("prints results on stdout and nothing else", async () => {
    const { run, seen } = shellOn(new FakeTree());
    expect(await run("create /a hello")).toBe(0);
    expect(await run("create -s /a/n-")).toBe(0);
    expect(await run("get /a")).toBe(0);
    expect(await run("get /a/n-0000000000")).toBe(0);
    expect(await run("ls /")).toBe(0);
    expect(await run("ls -R /")).toBe(0);
    expect(await run("delete /a/n-0000000000")).toBe(0);
    expect(seen).toEqual({
      out: "Created /a\nCreated /a/n-0000000000\nhello\nnull\n[a]\n/\n/a\n/a/n-0000000000\n",
      err: "",
    });
  });

  test("returns 1 with a message if the server refuses", async () => {
    const { run, seen } = shellOn(new FakeTree().add("/a", "/a/b"));
    expect(await run("get /nope")).toBe(1);
    expect(await run("stat /nope")).toBe(1);
    expect(await run("create /a")).toBe(1);
    expect(await run("delete /a")).toBe(1);
    expect(await run("deleteall /")).toBe(1);
    expect(seen.out).toBe("");
    expect(seen.err).toBe(
      "Node does not exist: /nope\nNode does not exist: /nope\nNode already exists: /a\nNode not empty: /a\n" +
        "Arguments are not valid : / (the root cannot be deleted)\n/ cannot be deleted, only what is below it\n",
    );
  });

  test("returns 2 for wrong usage, and sends nothing", async () => {
    const tree = new FakeTree();
    const { run, seen } = shellOn(tree);
    for (
      const line of [
        "craete /a",
        "create",
        "get --sat /a",
        "get a",
        "get /a/",
        'get "/a',
        "delete -v x /a",
        "create -c -e /a",
        "create -t 0 /a",
        "create -t 5 -e /a",
        "set -b /a ?",
        "addWatch -m never /a",
        "removewatches -c -d /a",
        "setquota /a",
        "setquota -n 0 /a",
        "setquota -n x /a",
        "deleteall -b x /a",
        "redo 99",
        "redo x",
        "reconfig",
        "reconfig -add a -members b",
        "help nope",
      ]
    ) expect([line, await run(line)]).toEqual([line, 2]);
    expect(tree.requests).toEqual([]);
    expect(seen.out).toBe("");
    expect(seen.err).toContain("did you mean create?");
    expect(seen.err).toContain("did you mean --stat?");
    expect(seen.err).toContain("ttl must be positive and cannot be larger than: 1099511627775");
  });

  test("ignores blank lines and comments", async () => {
    const { run, shell } = shellOn(new FakeTree());
    for (const line of ["", "   ", "# a comment"]) expect(await run(line)).toBe(0);
    expect(shell.history.length).toBe(0);
  });

  test("gives one JSON value per command, failures included", async () => {
    const { run, seen } = shellOn(new FakeTree().add("/a"), { json: true });
    for (
      const line of ['create /b "\\xff"', "get /b", "get /a", "ls -R /", "delete /b", "get /b", "get", "quit"]
    ) {
      await run(line);
    }
    const values = seen.out.trimEnd().split("\n").map((line) => JSON.parse(line));
    expect(values).toMatchObject([
      { path: "/b" },
      { path: "/b", data: "/w==", encoding: "base64" },
      { path: "/a", data: null, encoding: null },
      { path: "/", count: 3, paths: ["/", "/a", "/b"] },
      { path: "/b" },
      { error: { code: "NONODE", path: "/b", message: "Node does not exist: /b" } },
      { error: { code: "USAGE" } },
      { quit: true },
    ]);
  });

  test("takes --json for a single command", async () => {
    const { run, seen } = shellOn(new FakeTree());
    await run("ls / --json");
    await run("get /nope --json");
    await run("ls /");
    const [list, error, text] = seen.out.trimEnd().split("\n");
    expect(JSON.parse(list)).toMatchObject({ path: "/", children: [] });
    expect(JSON.parse(error)).toMatchObject({ error: { code: "NONODE" } });
    expect(text).toBe("[]");
  });

  test("runs words of the command line as they are", async () => {
    const tree = new FakeTree();
    const { interpreter } = shellOn(tree);
    expect(await interpreter.runWords(["create", "/a b", '"x"'])).toBe(0);
    expect(tree.nodes.get("/a b")).toEqual(new TextEncoder().encode('"x"'));
  });

  test("warns about old forms and still takes them", async () => {
    const { run, seen } = shellOn(new FakeTree().add("/a"));
    expect(await run("get /a true")).toBe(0);
    expect(await run("delete /a 3")).toBe(0);
    expect(seen.err).toContain("'get path [watch]' has been deprecated");
    expect(seen.err).toContain("'delete path [version]' has been deprecated");
  });

  test("find --with-data prints one line or one object for each znode", async () => {
    const tree = new FakeTree().add("/c");
    tree.nodes.set("/c/text", Buffer.from("a\tb\n\\n")).set("/c/bytes", new Uint8Array([0xff, 0x41]));
    const { run, seen } = shellOn(tree);
    await run("find /c --with-data");
    expect(seen.out).toBe("/c\t\n/c/bytes\t\\xffA\n/c/text\ta\\tb\\n\\\\n\n");
    seen.out = "";
    await run("find /c --with-data --json");
    expect(JSON.parse(seen.out).znodes).toEqual([
      { path: "/c", data: null, encoding: null },
      { path: "/c/bytes", data: "/0E=", encoding: "base64" },
      { path: "/c/text", data: "a\tb\n\\n", encoding: "utf8" },
    ]);
  });

  test("needs no server for help, version, history and printwatches, even when closed", async () => {
    const { run, seen } = shellOn(new FakeTree());
    expect(await run("close")).toBe(0);
    for (const line of ["help", "help get", "version", "history", "printwatches", "get -h"]) {
      expect([line, await run(line)]).toEqual([line, 0]);
    }
    expect(await run("ls /")).toBe(1);
    expect(seen.err).toBe("Not connected\n");
  });
});

describe("history", () => {
  test("shows the last eleven lines with their numbers, itself included", async () => {
    const { run, seen } = shellOn(new FakeTree());
    for (let at = 0; at < 12; at++) await run(`stat /${at}`);
    await run("history");
    const lines = seen.out.trimEnd().split("\n");
    expect(lines.length).toBe(11);
    expect(lines[0]).toBe("2 - stat /2");
    expect(lines[10]).toBe("12 - history");
  });

  test("redo replaces its own line by the one that it runs again", async () => {
    const { run, seen } = shellOn(new FakeTree());
    await run("create -s /n-");
    await run("ls /");
    expect(await run("redo 1")).toBe(0);
    expect(seen.out).toBe("Created /n-0000000000\n[n-0000000000]\n[n-0000000000]\n");
    await run("history");
    expect(seen.out).toContain("2 - ls /\n3 - history\n");
    expect(await run("redo 4")).toBe(2);
    await run("redo 0");
    expect(seen.err).toContain("Command index out of range");
  });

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

describe("watch events", () => {
  const event = { type: "NodeDeleted", path: "/a", state: "connected", zxid: 5 } as const;

  test("are printed unless they are turned off", async () => {
    const { run, shell, seen } = shellOn(new FakeTree());
    shell.watcher("/a")(event);
    await run("printwatches off");
    shell.watcher("/a")(event);
    expect(seen.out).toBe(
      "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:NodeDeleted path:/a zxid: 5\n",
    );
  });

  test("leave out what concerns the connection only", () => {
    const { shell, seen } = shellOn(new FakeTree());
    shell.watcher("/a")({ ...event, type: "None" });
    expect(seen.out).toBe("");
  });

  test("are JSON when all else is", () => {
    const { shell, seen } = shellOn(new FakeTree(), { json: true });
    shell.watcher("/a")(event);
    expect(JSON.parse(seen.out)).toEqual({
      event: { type: "NodeDeleted", state: "SyncConnected", path: "/a", zxid: "0x5" },
    });
  });
});

describe("a common mistake", () => {
  test("delete checks the version in the form of 3.4, too", async () => {
    const { run, seen } = shellOn(new FakeTree().add("/a"));
    expect(await run("delete /a x")).toBe(2);
    expect(seen.err).toEndWith('version takes a whole number, not "x"\n');
  });

  test("create says that data with blanks needs quotes", async () => {
    const { run, seen } = shellOn(new FakeTree());
    expect(await run("create /two words here")).toBe(1);
    expect(seen.err).toBe(
      "Acl is not valid : /two\nThe word after the data is read as an ACL; put data with spaces in quotes. With --check, the shell shows what to write\n",
    );
  });

  test("ls -R prints what may be read and names the rest", async () => {
    const tree = new FakeTree().add("/a", "/a/b", "/vault", "/vault/x");
    tree.beforeAnswer = (request) => {
      if (request === "getChildren /vault") {
        throw new NoAuthError(ErrorCode.noAuth, { op: "getChildren", path: "/vault" });
      }
    };
    const text = shellOn(tree);
    expect(await text.run("ls -R /")).toBe(1);
    expect(text.seen).toMatchObject({
      out: "/\n/a\n/vault\n/a/b\n",
      err: "Insufficient permission : /vault\nNo permission to list the children of /vault\n",
    });
    const json = shellOn(tree, { json: true });
    expect(await json.run("ls -R /")).toBe(1);
    expect(JSON.parse(json.seen.out)).toEqual({
      path: "/",
      count: 4,
      paths: ["/", "/a", "/vault", "/a/b"],
      forbidden: ["/vault"],
    });
  });

  test("a single command says that its watch and its ephemeral znode end with it", async () => {
    const single = shellOn(new FakeTree().add("/a"), { source: "words" });
    await single.interpreter.runWords(["get", "-w", "/a"]);
    await single.interpreter.runWords(["create", "-e", "/e"]);
    expect(single.seen.err.trimEnd().split("\n")).toEqual([
      "The watch on /a ends with this command; to wait for changes: zoon watch /a",
      "/e is ephemeral: it is deleted now, because the session ends with this command",
    ]);
    const script = shellOn(new FakeTree().add("/a"));
    await script.run("get -w /a");
    await script.run("create -e /e");
    expect(script.seen.err).toBe("");
  });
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

  test("reports a part that was not deleted", async () => {
    const tree = new FakeTree().add("/a", "/a/x");
    tree.delete = (path) => {
      throw new NoAuthError(ErrorCode.noAuth, { op: "delete", path });
    };
    const { run, seen } = shellOn(tree);
    expect(await run("deleteall /a")).toBe(1);
    expect(seen.err).toStartWith(
      "Failed to delete some node(s) in the subtree!\nSome znodes below /a were not deleted: /a/x: ",
    );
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
