/** Scripts of `zoon shell`, and what their exit codes promise. The guide's examples run in docs_test.ts. */
import { describe, expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { quoteForShell } from "../../../../cli/lib/kit/text/shell_word.ts";
import { fourLetterWord } from "../../../../src/local_ensemble/four_letter_word.ts";
import { connect, Perms } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { Chance } from "../../../kit/memory/chance.ts";
import { type RunningProcess, type RunOptions, runProcess } from "../../../kit/processes/process.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import type { RunningServer } from "../../../kit/processes/server.ts";
import { until } from "../../../kit/wait.ts";
import { startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { runShell, startOwnServer, useShellFixture } from "../../shell_harness.ts";

const fixture = useShellFixture();
const { directory } = fixture;

const run = (words: readonly string[], options?: RunOptions) =>
  runShell(["-s", fixture.server.address, ...words], options);

/** What `wait` prints if its time was over before it had a reply. */
const noAnswer = /no server of \S+ answered within/;

/** Runs a command that has a short `--timeout`, until the server answers it in time. */
const runInTime = (words: readonly string[]) =>
  until("the server to answer in time", async () => {
    const ended = await run(words);
    return !noAnswer.test(ended.err) && ended;
  });
const textOf = async (path: string) => (await fixture.zk.getData(path)).text;

/**
 * Runs a line of sh, in which `zoon` is the program under test and the server is named by the environment.
 */
const sh = (line: string) =>
  runProcess(["sh", "-c", `zoon() { ${quoteForShell(zoonBinary)} "$@"; }; ${line}`], {
    env: { ZOON_SERVER: fixture.server.address },
  });

let files = 0;

function fileOf(content: string | Uint8Array): string {
  const file = join(directory, `${files++}.zk`);
  writeFileSync(file, content);
  return file;
}

describe("output that nobody takes", () => {
  test.skipIf(!existsSync("/dev/full"))("a full disk gives the cause and 1, and stops a script", async () => {
    await fixture.zk.create("/kept", "x");
    const commands = ["shell export /kept", "shell ls -R /", "status", "--version", "watch /kept --help"];
    for (
      const line of [
        ...commands.map((words) => `zoon ${words}`),
        "printf 'export /kept\\ndelete /kept' | zoon shell",
      ]
    ) {
      expect(await sh(`${line} > /dev/full`), line).toMatchObject({
        code: 1,
        err: expect.stringContaining("cannot write to standard output: the disk is full"),
      });
    }
    expect(await textOf("/kept")).toBe("x");
  });
});

test("wait ends with 1 for no, and with 3 if nothing listens", async () => {
  const words = ["wait", "/nope", "--timeout", "10ms"];
  expect((await runInTime(words)).code).toBe(1);
  expect((await runShell(["-s", `127.0.0.1:${await freePort()}`, ...words])).code).toBe(3);
});

test.each(["-k", "--pipeline"])(
  "with %s, a line sees what another client did before it arrived",
  async (flag) => {
    const [zk, parent] = [fixture.zk, `/fresh${flag}`];
    await using shell = startZoon(["shell", "-s", fixture.server.address, flag], { keepsInputOpen: true });
    let count = 0;
    const send = async (line: string) => {
      shell.child.stdin!.write(`${line}\necho done ${++count}\n`);
      await shell.printed(`done ${count}\n`);
    };
    await send(`create ${parent}/a`);
    await zk.create(parent, null);
    await send(`create ${parent}/a`);
    await zk.delete(`${parent}/a`);
    await zk.delete(parent);
    await send(`set -p ${parent}/b x`);
    const acl = [{ scheme: "world", id: "anyone", perms: Perms.create | Perms.read | Perms.admin }];
    await zk.setAcl(parent, acl);
    await send(`create ${parent}/c`);
    expect([await textOf(`${parent}/b`), (await zk.getAcl(`${parent}/c`)).acl]).toEqual(["x", acl]);
  },
);

test("a server that is silent does not keep a command from the others", async () => {
  const silent = createServer((socket) => socket.on("error", () => {}).resume());
  await new Promise<void>((done) => silent.listen(0, "127.0.0.1", done));
  const address = `127.0.0.1:${(silent.address() as { port: number }).port}`;
  // Without overlapping attempts, each of the silent ones would take 40 minutes.
  const hosts = `${address},${address.replace("127.0.0.1", "localhost")},${fixture.server.address}`;
  const clients = await Promise.all([1, 2, 3, 4].map(() => connect(hosts, { sessionTimeoutMs: 7_200_000 })));
  expect(clients.map((client) => client.server)).toEqual(clients.map(() => fixture.server.address));
  await Promise.all(clients.map((client) => client.close()));
  silent.close();
});

test("--keep-going and --pipeline print and write the same as if each line waited for the one before", async () => {
  const chance = new Chance(44);
  const forms = [
    "create P D",
    "create P D",
    "create -s P",
    "create --if-missing P",
    "create -p P/x",
    "create -p -e P/x/y",
    "create -p --if-missing P/x/y/z",
    "set -p P/x D",
    "delete P/x",
    "delete -v 0 P",
    "setAcl P/x world:anyone:drwa",
    "deleteall P",
    "v = get P",
    "v = create -s P",
    "echo $v",
    "set P D",
    "set -v 1 P D",
    "get P",
    "delete P",
    "exists P",
    "ls P",
    "expect P D",
    "echo D",
    "getAcl P",
    "typo",
  ];
  const lines = Array.from(
    { length: 500 },
    () =>
      chance.pick(forms).replace("P", chance.pick(["/a", "/b", "/a/x", "/b/x"])).replace(
        "D",
        chance.pick(["1", "2"]),
      ),
  );
  // Once a watch is set, no line is sent ahead.
  const results = await Promise.all(
    [["-k", "stat -w /"], ["-k", "stat /"], ["--pipeline", "stat /"]].map(
      async ([flag, first], side) => {
        await fixture.zk.create(`/side${side}`, null);
        const file = fileOf([first, "echo start", ...lines, "ls -R /"].join("\n"));
        const { out } = await sh(
          `zoon shell ${flag} -s ${fixture.server.address}/side${side} < ${file} 2>&1`,
        );
        return out.slice(out.indexOf("start\n")).split("\n");
      },
    ),
  );
  expect(results[0].length).toBeGreaterThan(300);
  expect(results[1]).toEqual(results[0]);
  const [waited, , pipelined] = results.map((lines) =>
    lines.filter((line) => !line.includes("is at version"))
  );
  expect(pipelined).toEqual(waited);
});

describe("wait", () => {
  test("ends with 3 if its time is over before a server has answered", async () => {
    using mute = await startProxy(fixture.server.address, () => ({ onRequest: () => new Promise(() => {}) }));
    expect(await runShell(["-s", mute.address, "wait", "/", "--timeout", "10ms"]))
      .toMatchObject({ code: 3, err: expect.stringMatching(noAnswer) });
  });

  const received = async (at: RunningServer) =>
    Number(/Received: (\d+)/.exec(await fourLetterWord(at, "srvr"))![1]);

  /** Starts a script, and waits until it has set a watch. */
  async function waiting(
    script: string,
    at = fixture.server,
    flags: readonly string[] = [],
  ): Promise<RunningProcess> {
    const child = startZoon(["shell", "-s", at.address, ...flags, "-f", fileOf(script)]);
    const path = /wait (\S+)/.exec(script)![1];
    let hasEnded = false;
    void child.ended.then(() => hasEnded = true);
    await until(
      "the watch of the shell",
      async () => hasEnded || (await fourLetterWord(at, "wchp")).split("\n").includes(path),
    );
    return child;
  }

  test.each<[string, (path: string) => Promise<unknown>]>([
    ["/new", (path) => fixture.zk.multi().create(path).delete(path).commit()],
    [" --gone", (path) => fixture.zk.delete(path)],
    [
      " --data done",
      (path) => fixture.zk.setData(path, "not yet").then(() => fixture.zk.setData(path, "done")),
    ],
    [" --children 2", (path) => fixture.zk.create(`${path}/a`).then(() => fixture.zk.create(`${path}/b`))],
    [" --change", (path) => fixture.zk.setData(path, "")],
  ])("PATH%s ends at the change", async (condition, change) => {
    const { path } = await fixture.zk.create("/w", "", { sequential: true });
    const child = await waiting(`wait ${path}${condition}`);
    await change(`${path}${condition}`.split(" ")[0]);
    expect([(await child.ended).code, child.err]).toEqual([0, ""]);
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

  test("does not poll", async () => {
    const before = await received(fixture.server);
    expect((await run(["wait", "/never", "--timeout", "700ms"])).code).toBe(1);
    expect(await received(fixture.server) - before).toBeLessThan(8);
  });

  test("goes on over a restart and an expiry, unless the script has lost ephemeral znodes", async () => {
    const first = await startOwnServer();
    const plain = await waiting("wait /later", first);
    const member = await waiting("create -e /me\nwait /others", first);
    await first.kill();
    // It knows neither session.
    const second = await startOwnServer({ clientPort: first.port });
    await using other = await connect(second.address);
    for (let count = 0; count < 10; count++) await other.create("/n", null, { sequential: true });
    await other.create("/later");
    expect([(await plain.ended).code, (await member.ended).code]).toEqual([0, 3]);
    expect(member.err).toContain("has lost its ephemeral znodes, such as /me");
    await other.close();
    await second.stop();
  });
});

test("the library creates parents and deletes subtrees, also while others do the same", async () => {
  await Promise.all(
    Array.from(
      { length: 1_500 },
      (_, at) => fixture.zk.create(`/lib/${at % 3}/deep/${at}`, "x", { parents: true }),
    ),
  );
  expect(await fixture.zk.getAllChildrenNumber("/lib")).toBe(1_506);
  await Promise.all([
    fixture.zk.delete("/lib", { recursive: true }),
    fixture.zk.delete("/lib/1", { recursive: true }),
  ]);
  expect(await fixture.zk.exists("/lib")).toBeNull();
  await expectFailure(fixture.zk.delete("/lib", { recursive: true }), "NONODE");
});
