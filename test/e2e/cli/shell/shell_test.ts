/** `zoon shell` as a process, one-shot and with scripts, against a real server. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createServer } from "node:net";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { type RunOptions, runProcess } from "../../../kit/processes/process.ts";
import { startZoon } from "../../../kit/processes/zoon.ts";
import { haveApache, runShell as runAny, type TestServer, testServer } from "../../shell_harness.ts";

let server: TestServer;
let zk: ZooKeeper;
const base = `/shell-e2e-${process.pid}`;

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address);
  await zk.create(base, null);
});

afterAll(async () => {
  await runAny(["-s", server.address, "deleteall", base]);
  await zk?.close();
  await server?.stop();
});

/** Runs one command. */
const run = (...words: string[]) => runAny(["-s", server.address, ...words]);
/** Runs a script with a chroot of its own. */
async function script(
  name: string,
  lines: readonly string[],
  flags: readonly string[] = [],
  options?: RunOptions,
) {
  await zk.create(`${base}/${name}`, null);
  return await runAny(["-s", `${server.address}${base}/${name}`, ...flags], {
    ...options,
    input: lines.map((line) => `${line}\n`).join(""),
  });
}

describe("one command", () => {
  test("prints its result on stdout and nothing else, and exits 0", async () => {
    expect(await run("create", `${base}/one`, "two words")).toEqual({
      code: 0,
      out: `Created ${base}/one\n`,
      err: "",
    });
    expect(await run("get", `${base}/one`)).toEqual({ code: 0, out: "two words\n", err: "" });
    expect(await run("set", `${base}/one`, '"quoted"')).toEqual({ code: 0, out: "", err: "" });
    expect((await run("get", "-s", `${base}/one`)).out).toMatch(
      /^"quoted"\ncZxid = 0x[0-9a-f]+\nctime = .+\nmZxid = .+\nmtime = .+\npZxid = .+\ncversion = 0\ndataVersion = 1\naclVersion = 0\nephemeralOwner = 0x0\ndataLength = 8\nnumChildren = 0\n$/,
    );
  });

  test("exits 1 with Apache's sentence when it is refused", async () => {
    expect(await run("get", `${base}/missing`)).toEqual({
      code: 1,
      out: "",
      err: `Node does not exist: ${base}/missing\n`,
    });
  });
});

describe("an unreachable server", () => {
  test("is named with the reason, for every server tried, in bounded time", async () => {
    const port = await freePort();
    const { code, out, err } = await runAny(["-s", `127.0.0.1:${port},no-such-host.invalid:2181`, "ls", "/"]);
    expect({ code, out }).toEqual({ code: 1, out: "" });
    expect(err).toStartWith("Cannot connect to ZooKeeper:\n");
    expect(err).toContain(`127.0.0.1:${port}: connection refused`);
    expect(err).toContain("no-such-host.invalid:2181: ");
  });

  test("that accepts connections but never answers is reported as such", async () => {
    const mute = createServer(() => {});
    await new Promise<void>((done) => mute.listen(0, "127.0.0.1", done));
    try {
      const { port } = mute.address() as { port: number };
      const { code, err } = await runAny(["-s", `127.0.0.1:${port}`, "--timeout", "2000", "ls", "/"]);
      expect(code).toBe(1);
      expect(err).toContain(`127.0.0.1:${port}: accepts connections but does not answer`);
      expect(err).toEndWith("\nNo session within 2 s\n");
    } finally {
      mute.close();
    }
  });
});

describe("a script", () => {
  test("runs its lines in order, with quotes, escapes and comments", async () => {
    const { code, out, err } = await script("lines", [
      "# a comment",
      "",
      String.raw`create /a "two\twords \x41"`,
      "get /a",
      "create '/b c' x",
      String.raw`get /b\ c`,
      'set /a {"x":1}',
      "get /a",
    ]);
    expect({ code, err }).toEqual({ code: 0, err: "" });
    expect(out).toBe('Created /a\ntwo\twords A\nCreated /b c\nx\n{"x":1}\n');
  });

  test("stops at the first failing command with exit 1 and says where", async () => {
    const result = await script("stops", ["create /a", "get /nope", "create /b"]);
    expect(result).toEqual({
      code: 1,
      out: "Created /a\n",
      err: "Node does not exist: /nope\nStopped at line 2: get /nope\n",
    });
  });

  test("continues with --keep-going and still exits 1", async () => {
    const result = await script("keeps", ["get /nope", "create /b"], ["--keep-going"]);
    expect(result).toEqual({
      code: 1,
      out: "Created /b\n",
      err: "Node does not exist: /nope\nFailed at line 1: get /nope\n1 of 2 lines failed\n",
    });
  });

  test("ends at quit", async () => {
    expect((await script("quits", ["create /a", "quit", "create /b"])).out).toBe("Created /a\n");
  });

  test("prints watch events before the answer of the command that caused them", async () => {
    const { out } = await script("watches", [
      "create /a",
      "get -w /a",
      "set /a x",
      "set /a y",
      "stat -w /b",
      "create /b",
      "ls -w /",
      "delete /b",
    ], ["--keep-going"]);
    const event = (type: string, path: string) =>
      new RegExp(
        `\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:${type} path:${path} zxid: -?\\d+\n`,
      );
    expect(out).toMatch(event("NodeDataChanged", "/a"));
    expect(out.split("NodeDataChanged").length).toBe(2);
    expect(out).toMatch(event("NodeCreated", "/b"));
    expect(out).toMatch(event("NodeChildrenChanged", "/"));
    expect(out.indexOf("NodeCreated")).toBeLessThan(out.indexOf("Created /b"));
  });

  test("sets ACLs of a whole subtree and adds ids", async () => {
    const { out, err, code } = await script("acl", [
      "create /a",
      "create /a/b",
      "addauth digest bob:secret",
      "whoami",
      "setAcl -R /a auth::cdrwa",
      "getAcl /a/b",
      "setAcl -s -v 1 /a world:anyone:r",
      "set /a x",
    ]);
    expect(out).toMatch(
      /^Created \/a\nCreated \/a\/b\nAuth scheme: User\n(ip: \S+\ndigest: bob|digest: bob\nip: \S+)\n'digest,'bob:.+\n: cdrwa\ncZxid/,
    );
    expect(out).toContain("aclVersion = 2\n");
    expect(err).toMatch(
      /^Insufficient permission : \/a\nNo permission to write \/a; .+\nStopped at line 8: set \/a \*\*\*\n$/,
    );
    expect(code).toBe(1);
    // Opened again, so that the end of this test can delete it.
    const bob = await connect(server.address, { auth: [{ scheme: "digest", auth: "bob:secret" }] });
    for (const path of ["/a", "/a/b"]) {
      const open = [{ scheme: "world", id: "anyone", perms: 31 }];
      await bob.setAcl(`${base}/acl${path}`, open).catch(() => {});
    }
    await bob.close();
  });

  test("closes and connects again", async () => {
    const { out, err, code } = await script("connect", ["close", "ls /", "connect", "ls /"], [
      "--keep-going",
    ]);
    expect({ out, err, code }).toEqual({
      out: "[]\n",
      err: "Not connected\nFailed at line 2: ls /\n1 of 4 lines failed\n",
      code: 1,
    });
  });
});

describe("SIGINT", () => {
  test("ends a script and its session at once", async () => {
    const path = `${base}/interrupted`;
    const child = startZoon(["shell", "-s", server.address], {
      keepsInputOpen: true,
    });
    child.child.stdin!.write(`create -e ${path}\n`);
    await child.printed(path);
    expect(await zk.exists(path)).not.toBeNull();
    child.signal("SIGINT");
    expect(await child.ended).toMatchObject({ code: 130 });
    expect(await zk.exists(path)).toBeNull();
  });
});

describe("quotas", () => {
  const path = `${base}/quota`;

  test("are set, listed, changed and deleted", async () => {
    await zk.create(path, "12345");
    await zk.create(`${path}/child`, null);
    const result = await runAny(["-s", server.address, "--keep-going"], {
      input: [
        `setquota -n 1 ${path}`,
        `listquota ${path}`,
        `setquota -B 1000 ${path}`,
        `setquota -n 5 ${path}/child`,
        `delquota -n ${path}`,
        `listquota ${path}`,
        `delquota ${path}`,
        `listquota ${path}`,
        `delquota ${path}`,
        `setquota -n 5 ${path}/nope`,
        `setquota -n 5 ${path}/child`,
        `setquota -n 5 ${path}`,
        `delquota ${path}/child`,
        "",
      ].join("\n"),
    });
    expect(result.out).toBe(
      "[Warning]: the count quota you create is less than the existing count:2\n" +
        `Output quota for ${path} count=1,bytes=-1=;byteHardLimit=-1;countHardLimit=-1\n` +
        `Output stat for ${path} count=2,bytes=5\n` +
        "[Warning]: the count quota you create is less than the existing count:2\n" +
        `Output quota for ${path} count=-1,bytes=-1=;byteHardLimit=1000;countHardLimit=-1\n` +
        `Output stat for ${path} count=2,bytes=5\n` +
        `Quota does not exist for ${path}\n`,
    );
    const limits = `/zookeeper/quota${path}/zookeeper_limits`;
    expect(result.err.replace(/^Failed at line .*\n/gm, "")).toBe(
      `absolute path is ${limits}\n` +
        `${path}/child has a parent ${path} which has a quota\n` +
        `absolute path is ${limits}\n` +
        `absolute path is ${limits}\nquota for ${path} does not exist.\n` +
        `${path}/nope does not exist.\n` +
        `${path} has a child ${path}/child which has a quota\n4 of 13 lines failed\n`,
    );
    expect(await zk.exists(`/zookeeper/quota${base}`)).toBeNull();
  });
});

describe("large work", () => {
  const big = `${base}/big`;
  const directories = 60;
  const leaves = 200;

  test("lists a big tree through a slow pipe without losing a byte", async () => {
    const name = "a-name-long-enough-to-make-the-listing-more-than-a-megabyte-".padEnd(90, "x");
    await zk.create(big, null);
    await Promise.all(Array.from({ length: directories }, (_, at) => {
      const multi = zk.multi().create(`${big}/d${at}`, null);
      for (let leaf = 0; leaf < leaves; leaf++) multi.create(`${big}/d${at}/${name}${leaf}`, null);
      return multi.commit();
    }));
    const child = startZoon(["shell", "-s", server.address, "ls", "-R", big]);
    const stdout = child.child.stdout!;
    stdout.on("data", () => {
      stdout.pause();
      setTimeout(() => stdout.resume(), 10);
    });
    const { out, err, code } = await child.ended;
    expect({ err, code }).toEqual({ err: "", code: 0 });
    expect(out.length).toBeGreaterThan(1_000_000);
    const paths = out.trimEnd().split("\n");
    expect(paths.length).toBe(1 + directories * (1 + leaves));
    expect(paths.slice(0, 3)).toEqual([big, `${big}/d0`, `${big}/d1`]);
    expect(paths.at(-1)).toStartWith(`${big}/d9/`);
    expect(new Set(paths).size).toBe(paths.length);
    expect(Number((await run("getAllChildrenNumber", big)).out)).toBe(paths.length - 1);
  });

  test("stops without a message when the reader closes its output", async () => {
    const child = startZoon(["shell", "-s", server.address, "ls", "-R", big]);
    const stdout = child.child.stdout!;
    stdout.once("data", () => stdout.destroy());
    expect(await child.ended).toMatchObject({ code: 0, err: "" });
  });
});

describe("beside Apache's own shell", () => {
  const lines = [
    "create /a one",
    "create -s /a/s- two",
    "create -e /a/e x",
    "create -c /a/c",
    "create -t 100000 /a/t ttl",
    'create /a/q "two words"',
    "get /a",
    "get -s /a",
    "get /a/q",
    "ls /a",
    "ls -s /a",
    "ls -R /a",
    "stat /a/e",
    "set /a hello",
    "set -s -v 1 /a hello2",
    "set -v 9 /a hello3",
    "getAcl /a",
    "getAcl -s /a",
    "create /a/acl d world:anyone:cdra,ip:127.0.0.1:rw",
    "getAcl /a/acl",
    "setAcl -s /a/acl world:anyone:cdrwa",
    "setAcl /a/acl world:anyone:cdrwa,",
    "getAllChildrenNumber /a",
    "getEphemerals /nothing",
    "addauth digest bob:secret",
    "create /a/auth x auth::cdrwa",
    "getAcl /a/auth",
    "sync /a",
    "config",
    "config -c",
    "printwatches",
    "delete -v 77 /a/auth",
    "delete /a",
    "create /a",
    "create /nope/x",
    "create /a/e/x",
    "create -e -c /zz",
    "create -t 0 /zz",
    "create -t x /zz",
    "create -e -t 5 /zz",
    "create /zz x foo:bar:r",
    "get /a/",
    "get a",
    "get /a//x",
    "get /nope",
    "delete /nope",
    "deleteall /nope",
    "removewatches /a",
    "listquota /a",
    "get",
    "create",
    "setAcl /a",
    "deleteall /a",
    "ls /",
    "history",
  ];

  test.skipIf(!haveApache)(
    "prints the same lines for the same commands (skipped where Debian's zookeeper is not installed)",
    async () => {
      const ours = await script("same", lines, ["--keep-going"]);
      // A znode of the same depth, so that paths have equal length.
      await zk.create(`${base}/them`, null);
      const classpath = "/usr/share/java/*";
      const theirs = await runProcess(
        [
          "java",
          "-cp",
          classpath,
          "org.apache.zookeeper.ZooKeeperMain",
          "-server",
          `${server.address}${base}/them`,
        ],
        { input: `${lines.join("\n")}\n` },
      );
      expect(comparable(ours.out + ours.err)).toEqual(comparable(theirs.out + theirs.err));
    },
  );

  /** The advice that our shell prints after Apache's sentence. */
  const advice =
    /is at version|^Cannot create|^The server does not accept|^This session has no|^-t takes|did you mean|^Failed at line|lines failed$/;

  /**
   * @returns Lines without log output, times and ids. They are sorted, since zkCli writes results to both
   *   outputs.
   */
  function comparable(text: string): string[] {
    return text.split("\n")
      .filter((line) =>
        !/^(SLF4J|log4j|Connecting to|Welcome|JLine|WATCHER|WatchedEvent|KeeperErrorCode = InvalidACL|$)/
          .test(line)
      )
      .filter((line) => !advice.test(line))
      .map((line) => line.replace(" [acl] [-p] [-f file] [--if-missing] [-b]", " [acl]"))
      .map((line) =>
        line.replace(/^(.Zxid|.time|ephemeralOwner) = .+/, "$1")
          // One blank of config -c on a standalone server.
          .trimEnd()
          // Debian 12 has Apache 3.8. The shell of 3.9 has more flags for get, and describes them.
          .replace(/^get \[-s\] \[-w\] .*/, "get [-s] [-w] path").replace(/^ -[bswx] {3}.*/, "")
      )
      .filter((line) => line !== "")
      .sort();
  }
});
