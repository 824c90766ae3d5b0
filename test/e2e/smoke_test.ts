/**
 * The ensemble, the shell and the bench on any system. Nothing here may need a POSIX shell or its programs:
 * the commands that Zoon runs are scripts for Bun.
 */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { join } from "node:path";
import type { JsonReport } from "../../cli/bench/report/formats.ts";
import { quoteForShell } from "../../cli/lib/kit/text/shell_word.ts";
import type { LocalServerView } from "../../cli/lib/local_ensemble/control_protocol.ts";
import { isPortFree } from "../../src/local_ensemble/free_port.ts";
import { connect } from "../../mod.ts";
import { startEnsemble } from "../../testing.ts";
import type { RunningProcess } from "../kit/processes/process.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { patientFlags, runZoon, startZoon } from "../kit/processes/zoon.ts";
import { pickCases } from "../kit/runner/quick_run.ts";

const bun = process.execPath;
const files = makeTempPath();
const ensembleDir = makeTempPath();
const env: Record<string, string> = { ZOON_ENSEMBLE_DIR: ensembleDir };
let launcher: RunningProcess;

/** @returns The file's path. */
function writeFile(name: string, text: string): string {
  writeFileSync(join(files, name), text);
  return join(files, name);
}

function zoon(...words: string[]) {
  return runZoon(words, { env });
}

/** @returns The output of a command that must succeed. */
async function succeed(...words: string[]): Promise<string> {
  const { code, out, err } = await zoon(...words);
  expect(code, `zoon ${words.join(" ")}\n${out}${err}`).toBe(0);
  return out;
}

function listServingNodes(): Promise<LocalServerView[]> {
  return until("a leader and two followers", async () => {
    const { nodes }: { nodes: LocalServerView[] } = JSON.parse(
      (await zoon("ensemble", "status", "--json")).out,
    );
    return nodes.map(({ state }) => state).sort().join() === "follower,follower,leader" && nodes;
  });
}

beforeAll(async () => {
  mkdirSync(files);
  mkdirSync(ensembleDir);
  writeFileSync(join(ensembleDir, ".DS_Store"), "");
  launcher = startZoon([
    "ensemble",
    "--base-port",
    "0",
    "--data-dir",
    ensembleDir,
    "--json",
    ...patientFlags,
  ]);
  env.ZOON_SERVER = JSON.parse((await launcher.line(/.*"event":"ready".*/))[0]).connectionString;
});

afterAll(() => launcher.stop("SIGKILL"));

test("a script with CRLF line ends runs", async () => {
  const script = writeFile(
    "script.zk",
    'create /app\r\ncreate /app/greeting "hello there"\r\nget /app/greeting\r\n',
  );
  expect(await succeed("shell", "-f", script)).toEndWith("hello there\n");
});

test("import reads what export wrote", async () => {
  const file = join(files, "app.json");
  await succeed("shell", "export", "/app", file);
  await succeed("shell", "import", "/copy", file);
  expect(await succeed("shell", "get", "/copy/greeting")).toBe("hello there\n");
});

test.each(["import", "import --dry-run --exit-code"])("a missing file is a failure: %s", async (command) => {
  const { code, out, err } = await zoon("shell", ...command.split(" "), "/copy", join(files, "nowhere.json"));
  expect(out + err).toMatch(/Cannot read .*nowhere\.json/);
  expect(code).toBeGreaterThan(1);
});

test("edit runs an editor that has arguments", async () => {
  const editor = writeFile("my editor.js", 'require("fs").writeFileSync(process.argv[2], "edited");');
  env.VISUAL = [bun, editor].map(quoteForShell).join(" ");
  await succeed("shell", "edit", "/copy/greeting");
  expect(await succeed("shell", "get", "/copy/greeting")).toBe("edited\n");
});

test("the processes of a command end when zoon lock is killed", async () => {
  // The worker's connection closes when the worker ends.
  const connections: Socket[] = [];
  const listener = createServer((socket) => connections.push(socket.on("error", () => {}).resume()));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  const { port } = listener.address() as AddressInfo;
  const worker = `process.on("SIGUSR2", () => {}); require("net").connect(${port}, "127.0.0.1")`;
  // On Windows, Bun itself would end a child that is not detached. A wrapper such as npm.cmd does not.
  const detached = process.platform === "win32";
  const wrapper = writeFile(
    "wrapper.js",
    `process.on("SIGUSR2", () => console.log("signal"));
    await Bun.spawn(${JSON.stringify([bun, "-e", worker])}, { detached: ${detached} }).exited;`,
  );
  const lock = startZoon(["lock", "/lock", "--", bun, wrapper], { env });
  const connection = await lock.until("the worker to connect", () => connections[0]);
  if (process.platform !== "win32") {
    // A signal that zoon passes on shows that it has finished starting the command.
    lock.signal("SIGUSR2");
    await lock.printed("signal");
  }
  expect(connection.destroyed).toBe(false);
  lock.signal("SIGKILL");
  await until("the worker to end", () => connection.destroyed);
  listener.close();
});

test("the ensemble serves through each fault", async () => {
  const faults = { kill: "start", stop: "start", pause: "resume", cut: "heal", slow: "fast" };
  for (const [fault, undo] of pickCases(Object.entries(faults))) {
    const nodes = await listServingNodes();
    const { id } = nodes.find(({ state }) => state === (fault === "kill" ? "leader" : "follower"))!;
    await succeed("ensemble", fault, String(id));
    const others = nodes.filter((node) => node.id !== id).map(({ client }) => client);
    await using zk = await connect(others.join(","));
    await zk.create(`/after-${fault}`);
    await succeed("ensemble", undo, String(id));
    // A stop is no kill.
    if (fault === "stop") expect(readFileSync(nodes[id - 1].log, "utf8")).toMatch(/ Stopped\b/);
  }
});

test("the table shows the memory of each server", async () => {
  for (const { rssBytes } of await listServingNodes()) expect(rssBytes).toBeGreaterThan(2 ** 20);
});

test("a short bench runs a fault's command with its quotes", async () => {
  const marker = join(files, "the fault ran");
  const command = [
    bun,
    writeFile("fault.js", 'require("fs").writeFileSync(process.argv[2], "yes");'),
    marker,
  ];
  const load = "bench --duration 1s --warmup 100ms --connections 3 --keys 10 --rate 100 --json".split(" ");
  const fault = `run:${command.map(quoteForShell).join(" ")}@200ms`;
  const report: JsonReport = JSON.parse(await succeed(...load, "--fault", fault));
  expect(report.results[0].all.count).toBeGreaterThan(0);
  expect(readFileSync(marker, "utf8")).toBe("yes");
});

test("no server outlives a killed launcher, not even a paused one", async () => {
  const ports = (await listServingNodes()).map(({ electionPort }) => electionPort);
  const countBusy = async () => (await Promise.all(ports.map(isPortFree))).filter((isFree) => !isFree).length;
  await succeed("ensemble", "pause", "1");
  expect(await countBusy()).toBe(3);
  await launcher.stop("SIGKILL");
  await until("the ports to be free", async () => await countBusy() === 0);
});

test("a temporary ensemble runs zoon by its name, and passes on the output and the exit code", async () => {
  const run = startZoon("ensemble 1 -- zoon shell ls /");
  expect([(await run.ended).code, run.out, run.err]).toEqual([0, "[zookeeper]\n", ""]);
  expect((await runZoon(["ensemble", "1", "--", bun, "-e", "process.exit(7)"])).code).toBe(7);
});

test("zoon/testing starts servers, pauses one and kills one", async () => {
  await using ensemble = await startEnsemble({ servers: 3 });
  const leader = await ensemble.leader();
  await leader.pause();
  await leader.resume();
  await leader.kill();
  expect((await ensemble.leader()).id).not.toBe(leader.id);
  await using zk = await connect(ensemble.connectionString);
  await zk.create("/a", "written");
  expect((await zk.getData("/a")).text).toBe("written");
});
