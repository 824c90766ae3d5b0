/** `zoon ensemble` as its user sees it: real servers, commands from other terminals, messages. */
import { describe, expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { join } from "node:path";
import { fourLetterWord } from "../../../../src/local_ensemble/four_letter_word.ts";
import { connect } from "../../../../mod.ts";
import { until } from "../../../kit/wait.ts";
import { type Finished, type RunningProcess, startProcess } from "../../../kit/processes/process.ts";
import { readProcessStat } from "../../../../src/io/process/system_file.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { patientFlags, runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { TerminalRun } from "../../../kit/processes/terminal.ts";

/** Runs `zoon` until it ends. */
function zoon(...words: string[]) {
  return runZoon(words);
}

/** A running ensemble. */
interface ReadyEnsemble extends RunningProcess {
  readonly dataDir: string;
  readonly hosts: string;
  readonly leader: number;
  order(...words: string[]): Promise<Finished>;
  status(): Promise<{ leader: number | null; nodes: { id: number; state: string; pid: number | null }[] }>;
}

const readyPattern = /^ready (\S+) leader (\d+) data (.+) in (\d+) ms$/;

/** Starts `zoon ensemble` on free ports and waits until it is ready. */
async function launch(words: string[] = patientFlags, dataDir = makeTempPath()): Promise<ReadyEnsemble> {
  const run = startZoon(["ensemble", ...words, "--base-port", "0", "--data-dir", dataDir]);
  const [, hosts, leader, , startMs] = await run.line(readyPattern);
  console.log(`ready after ${startMs} ms`);
  const order = (...rest: string[]) => zoon("ensemble", ...rest, "--data-dir", dataDir);
  return Object.assign(run, {
    dataDir,
    hosts,
    leader: Number(leader),
    order,
    async status() {
      return JSON.parse((await order("status", "--json")).out);
    },
  });
}

/** Waits until there is another leader than at the start. */
function otherLeader(ensemble: ReadyEnsemble): Promise<number> {
  return until("another leader", async () => {
    const { leader } = await ensemble.status();
    return leader !== null && leader !== ensemble.leader && leader;
  });
}

const pidOf = (dataDir: string, id: number) =>
  Number(readFileSync(join(dataDir, String(id), "zoon.pid"), "utf8"));

async function hasEnded(pid: number): Promise<void> {
  await until("the process to end", () => (readProcessStat(pid)[0] ?? "Z") === "Z");
}

/** Listens on a free port of 127.0.0.1. */
async function takePort(): Promise<{ server: Server; port: number }> {
  const server = createServer();
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("Not a TCP server");
  return { server, port: address.port };
}

test("the address that an ensemble prints shows the console, after a restart, too", async () => {
  const ensemble = await launch(["1"]);
  const [, address] = await ensemble.line(/^ {2}(http:\S+)$/);
  const answer = await fetch(address);
  expect(answer.status).toBe(200);
  expect(await answer.text()).toContain("<!doctype html>");
  await ensemble.stop();
  const again = await launch([], ensemble.dataDir);
  expect((await again.line(/^ {2}(http:\S+)$/))[1]).toBe(address);
  await again.stop();
});

describe("three servers", () => {
  test("serve clients, lose their leader, continue, take it back, and stop when asked", async () => {
    const ensemble = await launch();
    const { leader } = ensemble;
    await using zk = await connect(ensemble.hosts);
    await zk.create("/kept", "first");

    const before = await ensemble.status();
    expect(before.leader).toBe(leader);
    expect(before.nodes.map(({ state }) => state).sort()).toEqual(["follower", "follower", "leader"]);

    expect(await ensemble.order("kill", "leader")).toEqual({
      code: 0,
      out: `server ${leader} is killed\n`,
      err: "",
    });
    const next = await otherLeader(ensemble);
    await ensemble.line(new RegExp(`^\\S+ server ${next} leader at zxid 0x[0-9a-f]+$`));
    await ensemble.line(new RegExp(`^\\S+ server ${leader} down: killed$`));
    const asked = await zoon("status", "-s", ensemble.hosts);
    expect(asked.out).toMatch(/^127\.0\.0\.1:\d+ leads, with 1 follower in step\.$/m);
    expect(asked.out).toMatch(/^127\.0\.0\.1:\d+: connection refused/m);
    expect(asked.code).toBe(0);

    expect(await ensemble.order("start", String(leader))).toEqual({
      code: 0,
      out: `server ${leader} is started: follower\n`,
      err: "",
    });
    expect((await ensemble.status()).leader).toBe(next);
    expect((await zk.getData("/kept")).data).toEqual(new TextEncoder().encode("first"));

    expect(await ensemble.order("down")).toMatchObject({
      code: 0,
      out: `the ensemble in ${ensemble.dataDir} is down\n`,
    });
    expect(await ensemble.ended).toMatchObject({ code: 0 });
    expect(ensemble.out).toEndWith(" all servers are down\n");
    expect(ensemble.err).toBe("");
  });

  test("elect another leader while theirs is cut off, and it follows once it is connected again", async () => {
    const ensemble = await launch(["--tick-time", "200"]);
    const { leader } = ensemble;
    expect(await ensemble.order("cut", "leader")).toMatchObject({
      code: 0,
      out: `server ${leader} is cut off from the others\n`,
    });
    const next = await otherLeader(ensemble);
    // It runs and takes connections, but serves no clients.
    const looks = new RegExp(`^ +${leader}  looking .* cut off from the others$`, "m");
    await until("it to step down", async () => looks.test((await ensemble.order("status")).out) || undefined);
    expect((await ensemble.order("cut", String(leader))).code).toBe(1);
    expect((await ensemble.order("heal", String(leader))).code).toBe(0);
    await ensemble.line(new RegExp(`^\\S+ server ${leader} follower at zxid 0x[0-9a-f]+$`));
    expect((await ensemble.status()).leader).toBe(next);
    await ensemble.stop();
  });

  test("get a slow disk and their normal one back, and delete an empty container", async () => {
    const ensemble = await launch();
    expect((await ensemble.order("slow", "1", "--delay", "5ms")).out).toContain(
      "each fsync takes 5 ms longer",
    );
    expect((await ensemble.order("status")).out).toMatch(/^ +1 .* slow disk: 5 ms per fsync$/m);
    expect([(await ensemble.order("fast", "1")).code, (await ensemble.order("fast", "1")).code]).toEqual([
      0,
      1,
    ]);
    await using zk = await connect(ensemble.hosts);
    await zk.create("/box", null, { mode: "container" });
    await zk.create("/box/a");
    await zk.delete("/box/a");
    await until("the container to go", async () => await zk.exists("/box") === null || undefined);
    await zk.close();
    await ensemble.stop();
  });

  test("lose their quorum, and status says so with exit code 1", async () => {
    const ensemble = await launch();
    const others = [1, 2, 3].filter((id) => id !== ensemble.leader).map(String);
    expect((await ensemble.order("stop", ...others)).out).toBe(
      others.map((id) => `server ${id} is stopped\n`).join(""),
    );
    // The leader steps down when it notices that they are missing.
    await until("the leader to step down", async () => (await ensemble.status()).leader === null);
    const status = await ensemble.order("status");
    expect(status.out).toEndWith("\nThere is no leader.\n");
    expect(status.code).toBe(1);
    expect((await zoon("status", "-s", ensemble.hosts)).code).toBe(1);
    await ensemble.stop();
  });
});

test("observers follow without a vote, settings reach every server, and --json prints one object for each event", async () => {
  const dataDir = makeTempPath();
  const words = ["--observers", "1", "--set", "snapCount=1234", "--json"];
  const run = startZoon(["ensemble", "1", ...words, "--base-port", "0", "--data-dir", dataDir]);
  const ready = JSON.parse((await run.line(/"event":"ready"/)).input);
  expect(ready).toMatchObject({ event: "ready", leader: 1, dataDir, startMs: expect.any(Number) });
  expect(ready.connectionString.split(",")).toHaveLength(2);
  const [host, port] = ready.connectionString.split(",")[0].split(":");
  expect(await fourLetterWord({ host, port: Number(port) }, "mntr")).toContain("zk_quorum_size\t1\n");
  for (const id of [1, 2]) {
    expect(readFileSync(join(dataDir, String(id), "zoo.cfg"), "utf8")).toMatch(/^snapCount=1234$/m);
    expect(readFileSync(join(dataDir, String(id), "data", "myid"), "utf8")).toBe(`${id}\n`);
    expect(readFileSync(join(dataDir, String(id), "zoon.log"), "utf8")).toContain("Serving");
  }
  expect(await run.stop("SIGINT")).toMatchObject({ code: 0 });
  const events = run.out.trimEnd().split("\n").map((each) => JSON.parse(each));
  expect(events[0]).toMatchObject({
    event: "ensemble",
    nodes: [{ role: "participant" }, { role: "observer" }],
  });
  expect(events).toContainEqual(expect.objectContaining({ event: "node", node: 2, state: "observer" }));
  expect(events).toContainEqual(expect.objectContaining({ event: "stopping", reason: "SIGINT" }));
  expect(events.at(-1)).toMatchObject({ event: "stopped" });
});

describe("servers end with their launcher", () => {
  test("even if that is killed and one of them is paused, and the next start finds all acknowledged writes", async () => {
    const ensemble = await launch();
    await using zk = await connect(ensemble.hosts);
    await zk.create("/kept", "acknowledged");
    const paused = ensemble.leader === 1 ? "2" : "1";
    await ensemble.order("pause", paused);
    const pids = [1, 2, 3].map((id) => pidOf(ensemble.dataDir, id));
    expect(await ensemble.stop("SIGKILL")).toMatchObject({ code: 137 });
    await Promise.all(pids.map(hasEnded));

    const again = await launch([], ensemble.dataDir);
    expect(again.hosts).toBe(ensemble.hosts);
    await using reader = await connect(again.hosts);
    expect((await reader.getData("/kept")).data).toEqual(new TextEncoder().encode("acknowledged"));
    await again.stop();
  });

  test("even if that is killed while they start", async () => {
    const run = startZoon(["ensemble", "--json", "--base-port", "0", "--data-dir", makeTempPath()]);
    // Polling would let the servers get too far.
    run.child.stdout!.on("data", () => run.out.includes('"node":3') && run.signal("SIGKILL"));
    const { out } = await run.ended;
    const pids = new Set(Array.from(out.matchAll(/"pid":(\d+)/g), ([, pid]) => Number(pid)));
    expect(pids.size).toBe(3);
    await Promise.all([...pids].map(hasEnded));
  });

  test("and stop before it does on SIGTERM", async () => {
    const ensemble = await launch();
    const pids = [1, 2, 3].map((id) => pidOf(ensemble.dataDir, id));
    expect(await ensemble.stop("SIGTERM")).toMatchObject({ code: 0 });
    await Promise.all(pids.map(hasEnded));
    expect(existsSync(join(ensemble.dataDir, "1", "zoon.pid"))).toBe(false);
    expect(existsSync(join(ensemble.dataDir, "control.sock"))).toBe(false);
  });
});

describe("the directory", () => {
  test("of a running ensemble is refused, also with --fresh, and the message says how to see and to stop it", async () => {
    const ensemble = await launch(["1"]);
    for (const flags of [[], ["--fresh"]]) {
      const { code, out, err } = await ensemble.order(...flags);
      expect(code).toBe(1);
      expect(out).toBe("");
      expect(err).toContain(
        `the ensemble in ${ensemble.dataDir} is already running (process ${ensemble.pid})`,
      );
      expect(err).toContain(`ensemble status --data-dir ${ensemble.dataDir}"`);
      expect(err).toContain(`ensemble down --data-dir ${ensemble.dataDir}"`);
    }
    expect((await ensemble.status()).leader).toBe(1);
    await ensemble.stop();
  });

  test("is started again with its own size, and replaced only by --fresh", async () => {
    const dataDir = makeTempPath();
    const first = await launch(["1"], dataDir);
    const zk = await connect(first.hosts);
    await zk.create("/old", null);
    await zk.close();
    await first.stop();

    // Nothing is removed if the start fails.
    expect(await zoon("ensemble", "--fresh", "--set", "tickTime=soon", "--data-dir", dataDir)).toMatchObject({
      code: 2,
    });
    const second = await launch(["3"], dataDir);
    await using reader = await connect(second.hosts);
    expect(await reader.exists("/old")).not.toBeNull();
    expect(second.hosts).toBe(first.hosts);
    expect(second.out).toContain(
      `${dataDir} holds an ensemble of 1 server, which is started unchanged; --fresh would replace it with one of 3 servers`,
    );
    await second.stop();

    const third = await launch(["3", "--fresh"], dataDir);
    expect(third.hosts.split(",")).toHaveLength(3);
    await using empty = await connect(third.hosts);
    expect(await empty.exists("/old")).toBeNull();
    await third.stop();
  });
});

test("busy ports are named with their processes and the remedy, and no files stay behind", async () => {
  const { server, port } = await takePort();
  const dataDir = makeTempPath();
  // The busy port is the client port of server 2.
  const { code, out, err } = await zoon("ensemble", "--base-port", String(port - 1), "--data-dir", dataDir);
  server.close();
  expect(code).toBe(1);
  expect(out).toBe("");
  expect(err).toContain(`port ${port} (server 2, clients) is used by process ${process.pid} (`);
  expect(err).toMatch(/\nor use other ports: .+ ensemble --data-dir \S+ --base-port \d+\n$/);
  expect(existsSync(dataDir)).toBe(false);
});

describe("arguments", () => {
  test("for a missing ensemble get the command that creates one", async () => {
    const { code, err } = await zoon("ensemble", "down", "--data-dir", makeTempPath());
    expect(err).toContain("there is no ensemble in ");
    expect(code).toBe(1);
  });
});

test("zoon status and zoon shell use the ensemble in the default directory", async () => {
  const cwd = makeTempDir();
  const run = startZoon(["ensemble", "1", "--base-port", "0"], { cwd });
  const [, hosts] = await run.line(readyPattern);
  expect(run.out).toContain("shell create /hello world\n");
  const shell = startZoon(["shell", "create", "/hello", "world"], { cwd });
  expect(await shell.ended).toMatchObject({ code: 0 });
  expect(shell.out).toBe("Created /hello\n");
  const status = startZoon(["status"], { cwd });
  expect(await status.ended).toMatchObject({ code: 0 });
  expect(status.out).toContain(`${hosts} serves, standalone.`);
  await run.stop();
});

test("on a terminal a table is kept up to date, with a line for each event above it", async () => {
  const dataDir = makeTempPath();
  const words = ["ensemble", "--base-port", "0", "--data-dir", dataDir, ...patientFlags];
  const terminal = new TerminalRun([zoonBinary, ...words], {
    columns: 110,
    rows: 60,
    env: { NO_COLOR: "1" },
  });
  const tableLines = (lines: string[]) => lines.filter((line) => /^ +[123] {2}(?!voter)/.test(line));
  await terminal.line(/^ready /);
  await terminal.until(
    "three servers with numbers",
    ({ lines }) =>
      tableLines(lines).filter((line) => /0x[0-9a-f]+ +0 +\d+ MB +\d+ {2}127/.test(line)).length === 3,
  );
  const victim = tableLines(terminal.screen.lines).findIndex((line) => line.includes("follower")) + 1;
  await zoon("ensemble", "kill", String(victim), "--data-dir", dataDir);
  await terminal.line(new RegExp(`^ +${victim}  down .* killed$`));
  expect(tableLines(terminal.screen.lines)).toHaveLength(3);
  const { lines } = terminal.screen;
  expect(lines.findLastIndex((line) => line.includes(`server ${victim} down: killed`)))
    .toBeLessThan(lines.findIndex((line) => line.startsWith("server  state")));
  terminal.signal("SIGINT");
  expect(await terminal.ended).toMatchObject({ code: 0 });
  expect(terminal.screen.lines.filter((line) => line.startsWith("server  state"))).toHaveLength(1);
  await terminal.end();
});

test.skipIf(process.platform !== "linux")(
  "in the background of a terminal it prints lines, and no table",
  async () => {
    const dataDir = makeTempPath();
    const ensemble = [
      zoonBinary,
      "ensemble",
      "1",
      "--base-port",
      "0",
      "--data-dir",
      dataDir,
      "--exit-with-parent",
    ];
    // `setsid -c` makes it the controlling terminal, and `-m` gives the job a process group.
    const terminal = new TerminalRun(["setsid", "-c", "-w", "bash", "-mc", '"$@" & wait', "-", ...ensemble], {
      columns: 110,
    });
    await terminal.line(/^ready /);
    await zoon("ensemble", "down", "--data-dir", dataDir);
    await terminal.ended;
    expect(terminal.screen.lines.filter((line) => line.startsWith("server  state"))).toEqual([]);
    await terminal.end();
  },
);

test.skipIf(!existsSync("/dev/full"))(
  "output to a full disk: the cause once, servers that run on, and exit code 1",
  async () => {
    const dataDir = makeTempPath();
    const words = ["ensemble", "1", "--base-port", "0", "--data-dir", dataDir, "--exit-with-parent"];
    const run = startProcess(["sh", "-c", 'exec "$@" > /dev/full', "sh", zoonBinary, ...words]);
    await until(
      "the ensemble to serve",
      async () => (await zoon("ensemble", "status", "--data-dir", dataDir)).code === 0,
    );
    expect((await zoon("ensemble", "down", "--data-dir", dataDir)).code).toBe(0);
    expect(await run.ended).toMatchObject({ code: 1 });
    expect(run.err).toBe("zoon: cannot write to standard output: the disk is full (ENOSPC)\n");
  },
);

test("each election gets a line with its winner, the votes and the reason", async () => {
  const dataDir = makeTempPath();
  const run = startZoon(["ensemble", "--base-port", "0", "--data-dir", dataDir, ...patientFlags]);
  await run.line(/^ready/);
  const [, first] = await run.line(/Server (\d) won the election/);
  await runZoon(["ensemble", "kill", first, "--data-dir", dataDir]);
  const others = ["1", "2", "3"].filter((id) => id !== first);
  const [, reason] = await run.line(
    new RegExp(`won the election with the votes of ${others.join(" and ")}: (.*)`),
  );
  expect(reason).toMatch(/(epoch|id)$/);
  await run.stop();
});
