/** `zoon shell` as a process, one-shot and with scripts, against a real server. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { createServer } from "node:net";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { runProcess, runProcessSync } from "../../../kit/processes/process.ts";
import { startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { haveApache, runShell as runAny, type TestServer, testServer } from "../../shell_harness.ts";
import { unshare } from "../../../kit/processes/namespaces.ts";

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
  flags: readonly string[],
) {
  await zk.create(`${base}/${name}`, null);
  return await runAny(["-s", `${server.address}${base}/${name}`, ...flags], {
    input: lines.map((line) => `${line}\n`).join(""),
  });
}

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

// The number is also an IPv4 address, so the command gets a network without routes.
const hasOwnNetwork = Bun.which("unshare") !== null &&
  runProcessSync([...unshare("--net"), "true"]).code === 0;

test.skipIf(!hasOwnNetwork)("a port in place of a host is pointed out", async () => {
  const { err } = await runProcess([...unshare("--net"), zoonBinary, "shell", "-s", "2183", "ls", "/"]);
  expect(err).toContain("write 127.0.0.1:2183");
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
