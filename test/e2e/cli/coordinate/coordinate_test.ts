/** `zoon lock`, `elect`, `barrier` and `discover` as processes. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect, type ZooKeeper } from "../../../../mod.ts";
import { Services } from "../../../../src/recipes/mod.ts";
import { type Finished, runProcess, startProcess } from "../../../kit/processes/process.ts";
import { startProxy } from "../../../kit/network/proxy.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { startOwnServer, type TestServer, testServer } from "../../shell_harness.ts";
import { awaitSignal, finishStart } from "../started_command.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";
import { ExitCode } from "../../../../cli/lib/kit/errors.ts";
import { formatTimeout } from "../../../../cli/lib/kit/text/timeouts.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";

let server: TestServer;
let zk: ZooKeeper;
const directory = makeTempDir();

beforeAll(async () => {
  server = await testServer();
  zk = await connect(server.address);
});

afterAll(async () => {
  await zk?.close();
  await server?.stop();
});

const words = (
  command: string,
  ...args: string[]
) => [zoonBinary, command, "-s", server.address, ...args];
const run = (command: string, ...args: string[]) => runProcess(words(command, ...args));
const start = (command: string, ...args: string[]) => startProcess(words(command, ...args));

/**
 * Runs a command into its `--timeout`. The time doubles until it is long enough for the server to answer.
 *
 * @returns The result, with "TIME" for that time.
 */
function runOutOfTime(command: string, ...args: string[]): Promise<Finished> {
  let timeoutMs = 100;
  return until(`the server to answer zoon ${command} in time`, async () => {
    const ended = await run(command, "--timeout", `${timeoutMs *= 2}ms`, ...args);
    // After its timeout, a command waits only briefly for the name of the holder.
    const lacksHolder = /is locked, |another candidate leads/.test(ended.err);
    return ended.code !== ExitCode.zoonFailed && !lacksHolder &&
      { ...ended, err: ended.err.replace(formatTimeout(timeoutMs), "TIME") };
  });
}

/** The words for a command that is a script. */
const sh = (script: string) => ["--", "sh", "-c", script];

/** Waits for a file that a test's command creates. */
async function made(name: string): Promise<void> {
  await until(`the file ${name}`, () => existsSync(join(directory, name)));
}

function isAlive(pid: number): boolean {
  try {
    // A zombie is still listed.
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, "latin1"));
  } catch {
    return false;
  }
}

/** Prints the ids of a shell, its child, and a grandchild in another process group. */
const family = `sleep 200 & timeout 200 sh -c "echo $$ $! \\$\\$; exec sleep 200"; echo next`;

test.each([["lock", "--strict"], ["elect", "--once"], ["watch", "--initial"]])(
  "kill -9 of zoon %s ends the command and all that it started",
  async (command, flag) => {
    const holder = start(command, `/killed-${command}`, flag, ...sh(`${awaitSignal}; ${family}`));
    await finishStart(holder);
    await holder.printed("\n");
    holder.signal("SIGKILL");
    // It ends when the last process has closed standard output.
    expect(await holder.ended).toMatchObject({ code: 137 });
    expect(holder.out).toMatch(/^\d+ \d+ \d+\n$/);
  },
);

describe("zoon lock", () => {
  test("leaves a background process alone if the command ends by itself", async () => {
    const { out } = await run("lock", "/locks/left", ...sh("(sleep 0.3; echo later) &"));
    expect(out).toBe("later\n");
  });

  test("runs a command with the lock in its environment, and ends with its exit code", async () => {
    const script = 'echo "$ZOON_LOCK_PATH $ZOON_LOCK_NODE $ZOON_LOCK_TOKEN"; exit 3';
    const { code, out, err } = await run("lock", "/locks/env", ...sh(script));
    expect({ code, err }).toEqual({ code: 3, err: "" });
    expect(out).toMatch(/^\/locks\/env \/locks\/env\/_c_[0-9a-f-]{36}-lock-\d{10} \d+\n$/);
    expect((await zk.getChildren("/locks/env")).children).toEqual([]);
  });

  test(
    "fails with 124 or --conflict-exit-code while another client holds the lock, and names the holder",
    async () => {
      const holder = start("lock", "/locks/busy", "--data", "host-7");
      await holder.printed("\n");
      expect(await run("lock", "/locks/busy", "--try", "-E", "9", "-q", "--", "true")).toEqual({
        code: 9,
        out: "",
        err: "",
      });
      const late = await runOutOfTime("lock", "/locks/busy", "--", "true");
      expect(late).toEqual({
        code: 124,
        out: "",
        err: 'zoon: /locks/busy is locked by "host-7", and was not free within TIME\n',
      });
      holder.signal("SIGTERM");
      expect(await holder.ended).toMatchObject({ code: 0 });
      expect((await run("lock", "/locks/busy", "--try", "--", "true")).code).toBe(0);
    },
  );

  test("can be shared by all with --shared, and by n programs with --holders n", async () => {
    const readers = [start("lock", "/locks/shared", "--shared"), start("lock", "/locks/shared", "--shared")];
    for (const reader of readers) await reader.printed("\n");
    expect((await run("lock", "/locks/shared", "--try", "-q", "--", "true")).code).toBe(124);
    const holders = [
      start("lock", "/locks/two", "--holders", "2"),
      start("lock", "/locks/two", "--holders", "2"),
    ];
    for (const holder of holders) await holder.printed("\n");
    expect((await run("lock", "/locks/two", "--holders", "2", "--try", "-q", "--", "true")).code).toBe(124);
    for (const each of [...readers, ...holders]) each.signal("SIGTERM");
    for (const each of [...readers, ...holders]) expect(await each.ended).toMatchObject({ code: 0 });
  });

  test("passes TERM on, waits for the command, and releases only then", async () => {
    const script =
      `trap "sleep 0.3; touch ${directory}/cleaned; exit 5" TERM; echo on; while :; do sleep 0.05; done`;
    const holder = start("lock", "/locks/order", ...sh(script));
    await holder.printed("on\n");
    const next = start("lock", "/locks/order", ...sh(`test -e ${directory}/cleaned && echo after`));
    holder.signal("SIGTERM");
    expect(await holder.ended).toMatchObject({ code: 5 });
    expect(await next.ended).toMatchObject({ code: 0 });
    expect(next.out).toBe("after\n");
  });

  test("a signal ends the wait", async () => {
    const holder = start("lock", "/locks/wait");
    await holder.printed("\n");
    const waiting = start("lock", "/locks/wait", "--", "true");
    await until(
      "the second contender",
      async () => (await zk.getChildren("/locks/wait")).children.length >= 2,
    );
    waiting.signal("SIGINT");
    expect(await waiting.ended).toMatchObject({ code: 130 });
    expect((await zk.getChildren("/locks/wait")).children.length).toBe(1);
    holder.signal("SIGTERM");
    await holder.ended;
  });

  test("kills the command and what it started when somebody deletes the lock", async () => {
    const holder = start("lock", "/locks/deleted", ...sh(family));
    await holder.printed("\n");
    const pids = holder.out.trim().split(" ").map(Number);
    const [node] = (await zk.getChildren("/locks/deleted")).children;
    await zk.delete(`/locks/deleted/${node}`);
    expect(await holder.ended).toMatchObject({ code: 123 });
    expect(pids.filter(isAlive)).toEqual([]);
    expect(holder.err).toContain("zoon: the lock /locks/deleted was lost: ");
  });

  test(
    "without a server the command gets TERM, and KILL if that does not end it",
    async () => {
      const own = await startOwnServer();
      const client = await connect(own.address);
      await client.create("/there", null);
      const script = `trap ": > ${directory}/told" TERM; echo on; while :; do sleep 1000 & wait; done`;
      const flags = ["--session-timeout", "10s", "--grace", "2s"];
      const holder = startProcess(
        [zoonBinary, "lock", "-s", own.address, ...flags, "/lock", ...sh(script)],
      );
      await holder.printed("on\n");
      await Promise.all([own.kill(), client.close()]);
      expect(await holder.ended).toMatchObject({ code: 123 });
      await made("told");
    },
  );

  test("at a terminal the command can read, and nothing that it started outlives the lock", async () => {
    const script = "read name; sleep 1000 & echo hello $name $! $$; wait";
    // `setsid -c` makes it the controlling terminal, as a login does.
    const holder = new TerminalRun(["setsid", "-c", "-w", ...words("lock", "/locks/tty", ...sh(script))], {
      columns: 100,
    });
    holder.type("Ann\r");
    await holder.line(/^hello Ann/);
    const pids = /hello Ann (\d+) (\d+)/.exec(holder.screen.lines.join("\n"))!.slice(1).map(Number);
    const [node] = (await zk.getChildren("/locks/tty")).children;
    await zk.delete(`/locks/tty/${node}`);
    expect(await holder.ended).toMatchObject({ code: 123 });
    expect(pids.map(isAlive)).toEqual([false, false]);
    await holder.end();
  });

  test("at a terminal a script without #! takes the place of zoon's helper, which would repeat signals", async () => {
    const script = join(directory, "plain-script");
    writeFileSync(script, `trap 'exit 7' TERM; echo "$1 $PPID"; while :; do sleep 0.05; done`, {
      mode: 0o755,
    });
    const command = words("lock", "/locks/plain", "--", script, "parent");
    const holder = new TerminalRun(["setsid", "-c", "-w", ...command], { columns: 100 });
    await holder.line(/^parent \d+/);
    const parent = Number(/parent (\d+)/.exec(holder.screen.lines.join("\n"))![1]);
    expect(readFileSync(`/proc/${parent}/cmdline`, "utf8")).toContain("/locks/plain");
    process.kill(parent, "SIGTERM");
    expect(await holder.ended).toMatchObject({ code: 7 });
    await holder.end();
  });

  test("Ctrl-C at a terminal ends the command and all that it started", async () => {
    const script = "sleep 1000 & echo pids $! $$; exec sleep 1000";
    const holder = new TerminalRun(["setsid", "-c", "-w", ...words("lock", "/locks/key", ...sh(script))], {
      columns: 100,
    });
    await holder.line(/^pids /);
    const pids = /pids (\d+) (\d+)/.exec(holder.screen.lines.join("\n"))!.slice(1).map(Number);
    // A shell can lose a signal that comes while it starts a process.
    await until(
      "the commands to start",
      () => !pids.some((pid) => readFileSync(`/proc/${pid}/comm`, "latin1") !== "sleep\n"),
    );
    holder.type("\x03");
    expect(await holder.ended).toMatchObject({ code: 130 });
    expect(pids.map(isAlive)).toEqual([false, false]);
    await holder.end();
  });

  test("refuses to wait for a lock that its own caller holds", async () => {
    const inner = words("lock", "/locks/self", "--", "echo", "job");
    expect(await run("lock", "/locks/self", "--", ...words("lock", "/locks/other", "--", ...inner))).toEqual({
      code: 125,
      out: "",
      err: "zoon: a parent command already holds /locks/self, so waiting for it would deadlock\n",
    });
  });

  test("--hold keeps the lock after the command has ended, until a signal comes", async () => {
    const holder = start("lock", "/locks/hold", "--hold", "1h", "--", "echo", "done");
    await holder.printed("done\n");
    expect((await run("lock", "/locks/hold", "--try", "-q", "--", "true")).code).toBe(124);
    holder.signal("SIGTERM");
    expect(await holder.ended).toMatchObject({ code: 0 });
    expect((await run("lock", "/locks/hold", "--try", "-q", "--", "true")).code).toBe(0);
  });

  test("waits for a server that starts later", async () => {
    const clientPort = await freePort();
    const late = ["-s", `127.0.0.1:${clientPort}`, "/late", "--", "echo", "done"];
    const commands = [["lock"], ["elect"], ["watch", "--initial", "--once"]].map((words) =>
      startZoon([...words, ...late])
    );
    const stopped = startZoon(["watch", ...late]);
    await until(
      "the commands to say that they wait",
      () => [...commands, stopped].every(({ err }) => err.endsWith("waiting for a server\n")),
    );
    stopped.signal("SIGTERM");
    expect(await stopped.ended).toMatchObject({ code: 143 });
    const own = await startOwnServer({ clientPort });
    for (const command of commands) expect(await command.ended).toMatchObject({ code: 0 });
    await own.stop();
  });

  test("has exit codes for each failure: no server 125, no such command 127, wrong usage 2", async () => {
    const nowhere = await runProcess([
      zoonBinary,
      "lock",
      "-s",
      "127.0.0.1:1",
      "/a",
      "--try",
      "--",
      "true",
    ]);
    expect(nowhere.code).toBe(125);
    expect(nowhere.err).toContain("127.0.0.1:1: connection refused");
    expect((await run("lock", "/locks/none", "--", "no-such-command")).code).toBe(127);
    expect((await zk.getChildren("/locks/none")).children).toEqual([]);
    expect((await run("lock", "locks", "--", "true")).code).toBe(2);
  });
});

test("a signal ends a command whose server has stopped answering", async () => {
  // Passes on nothing but the connect request and its answer.
  let unanswered = 0;
  using mute = await startProxy(server.address, (cut) => {
    let requests = 0;
    return {
      onRequest(frame) {
        // A command would wait 5 s for an answer to the end of its session.
        if (requests > 0 && frame.readInt32BE(8) === OpCode.closeSession) cut();
        if (++requests === 2) unanswered++;
        if (requests > 1) return null;
      },
    };
  });
  const { address } = mute;
  const commands = [["lock", "/a", "--try"], ["barrier", "/a", "--set"], ["discover", "/a"], ["watch", "/a"]];
  const running = commands.map(([command, ...rest]) => startZoon([command, "-s", address, ...rest]));
  await until("a request of each command", () => unanswered >= commands.length);
  for (const each of running) each.signal("SIGTERM");
  for (const each of running) expect(await each.ended).toMatchObject({ code: 143 });
});

describe("zoon elect", () => {
  test("refuses a command with --observe, and a --grace that the session cannot give", async () => {
    expect((await run("elect", "/leaders/a", "--observe", "--", "true")).code).toBe(2);
    expect(await run("elect", "/leaders/a", "--session-timeout", "4s", "--grace", "1s")).toMatchObject({
      code: 125,
      err: expect.stringContaining("--grace 1 s needs a session timeout of 5 s, and this session has 4 s"),
    });
  });

  test("one candidate leads at a time, others see who, and the next one takes over", async () => {
    const observer = start("elect", "/leaders/a", "--observe");
    const first = start("elect", "/leaders/a", "--id", "one");
    await observer.printed("one\n");
    const second = start(
      "elect",
      "/leaders/a",
      "--id",
      "two",
      ...sh(`echo "lead $ZOON_LEADER_PATH"; until [ -e ${directory}/seen ]; do sleep 0.05; done`),
    );
    await until(
      "the second candidate",
      async () => (await zk.getChildren("/leaders/a")).children.length >= 2,
    );
    expect(await runOutOfTime("elect", "/leaders/a")).toMatchObject({
      code: 124,
      err: "zoon: not elected within TIME: one leads /leaders/a\n",
    });
    first.signal("SIGTERM");
    expect(await first.ended).toMatchObject({ code: 0 });
    await observer.printed("two\n");
    writeFileSync(join(directory, "seen"), "");
    expect(await second.ended).toMatchObject({ code: 0 });
    expect(second.out).toBe("lead /leaders/a\n");
    await observer.printed("two\nnobody\n");
    observer.signal("SIGTERM");
    expect(await observer.ended).toMatchObject({ code: 143 });
  });

  test("campaigns again after it has lost leadership, or ends with 123 for --once", async () => {
    const script = 'echo "term $ZOON_LEADER_NODE"; exec sleep 1000';
    const leader = start("elect", "/leaders/b", ...sh(script));
    await leader.printed("\n");
    await zk.delete(leader.out.trim().split(" ")[1]);
    await leader.printed("\nterm ");
    leader.signal("SIGTERM");
    expect(await leader.ended).toMatchObject({ code: 143 });
    const once = start("elect", "/leaders/b", "--once", ...sh(script));
    await once.printed("\n");
    await zk.delete(once.out.trim().split(" ")[1]);
    expect(await once.ended).toMatchObject({ code: 123 });
  });
});

describe("zoon barrier", () => {
  test("blocks until it is removed", async () => {
    expect((await run("barrier", "/gate")).code).toBe(0);
    expect((await run("barrier", "/gate", "--set")).code).toBe(0);
    expect(await runOutOfTime("barrier", "/gate")).toEqual({
      code: 124,
      out: "",
      err: "zoon: /gate: the barrier was not removed within TIME\n",
    });
    const waiting = start("barrier", "/gate");
    expect((await run("barrier", "/gate", "--remove")).code).toBe(0);
    expect(await waiting.ended).toMatchObject({ code: 0 });
  });

  test("--count starts and ends all programs together", async () => {
    const member = (name: string, seconds: string) =>
      start("barrier", "/step", "--count", "2", ...sh(`sleep ${seconds}; touch ${directory}/${name}`));
    const quick = member("quick", "0");
    expect(existsSync(join(directory, "quick"))).toBe(false);
    const slow = member("slow", "0.5");
    expect(await quick.ended).toMatchObject({ code: 0 });
    expect(existsSync(join(directory, "slow"))).toBe(true);
    expect(await slow.ended).toMatchObject({ code: 0 });
    expect((await run("barrier", "/step", "--", "true")).code).toBe(2);
  });
});

describe("zoon discover", () => {
  test("finds what is registered while its command runs", async () => {
    expect((await run("discover", "/services")).code).toBe(1);
    const script = 'echo "$ZOON_SERVICE_NAME up"; while [ ! -e "$0" ]; do sleep 0.05; done; exit 4';
    const service = start(
      "discover",
      "/services",
      "api",
      "--register",
      "10.0.0.7:8080",
      "--payload",
      '{"zone":"a"}',
      ...sh(script),
      join(directory, "stop"),
    );
    await service.printed("api up\n");
    expect((await run("discover", "/services")).out).toBe("api\n");
    expect((await run("discover", "/services", "api", "--one")).out).toBe("10.0.0.7:8080\n");
    const { out } = await run("discover", "/services", "api", "--json");
    expect(JSON.parse(out)).toMatchObject([{
      name: "api",
      address: "10.0.0.7",
      port: 8080,
      payload: { zone: "a" },
    }]);
    writeFileSync(join(directory, "stop"), "");
    expect(await service.ended).toMatchObject({ code: 4 });
    expect(await run("discover", "/services", "api")).toEqual({ code: 1, out: "", err: "" });
  });

  test("--wait ends at the first enabled instance, or with 124 at --timeout", async () => {
    const waiting = start("discover", "/later", "db", "--wait");
    const services = new Services(zk, "/later");
    await using instance = await services.register({ name: "db", address: "a", port: 1, enabled: false });
    expect(await runOutOfTime("discover", "/later", "db", "--wait")).toEqual({
      code: 124,
      out: "",
      err: "zoon: no instance of db in /later within TIME\n",
    });
    await instance.update({ enabled: true });
    expect([(await waiting.ended).code, waiting.out]).toEqual([0, "a:1\n"]);
    expect((await run("discover", "/later", "db", "--timeout", "0s")).out).toBe("a:1\n");
  });

  test("refuses what it cannot use", async () => {
    expect((await run("discover", "/services", "--wait")).code).toBe(2);
    expect((await run("discover", "/services", "api", "--register", "8080")).code).toBe(2);
    expect((await run("discover", "/services", "api", "--register", "a:1", "--payload", "x")).code).toBe(2);
    expect((await run("discover", "/services", "api", "--", "true")).code).toBe(2);
  });
});

test("Tab offers the paths of znodes, and nothing without a server", async () => {
  await zk.create("/tab/one/below", null, { parents: true });
  const complete = async (servers: string) =>
    (await runZoon(["complete", "--", "shell", "-s", servers, "get", "/tab/o"])).out;
  // Tab does not wait for a slow machine.
  const offered = await until("completions", async () => {
    const text = await complete(server.address);
    return text !== ":4\n" && text;
  });
  expect(offered).toBe("/tab/one\t\n/tab/one/below\t\n:4\n");
  expect(await complete(`127.0.0.1:${await freePort()}`)).toBe(":4\n");
});
