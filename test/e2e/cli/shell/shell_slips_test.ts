/** `zoon shell` with slips, lost replies, copies and scripts that run twice. */
import { beforeAll, describe, expect, test } from "bun:test";
import { symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { unshare } from "../../../kit/processes/namespaces.ts";
import { runProcess, runProcessSync, startProcess } from "../../../kit/processes/process.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runShell, startOwnServer, useShellFixture, withoutReport } from "../../shell_harness.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

const fixture = useShellFixture();
const { directory } = fixture;

const run = (script: string, ...flags: string[]) =>
  runShell(["-s", fixture.server.address, ...flags], { input: script.replaceAll("DIR", directory) });

test("a warning is printed once with its line, and --strict runs nothing", async () => {
  const script = "create /shop\ncreate /shop/*";
  const strict = await run(script, "--strict", "--var", "ENV=prod");
  expect([strict.code, await fixture.zk.exists("/shop")]).toEqual([2, null]);
  expect(await run(script, "-f", "-", "--var", "ENV=prod")).toEqual({
    code: 0,
    out: "Created /shop\nCreated /shop/*\n",
    err: "stdin: warning: No line uses the value of --var ENV\n" +
      "stdin, line 2: warning: * in a path is part of the name, not a pattern; " +
      "if this is intended, put the path in single quotes\n",
  });
});

test("a script with a variable that is not set runs no line, and --check needs that variable", async () => {
  const script = "create /db\nset /db $PASSWORD";
  const { code, err } = await run(script, "-f", "-");
  expect([code, await fixture.zk.exists("/db")]).toEqual([2, null]);
  expect(err).toMatch(
    /^stdin, line 2: This line was not run: \$PASSWORD is not set; .*\n.*--check.*\nNothing was run\n$/,
  );
  expect((await run(script, "--check")).code).toBe(2);
  expect(await run(script, "--check", "--var", "PASSWORD=x")).toEqual({ code: 0, out: "", err: "" });
});

test("the client does not repeat the warning of a line that was sent ahead", async () => {
  const { err } = await run("ls /\ncreate /ahead v world:anyone:cdrwa,digest:u:pw:r", "-k");
  expect(err).toMatch(/^stdin, line 2: warning: .*lets nobody in.*\n$/);
});

test.each([
  ["digest", "digest:bob:secret:cdrwa"],
  ["none", "world:anyone:"],
])(
  "zkCli.sh sets an ACL that locks out, warns once, and delete still works: %s",
  async (name, acl) => {
    const path = `/locked-${name}`;
    const shell = (...words: string[]) => runShell(["--as-zkcli", "-s", fixture.server.address, ...words]);
    await fixture.zk.create(path);
    const { code, err } = await shell("setAcl", path, acl);
    expect(code).toBe(0);
    expect(err).toMatch(/^.*lets nobody in.*super user.*delete still removes.*\n$/);
    expect([(await shell("get", path)).code, (await shell("delete", path)).code]).toEqual([1, 0]);
  },
);

test("after connect with servers the session has no login, and says so", async () => {
  const other = fixture.server.address.replace("127.0.0.1", "localhost");
  const { out, err } = await run(`connect ${other}\nwhoami\nconnect\nwhoami`, "--auth", "digest:bob:secret");
  expect(out).not.toContain("bob");
  expect(err).toMatch(/^(?:The new session has no login.*\n){2}$/);
  expect(await run("connect\nwhoami", "--auth", "digest:bob:secret")).toMatchObject({
    out: expect.stringContaining("digest: bob"),
    err: "",
  });
  expect((await run(`connect ${other}`)).err).toBe("");
});

// The number is also an IPv4 address, so the command gets a network without routes.
const hasOwnNetwork = Bun.which("unshare") !== null &&
  runProcessSync([...unshare("--net"), "true"]).code === 0;

test.skipIf(!hasOwnNetwork)("a port in place of a host is pointed out", async () => {
  const { err } = await runProcess([...unshare("--net"), zoonBinary, "shell", "-s", "2183", "ls", "/"]);
  expect(err).toContain("write 127.0.0.1:2183");
});

test("a seed script writes nothing when it runs again", async () => {
  await run(
    "set -p /model/a 1\ncreate /model/b\nexport /model DIR/model.json\ncreate -p /old/a\ncreate /older",
  );
  const seed = `create --if-missing /seed
    set -p --if-different /seed/port 80
    import -f --if-different /seed/model DIR/model.json
    delete --if-exists /older
    deleteall --if-exists /old /never`;
  const stats = () =>
    Promise.all(["/", "/seed/port", "/seed/model/a", "/seed/model/b"].map((path) => fixture.zk.exists(path)));
  expect((await run(seed, "--strict")).code).toBe(0);
  const first = await stats();
  expect(await run(seed, "--strict")).toEqual({ code: 0, out: "", err: "" });
  expect(await stats()).toEqual(first);
  await run(`set /seed/port 81\nset /seed/model/b ""\n${seed}`);
  expect([(await fixture.zk.getData("/seed/port")).text, (await fixture.zk.getData("/seed/model/b")).data])
    .toEqual([
      "80",
      null,
    ]);
});

describe("a copy", () => {
  /** Makes a queue that has given out 1,200 numbers, and has two of them left. */
  async function queue(path: string): Promise<void> {
    await fixture.zk.create(path, null, { parents: true });
    const made = await Promise.all(
      Array.from({ length: 1_200 }, () => fixture.zk.create(`${path}/n-`, null, { sequential: true })),
    );
    await Promise.all(
      made.filter((_, at) => at !== 2 && at !== 700).map(({ path }) => fixture.zk.delete(path)),
    );
  }
  const next = async (path: string) =>
    (await fixture.zk.create(`${path}/n-`, null, { sequential: true })).path.slice(-4);

  test("numbers its children as the original would", async () => {
    await queue("/queue/q");
    const script =
      "cp /queue /cp\nexport /queue DIR/q.json\nimport /import DIR/q.json\nimport -f /force DIR/q.json";
    expect(withoutReport(await run(`${script}\nmv /queue /mv\ncp /mv /lost\ndeleteall /lost`))).toEqual({
      code: 0,
      out: "",
      err: "",
    });
    await runProcess([
      zoonBinary,
      "undelete",
      "/lost",
      "-s",
      fixture.server.address,
      "--data-dir",
      fixture.server.dataDir,
    ]);
    for (const copy of ["/cp", "/import", "/force", "/mv", "/lost"]) {
      expect(await next(`${copy}/q`), copy).toBe("1200");
    }
  });

  test("takes the counter from the names in an earlier export, and says if one is out of reach", async () => {
    const children = { old: { children: { "n-0000000007": {} } }, far: { sequence: 50_000_000 } };
    writeFileSync(
      join(directory, "far.json"),
      JSON.stringify({ format: "zoon subtree", version: 1, path: "/", znode: { children } }),
    );
    const { code, err } = await run("import /counters DIR/far.json");
    expect([code, await next("/counters/old")]).toEqual([0, "0008"]);
    expect(err).toStartWith("The sequence counter of /counters/far is 0, not 50000000");
  });

  test("by mv takes its quota along, and by cp says that it has none", async () => {
    const { err } = await run(
      "create -p /limited/a\nsetquota -N 2 /limited/a\nmv /limited /renamed\ncp /renamed /free",
    );
    expect(err).toContain("\nThe quota of /renamed/a was left out");
    expect((await fixture.zk.getChildren("/zookeeper/quota")).children).toEqual(["renamed"]);
    await fixture.zk.create("/renamed/a/1");
    await expectFailure(fixture.zk.create("/renamed/a/2"), "QUOTAEXCEEDED");
  });

  test("by import -f works below a parent that may only be read, also twice", async () => {
    await run("create -p /sealed/a 1\nsetAcl /sealed world:anyone:r\nexport /sealed DIR/sealed.json");
    const script = "set /sealed/a 2\nimport -f /sealed DIR/sealed.json\nexpect /sealed/a 1\n" +
      "import -f /sealed2 DIR/sealed.json\n".repeat(2);
    const env = { XDG_STATE_HOME: directory };
    expect(
      withoutReport(
        await runShell(["-s", fixture.server.address], { input: script.replaceAll("DIR", directory), env }),
      ),
    )
      .toMatchObject({ code: 0, err: "" });
    expect((await fixture.zk.getAcl("/sealed2")).acl).toEqual((await fixture.zk.getAcl("/sealed")).acl);
  });
});

describe("a lost reply", () => {
  /**
   * Runs a script through a proxy, which cuts the connection in place of the first reply after a request with
   * `/cut`.
   */
  async function runCut(script: string, ...flags: string[]) {
    let state = "waiting" as "waiting" | "armed" | "done";
    using proxy = await startProxy(fixture.server.address, (cut) => ({
      onRequest(frame) {
        if (state === "waiting" && frame.includes("/cut") && frame.readInt32BE(8) !== OpCode.getACL) {
          state = "armed";
        }
      },
      onReply() {
        if (state !== "armed") return;
        state = "done";
        cut();
      },
    }));
    const result = await runShell(["-s", proxy.address, ...flags], { input: script });
    expect(state).toBe("done");
    return result;
  }

  // Of the requests of cp, only the write has the data.
  beforeAll(() => run("set -p /cut/a 1\ncreate /source /cut"));

  test.each([
    "begin\ncreate /cut/t\ncommit",
    "set /cut x",
    "create --if-missing /cut/c",
    "delete --if-exists /cut/d",
    "setAcl /cut world:anyone:cdrwa",
    "cp /source /copy",
  ])("to %j ends with 3", async (script) => {
    const { code, out, err } = await runCut(script, "--json");
    expect([code, JSON.parse(out.trimEnd().split("\n").at(-1)!).error.mayHaveHappened]).toEqual([3, true]);
    expect(err).toContain("may or may not have been applied");
  });

  test.each([
    "get /cut/a",
    "ls /cut",
    "ls -R /cut",
    "expect /cut/a 1",
    "check /cut",
    "export /cut/a",
    "du /cut",
  ])(
    "to %j is asked for again",
    async (script) => {
      const { code, out } = await runCut(script);
      expect([code, out]).toEqual([0, (await run(script)).out]);
    },
  );
});

test("wait waits for a server that is not up yet", async () => {
  const port = await freePort();
  const waiting = startZoon(["shell", "-s", `127.0.0.1:${port}`, "wait", "/zookeeper", "--timeout", "50s"]);
  await until("the shell to say that it waits", () => waiting.err !== "");
  const late = await startOwnServer({ clientPort: port });
  const { code } = await waiting.ended;
  await late.stop();
  expect(code).toBe(0);
  expect(waiting.err).toContain("Waiting for a server");
});

test("as zkCli.sh, a script with a Latin-1 byte runs and ends", async () => {
  const link = join(directory, "zkCli.sh");
  symlinkSync(zoonBinary, link);
  const child = startProcess([link, "-server", fixture.server.address], {
    input: Buffer.from("create /latin caf\xe9\n", "latin1"),
  });
  expect([(await child.ended).code, (await fixture.zk.getData("/latin")).text]).toEqual([0, "caf\ufffd"]);
});

describe("as zkCli.sh", () => {
  const link = makeTempPath("zkCli.sh");
  const jaas = (password: string) => {
    const file = join(directory, `${password}.jaas`);
    const module = "org.apache.zookeeper.server.auth.DigestLoginModule required";
    writeFileSync(
      file,
      `Server { ${module} user_bob="right"; }; Client { ${module} username="bob" password="${password}"; };`,
    );
    return file;
  };
  let address: string;
  const runAs = (password: string, words: string[], input = "") =>
    runProcess([link, "-server", address, ...words], {
      input,
      env: { CLIENT_JVMFLAGS: `-Djava.security.auth.login.config=${jaas(password)}` },
    });

  beforeAll(async () => {
    symlinkSync(zoonBinary, link);
    ({ address } = await startServer({
      cfg: { "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider" },
      properties: { "java.security.auth.login.config": jaas("right") },
    }));
  });

  test("connect logs in again", async () => {
    expect((await runAs("right", [], `connect ${address}\nwhoami\n`)).out).toContain("sasl: bob");
  });

  test.each([
    [["create", "/a", "x"], ""],
    [["-waitforconnection", "create", "/a", "x"], ""],
    [[], "create /a x\nquit\n"],
    [[], "create /a x\nclose\n"],
    [[], "connect\n"],
  ])("a refused login gives its cause and exit code 1: %j %j", async (words, input) => {
    expect(await runAs("wrong", words, input)).toMatchObject({
      code: 1,
      err: expect.stringMatching(/Authentication failed.*bob/),
    });
  });

  test("a command after close ends with 0, as in Apache", async () => {
    expect(await runAs("right", [], "close\nls /\n")).toEqual({
      code: 0,
      out: expect.stringMatching(/\nNot connected\n$/),
      err: "",
    });
  });
});

test.each([
  ["start", "zoon server"],
  ["cli", "zoon shell"],
  ["shell seed.zk", "zoon shell -f seed.zk"],
  ["shell -c ls", "zoon shell ls"],
  ["shell -h zk1 set /a 1", "-s zk1"],
  ["shell set /a 1 -h zk1", "-s HOST"],
  ["status -hzk1", "-s HOST"],
  ["backup save -h zk1 file", "-s zk1"],
])("zoon %s ends with 2, and names %s", async (words, advice) => {
  expect(await runZoon([...words.split(" ")])).toEqual({
    code: 2,
    out: "",
    err: expect.stringContaining(advice),
  });
});

describe("a script that goes on after a failure", () => {
  test.each(["--pipeline", "-k"])("with %s stops if there is no server, and says where", async (flag) => {
    const input = `echo first\nbegin\ncreate /a\ncommit\n${"create -s /b\n".repeat(10_000)}`;
    const { code, out, err } = await runShell(["-s", `127.0.0.1:${await freePort()}`, flag], { input });
    expect([code, out, err.match(/Cannot connect/g)]).toEqual([1, "first\n", ["Cannot connect"]]);
    expect(err).toEndWith("Stopped, since no server answers: nothing was sent from line 2 on\n");
  });

  test("with -k may try another server", async () => {
    const script = `connect 127.0.0.1:${await freePort()}\nconnect ${fixture.server.address}\nexists /`;
    expect((await run(script, "-k")).err).toEndWith("\n1 of 3 lines failed\n");
  });

  test("names each line that fails, and counts them", async () => {
    const script = 'sync /\nset /a "$unset"\nget /nowhere\nsync /';
    const { code, out, err } = await run(script, "--pipeline", "--json");
    expect([code, out.match(/"line":\d/g)]).toEqual([2, ['"line":2', '"line":3']]);
    expect(err).toBe(
      "This line was not run: $unset is not set; --var unset=VALUE sets it\n" +
        "If it is data, quote the whole word as in bash. With --check, the shell shows what to write\n" +
        'Failed at line 2: set /a "$unset"\n' +
        "Node does not exist: /nowhere\nFailed at line 3: get /nowhere\n2 of 4 lines failed\n",
    );
  });
});

test("--var without a value takes it from the environment, which must have it", async () => {
  const options = { input: 'echo "$PW,$EMPTY"', env: { PW: "a b=c", EMPTY: "" } };
  expect((await runShell(["--var", "PW", "--var", "EMPTY="], options)).out).toBe("a b=c,\n");
  expect(await runShell(["--var", "PW", "--var", "EMPTY"], options))
    .toMatchObject({ code: 2, out: "", err: expect.stringContaining("EMPTY is empty") });
  const unset = await runShell(["--var", "NOT_SET"], options);
  expect([unset.code, unset.out]).toEqual([2, ""]);
  expect(unset.err).toContain("The environment variable NOT_SET is not set");
});
