/**
 * Shows that each command finds the facts for its target: `target_rule_test.ts` tries all combinations of
 * them. Ensemble A runs on the default ports, and B elsewhere. Both are in a network of the test's own, where
 * those ports are free.
 */
import { beforeAll, describe, expect, test } from "bun:test";
import { cpSync, globSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  type Finished,
  type RunningProcess,
  runProcessSync,
  startProcess,
} from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { zoonBinary } from "../../kit/processes/zoon.ts";
import { enterNamespace, unshare } from "../../kit/processes/namespaces.ts";

const ownNetwork = [...unshare("--net"), "sh", "-ec"];
const hasOwnNetwork = runProcessSync([...ownNetwork, "ip link set lo up"]).code === 0;

const home = makeTempDir();
const [third, besideA, besideB, besideStopped, besideSingle] = ["third", "a", "b", "stopped", "single"]
  .map((name) => join(home, name));
const [dirA, dirB, dirStopped] = [besideA, besideB, besideStopped].map((it) => join(it, "zoon-ensemble"));
const addresses = { A: "127.0.0.1:2181", B: "127.0.0.1:3181", single: "127.0.0.1:4181" };

let launcherA: RunningProcess;

interface Way {
  readonly cwd?: string;
  readonly env?: Record<string, string>;
  readonly server?: string;
  readonly dataDir?: string;
}

function start(command: string[], { cwd = third, env }: Way = {}): RunningProcess {
  return startProcess([...enterNamespace(launcherA.pid, "--net"), ...command], { cwd, env });
}

/** @param line Its word `FLAGS` becomes the flags of the way. */
function startZoon(line: string, way: Way = {}): RunningProcess {
  const flags = [...way.server ? ["-s", way.server] : [], ...way.dataDir ? ["--data-dir", way.dataDir] : []];
  return start([zoonBinary, ...line.split(" ").flatMap((word) => word === "FLAGS" ? flags : word)], way);
}

const zoon = (line: string, way?: Way) => startZoon(line, way).ended;

beforeAll(async () => {
  if (!hasOwnNetwork) return;
  for (const directory of [third, besideA, besideB, besideStopped, besideSingle]) mkdirSync(directory);
  launcherA = startProcess([...ownNetwork, 'ip link set lo up; exec "$0" ensemble 1', zoonBinary], {
    cwd: besideA,
  });
  await launcherA.line(/^ready/);
  await startZoon("ensemble 1 --base-port 3181", { cwd: besideB }).line(/^ready/);
  await startZoon("server --client-port 4181", { cwd: besideSingle }).line(/^ready/);
  for (const [name, server] of Object.entries(addresses)) {
    const script = join(home, `${name}.zk`);
    const lines = [`create /name of-${name}`, `create -p /tab/of-${name}`, `create -p /gone/of-${name}`];
    writeFileSync(script, [...lines, "deleteall /gone"].join("\n"));
    expect((await zoon(`shell FLAGS -f ${script}`, { server })).code).toBe(0);
  }
  await startZoon("lock /held-in-A").line(/^\/held/);
  expect((await zoon(`backup save ${dirA}/1 ${home}/backup.gz`)).code).toBe(0);
  // A stopped ensemble that has B's data, and was on A's ports.
  cpSync(join(dirB, "1", "data", "version-2"), join(dirStopped, "1", "data", "version-2"), {
    recursive: true,
  });
  cpSync(join(dirA, "ensemble.json"), join(dirStopped, "ensemble.json"));
});

/** @returns The server whose data or address is in the output; "refused" if the command asks for a flag. */
function readOutcome({ code, out, err }: Finished): string {
  const names = Object.entries(addresses)
    .filter(([name, address]) => out.includes(`of-${name}`) || out.includes(`:${address.split(":")[1]}"`));
  if (names.length === 1) return names[0][0];
  return code !== 0 && /--data-dir|with -s|is not running/.test(err) ? "refused" : `${code} ${out}${err}`;
}

const run = (line: string) => async (way: Way) => readOutcome(await zoon(line, way));

let paths = 0;

/** Runs a command that creates the znode `PATH`. @returns The server that has it, and whose data it got. */
const runWrite = (line: string) => async (way: Way) => {
  const path = `/new-${++paths}`;
  const result = await zoon(line.replace("PATH", path), way);
  for (const [name, server] of Object.entries(addresses)) {
    const { code, out } = await zoon(`shell FLAGS ls ${path}`, { server });
    const [, source = name] = /of-(\w+)/.exec(out) ?? [];
    if (code === 0) return source === name ? name : `${name} with the data of ${source}`;
  }
  return readOutcome({ ...result, out: "" });
};

/** Runs a command that slows server 1 down. @returns The ensemble that it hit. */
const runFault = (line: string) => async (way: Way) => {
  const result = await zoon(line, way);
  if (result.code !== 0) return readOutcome(result);
  return (await zoon("ensemble fast FLAGS", { dataDir: dirA })).code === 0
    ? "A"
    : (await zoon("ensemble fast FLAGS", { dataDir: dirB })).code === 0 && "B";
};

/** Both ensembles are slow before the run. The end of the bench's fault then shows which one it hit. */
async function runBenchFault(way: Way): Promise<string> {
  for (const dataDir of [dirA, dirB]) await zoon("ensemble slow 1 --delay 1ms FLAGS", { dataDir });
  const result = await zoon(
    "bench FLAGS --duration 200ms --warmup 0 --rate 50 --fault slow=1ms:1@0s --json",
    way,
  );
  const hasEnded = async (dataDir: string) => (await zoon("ensemble fast FLAGS", { dataDir })).code !== 0;
  const hit = [...await hasEnded(dirA) ? ["A"] : [], ...await hasEnded(dirB) ? ["B"] : []].join();
  const loaded = readOutcome(result);
  return hit === "" || hit === loaded ? loaded : `${loaded} with a fault in ${hit}`;
}

/** @returns The ensemble whose logs the console reads; "refused" if it has none. */
async function askConsole(way: Way): Promise<string> {
  await using console = startZoon("console FLAGS --write", way);
  const found = await console.line(/^http:\S+/).catch(() => null);
  if (found === null) return readOutcome(await console.ended);
  const script = `
    const { origin } = new URL("${found[0]}");
    const [, token] = /"zoon-token" content="([^"]+)"/.exec(await (await fetch(origin)).text());
    const [headers, body] = [{ origin, "x-zoon-token": token }, '{"op":"undelete","path":"/gone"}'];
    console.log(await (await fetch(origin + "/api/preview", { method: "POST", headers, body })).text());`;
  const answer = await start([process.execPath, "-e", script]).ended;
  return answer.out.includes("problem") ? "refused" : readOutcome(answer);
}

/**
 * The commands by what they need. A command with a session takes `-s`, and one that needs files or faults
 * takes `--data-dir`.
 */
const commands = {
  session: {
    shell: run("shell FLAGS get /name"),
    status: run("status FLAGS --json"),
    top: run("top FLAGS --json -n 1 -i 100ms"),
    Tab: runTab,
    lock: async (way: Way) => (await zoon("lock /held-in-A FLAGS --try -- true", way)).code === 0 ? "B" : "A",
    barrier: runWrite("barrier PATH FLAGS --set"),
    restore: runWrite(`restore ${home}/backup.gz FLAGS --path /name --to PATH`),
  },
  directory: {
    history: run("history /gone --below FLAGS"),
    at: run("at now get /name FLAGS"),
    ensemble: runFault("ensemble slow 1 --delay 1ms FLAGS"),
  },
  both: {
    undelete: runWrite("undelete /gone --to PATH FLAGS"),
    "bench --fault": runBenchFault,
    "ensemble in the shell": (way: Way) =>
      runFault(`shell ${way.server ? `-s ${way.server} ` : ""}ensemble slow 1 --delay 1ms FLAGS`)(
        { ...way, server: undefined },
      ),
    console: askConsole,
  },
};

/** Tab does not wait for a slow machine, so it may have to be pressed again. */
function runTab(way: Way): Promise<string> {
  return until("Tab to offer a path", async () => {
    const result = await zoon("complete -- shell FLAGS get /tab/of", way);
    return result.out.includes("/tab") && readOutcome(result);
  });
}

const { A, B } = addresses;

/** What a command uses if it needs a session, a directory, or both; "" if it cannot be named in that way. */
const ways: [title: string, way: Way, session: string, directory: string, both: string][] = [
  ["nothing", {}, "A", "A", "A"],
  ["nothing, beside B", { cwd: besideB }, "B", "B", "B"],
  ["-s B", { server: B }, "B", "", "refused"],
  ["ZOON_SERVER=B", { env: { ZOON_SERVER: B } }, "B", "refused", "refused"],
  ["--data-dir B", { dataDir: dirB }, "", "B", "B"],
  ["ZOON_ENSEMBLE_DIR=B", { env: { ZOON_ENSEMBLE_DIR: dirB } }, "B", "B", "B"],
];

describe.if(hasOwnNetwork)("with two ensembles", () => {
  test.each(ways)("commands that are given %s use one target", async (_, way, session, directory, both) => {
    const [found, expected]: Record<string, unknown>[] = [{}, {}];
    for (const [need, outcome] of Object.entries({ session, directory, both })) {
      if (outcome === "") continue;
      for (const [name, command] of Object.entries(commands[need as keyof typeof commands])) {
        [found[name], expected[name]] = [await command(way), outcome];
      }
    }
    expect(found).toEqual(expected);
  });

  test("beside a stopped ensemble, a script is told where its session goes", async () => {
    const way = { cwd: besideStopped };
    expect((await zoon("shell get /name", way)).err).toBe(
      `zoon: the ensemble in ./zoon-ensemble is not running; using the ensemble in ${dirA}\n`,
    );
    expect(await run("at now get /name")(way)).toBe("B");
    expect(await commands.both.undelete(way)).toBe("A");
    expect(await commands.both["ensemble in the shell"](way)).toBe("A");
    expect((await zoon("ensemble kill 1", way)).err).toMatch(
      /^zoon: the ensemble in .\/zoon-ensemble is not running: ".+ ensemble" starts it\n$/,
    );
  });

  test("a fault goes to the ensemble of ZOON_SERVER, and not to that in the current directory", async () => {
    expect(await commands.directory.ensemble({ cwd: besideB, env: { ZOON_SERVER: A } })).toBe("A");
    expect(await commands.directory.ensemble({ cwd: besideA, env: { ZOON_SERVER: B } })).toBe("refused");
  });

  test("the variable for a stopped ensemble does not lead to another one on its ports", async () => {
    const { code, err } = await zoon("shell get /name", { env: { ZOON_ENSEMBLE_DIR: dirStopped } });
    expect([code, err]).toEqual([1, expect.stringContaining("another server has the address")]);
  });

  test("servers and a directory that do not belong together are used with a warning", async () => {
    const { code, err } = await zoon("undelete /gone --dry-run FLAGS", { server: A, dataDir: `${dirB}/1` });
    expect([code, err]).toEqual([
      0,
      expect.stringContaining(`${A} is not served by the ensemble in ${dirB}`),
    ]);
  });

  test("a mistyped directory is named as missing", async () => {
    expect((await zoon("undelete /gone FLAGS", { dataDir: "typo" })).err).toContain("typo does not exist");
  });

  test("undelete refuses if the directory and ZOON_SERVER name different servers", async () => {
    expect(await zoon("undelete /gone FLAGS", { dataDir: dirB, env: { ZOON_SERVER: A } })).toEqual({
      code: 2,
      out: "",
      err: `zoon: ZOON_SERVER is ${A}, but ${dirB} belongs to ${B}: name the servers to write to with -s\n`,
    });
  });

  test("the data of a single server goes only to that server, and a copy also to ZOON_SERVER", async () => {
    const [data, copy] = [join(besideSingle, "zoon-data"), makeTempDir()];
    // The copy has the lock file, too, and a process that only reads it is not its server.
    cpSync(data, copy, { recursive: true });
    await using _reader = startProcess(["tail", "-f", ...globSync("version-2/log.*", { cwd: copy })], {
      cwd: copy,
    });
    const expected: [Way, string][] = [
      [{ cwd: besideSingle, server: "localhost:4181" }, "single"],
      [{ cwd: besideSingle, server: B }, "refused"],
      [{ dataDir: data }, "refused"],
      [{ dataDir: data, env: { ZOON_SERVER: B } }, "refused"],
      [{ dataDir: copy }, "refused"],
      [{ dataDir: copy, env: { ZOON_SERVER: B, ZOON_ENSEMBLE_DIR: dirB } }, "B with the data of single"],
    ];
    for (const [way, outcome] of expected) {
      expect([way, await commands.both.undelete(way)]).toEqual([way, outcome]);
    }
  });

  test("a server with the same port on another address is another server", async () => {
    const [server, dataDir] = ["127.0.0.2:3181", makeTempDir()];
    const zooCfg = join(dataDir, "zoo.cfg");
    const lines = [
      `dataDir=${dataDir}/data`,
      "clientPort=3181",
      "clientPortAddress=127.0.0.2",
      "admin.enableServer=false",
    ];
    writeFileSync(zooCfg, lines.join("\n"));
    await using second = startZoon(`server ${zooCfg}`);
    await second.line(/^ready/);
    for (const line of ["create /gone", "delete /gone"]) await zoon(`shell FLAGS ${line}`, { server });
    const plan = async (way: Way) => (await zoon("undelete /gone --dry-run FLAGS", way)).err;
    expect(await plan({ cwd: besideB, server })).toStartWith(`zoon: cannot find the data of ${server} here`);
    for (const path of [zooCfg, join(dataDir, "data")]) {
      expect(await plan({ dataDir: path, env: { ZOON_SERVER: server } })).toStartWith(`Dry run on ${server}`);
      expect(await plan({ dataDir: path, env: { ZOON_SERVER: B } })).toEndWith("to write to with -s\n");
    }
  });

  test("a server that this user cannot see is refused, or named if the data has no server", async () => {
    // A process cannot see the sockets of one with more capabilities, just as those of another user. And
    // without its launcher's directory, A looks like any other server on port 2181.
    const hideA = 'mount -t tmpfs none "$0" && exec setpriv --bounding-set=-sys_ptrace,-chown "$@"';
    const cwd = makeTempDir();
    const startApart = (line: string) =>
      start(["unshare", "--mount", "sh", "-c", hideA, besideA, zoonBinary, ...line.split(" ")], { cwd });
    await using mine = startApart("server --client-port 5181");
    await mine.line(/^ready/);
    for (const line of ["create /mine", "delete /mine"]) {
      await zoon(`shell FLAGS ${line}`, { server: "localhost:5181" });
    }
    cpSync(join(cwd, "zoon-data", "version-2"), join(cwd, "copy", "version-2"), { recursive: true });
    const plan = async (data: string) =>
      (await startApart(`undelete /mine --dry-run --data-dir ${data}`).ended).err;
    expect(await plan("zoon-data")).toBe(
      `zoon: ${A} is not the server of zoon-data: name the servers to write to with -s\n`,
    );
    expect(await plan("copy")).toStartWith(
      `zoon: using ${A} for the data in copy. Use -s to choose other servers\nDry run on ${A}`,
    );
  });

  test("diff compares servers only with their own past", async () => {
    expect((await zoon(`diff now ${B} /name`, { cwd: besideB })).code).toBe(0);
    expect((await zoon(`diff now ${A} /name`, { cwd: besideB })).code).toBe(0);
    expect(readOutcome(await zoon(`diff now ${B} /name`))).toBe("refused");
  });

  test("a suspended launcher stops no session, and gets no command for later", async () => {
    launcherA.signal("SIGSTOP");
    const [here, elsewhere, down, downElsewhere] = await Promise.all([
      zoon("shell get /name", { cwd: besideA }),
      zoon("shell get /name"),
      zoon("ensemble down", { cwd: besideA }),
      zoon("ensemble down"),
    ]);
    launcherA.signal("SIGCONT");
    const advice = expect.stringContaining("If Ctrl-Z has suspended it, type fg");
    expect(here).toEqual({ code: 0, out: "of-A\n", err: "" });
    expect(elsewhere).toEqual({ code: 0, out: "of-A\n", err: advice });
    expect([down, downElsewhere]).toMatchObject([{ code: 1, err: advice }, { code: 1, err: advice }]);
    expect((await zoon("ensemble status")).code).toBe(0);
  });
});
