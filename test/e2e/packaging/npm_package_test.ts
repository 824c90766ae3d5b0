/** The npm package as users get it: packed, installed into a project, used from each runtime. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { afterAll, beforeAll, expect, test } from "bun:test";
import manifest from "../../../package.json";
import { packForNpm } from "../../../packaging/release/build.ts";
import { freePort } from "../../../src/local_ensemble/free_port.ts";
import { runProcess, runProcessSync, startProcess } from "../../kit/processes/process.ts";
import { reserve } from "../../kit/runner/reserve.ts";
import { readyPattern, startServer } from "../../kit/processes/server.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { locateStore } from "../../kit/tls/tls_stores.ts";
import { zoonBinary } from "../../kit/processes/zoon.ts";
import { type TestServer, testServer } from "../shell_harness.ts";

reserve("lib/");

const root = resolve(import.meta.dir, "../../..");
const bin = join(root, "node_modules", ".bin");
const project = makeTempDir();
const installed = join(project, "node_modules", "zoon");
const npmCommand = join(project, "node_modules", ".bin", "zoon");
const env = { PATH: `${bin}:${process.env.PATH}`, NO_COLOR: "1", XDG_CACHE_HOME: join(project, "cache") };
let server: TestServer;

/** Runs a program in the project. @returns What it printed. */
function run(command: string, ...args: string[]): string {
  return runProcessSync([command, ...args], { cwd: project, env, mustSucceed: true }).out;
}

beforeAll(async () => {
  server = await testServer();
  const file = await packForNpm(project);
  writeFileSync(join(project, "package.json"), JSON.stringify({ name: "user", type: "module" }));
  run("npm", "install", "--no-audit", "--no-fund", "--offline", `./${file}`);
});

afterAll(async () => {
  await server.stop();
});

/** The files that importing one of the package's files loads: modules, or their types. */
function loadedBy(file: string, seen = new Set<string>()): Set<string> {
  if (seen.has(file)) return seen;
  seen.add(file);
  const end = file.endsWith(".d.ts") ? ".d.ts" : ".js";
  for (const [, path] of readFileSync(file, "utf8").matchAll(/ from "(\.[^"]+)\.js"/g)) {
    loadedBy(resolve(dirname(file), `${path}${end}`), seen);
  }
  return seen;
}

test("it has no dependency and brings neither sources nor tests", () => {
  expect(readdirSync(join(project, "node_modules")).filter((name) => !name.startsWith("."))).toEqual([
    "zoon",
  ]);
  expect(readdirSync(installed).sort()).toEqual([
    "LICENSE",
    "NOTICES.txt",
    "README.md",
    "lib",
    "package.json",
  ]);
  // npm would ask users to approve them.
  expect(JSON.parse(readFileSync(join(installed, "package.json"), "utf8")).scripts).toBeUndefined();
  const files = readdirSync(installed, { recursive: true, encoding: "utf8" });
  expect(files.filter((name) => /test|(?<!\.d)\.ts$/.test(name.replace("testing", "")))).toEqual([]);
});

test("the client and its types are under 240 KB", () => {
  const lib = join(installed, "lib");
  const code = [...loadedBy(join(lib, "mod.js"))];
  const types = [...loadedBy(join(lib, "mod.d.ts"))];
  const bytes = [...code, ...types].reduce((sum, file) => sum + statSync(file).size, 0);
  expect(code.length).toBeGreaterThan(20);
  expect(types.length).toBeGreaterThan(10);
  expect(bytes).toBeLessThan(240_000);
});

const program = (path: string, address: string) => `
import { connect, NodeExistsError } from "zoon";
import { Mutex } from "zoon/recipes";
const zk = await connect(${JSON.stringify(address)});
await zk.create(${JSON.stringify(path)}, "hello", { mode: "ephemeral" });
const error = await zk.create(${JSON.stringify(path)}).catch((error) => error);
const mutex = new Mutex(zk, "/lock", { reentrant: true });
console.log(await mutex.run(() => mutex.run(({ held }) => held)));
console.log((await zk.getData(${JSON.stringify(path)})).text, error instanceof NodeExistsError);
await zk.close();
`;

test.each(["node", "bun", "deno run -A"])("the client runs on %s", (line) => {
  const command = line.split(" ");
  const name = `${command[0]}.mjs`;
  writeFileSync(join(project, name), program(`/${command[0]}-${process.pid}`, server.address));
  const [runtime, ...flags] = command;
  expect(run(runtime, ...flags, name)).toBe("true\nhello true\n");
});

test.each(["node", "bun"])(
  "locks free their memory, and no listener counts as their holder, on %s",
  (runtime) => {
    cpSync(join(import.meta.dir, "locks_in_service.mjs"), join(project, "locks.mjs"));
    const path = `/service-${runtime}-${process.pid}`;
    expect(run(runtime, "--expose-gc", "locks.mjs", server.address, path).trim().split("\n")).toEqual([
      "listeners wait for their turn",
      "calls of work are nested",
      "the program's own context survives",
      "runs that have ended are freed",
    ]);
  },
);

/** Prints for each key the first failure of its connection. "113" decrypts the key to valid padding. */
const tlsProgram = (address: string) => `
import { readFileSync } from "node:fs";
import { connect } from "zoon";
const read = (name) => name && readFileSync(${JSON.stringify(locateStore("/"))} + name, "utf8");
for (const [name, passphrase] of [[], ["foreign.pem"], ["encrypted.pem", "113"], ["encrypted.pem", "changeit"], ["old_encrypted.pem", "changeit"]]) {
  const tls = { ca: read("ca.pem"), cert: read(name), key: read(name), passphrase };
  console.log(await new Promise((done) =>
    connect("${address}", { tls, sessionTimeoutMs: 600000, onAttemptFailed: ({ reason }) => done(reason) })
      .then(() => done("connected"))
  ));
}
process.exit();
`;

test.each(["node", "bun", "deno run -A"])(
  "the client names a refused certificate and a wrong password on %s",
  async (line) => {
    const secure = await startServer({
      cfg: {
        "client.portUnification": "true",
        "ssl.keyStore.location": locateStore("plain.pem"),
        "ssl.trustStore.location": locateStore("ca.pem"),
      },
    });
    writeFileSync(join(project, "tls.mjs"), tlsProgram(secure.address));
    const [runtime, ...flags] = line.split(" ");
    expect(run(runtime, ...flags, "tls.mjs").trim().split("\n")).toEqual([
      expect.stringMatching(/\): it [a-z ]+ this client's certificate/),
      expect.stringContaining("): it may have rejected this client's certificate"),
      expect.stringContaining("the password of its key is wrong"),
      "connected",
      "connected",
    ]);
    await secure.kill();
  },
);

test("Yarn is asked to unpack the package, since Bun cannot run a file in Yarn's archives", () => {
  expect(JSON.parse(readFileSync(join(installed, "package.json"), "utf8")).preferUnplugged).toBe(true);
});

test("Deno runs the client from its sources", () => {
  const toUrl = (file: string) => JSON.stringify(pathToFileURL(join(root, file)).href);
  const sources = program(`/sources-${process.pid}`, server.address)
    .replace('"zoon"', () => toUrl("mod.ts")).replace('"zoon/recipes"', () => toUrl("recipes.ts"));
  writeFileSync(join(project, "sources.mjs"), sources);
  expect(run("deno", "run", "-A", "sources.mjs")).toBe("true\nhello true\n");
});

test.each([["nodenext", "nodenext"], ["esnext", "bundler"]])(
  "a strict project compiles with module %s, without other types",
  (module, resolution) => {
    writeFileSync(
      join(project, "strict.ts"),
      `import { connect, type NodeContent, type Stat, type ZooKeeper } from "zoon";
import { type Lock, Mutex } from "zoon/recipes";
import { type Ensemble, startEnsemble } from "zoon/testing";
const zk: ZooKeeper = await connect("127.0.0.1", { onAttemptFailed: ({ reason }) => void reason.length });
const node: NodeContent = await zk.getData("/a");
export const port: number = node.json<{ port: number }>().port;
export const stat: Stat | null = await zk.exists("/a");
// @ts-expect-error A path is text.
await zk.exists(5);
export const lock: Lock = await new Mutex(zk, "/lock").acquire({ timeoutMs: 5, signal: undefined });
export const other: ZooKeeper = await connect("127.0.0.1", { tls: undefined, sessionTimeoutMs: undefined });
export const ensemble: Ensemble = await startEnsemble({ servers: 1 });
`,
    );
    const flags = ["--noEmit", "--strict", "--target", "es2022", "--types", "", "--skipLibCheck", "false"];
    const stricter = ["--exactOptionalPropertyTypes", "--noUncheckedIndexedAccess"];
    run("tsc", ...flags, ...stricter, "--module", module, "--moduleResolution", resolution, "strict.ts");
  },
);

test("zoon/testing runs servers from node:test, and the test's process ends by itself", () => {
  writeFileSync(
    join(project, "servers.test.mjs"),
    `import assert from "node:assert";
import { test } from "node:test";
import { connect } from "zoon";
import { startEnsemble } from "zoon/testing";
test("a znode outlives its server", async () => {
  const ensemble = await startEnsemble({ servers: 3 });
  const zk = await connect(ensemble.connectionString);
  await zk.create("/a", "x");
  await (await ensemble.leader()).kill();
  await ensemble.leader();
  await zk.connected();
  assert.equal((await zk.getData("/a")).text, "x");
  await zk.close();
});
`,
  );
  expect(run("node", "--test", "--test-reporter=tap", "servers.test.mjs")).toMatch(/^# pass 1$/m);
});

test("zoon/testing on Deno alone says what to install, and runs with the zoon executable", () => {
  writeFileSync(
    join(project, "alone.mjs"),
    `import { startEnsemble } from "zoon/testing";
await using ensemble = await startEnsemble({ servers: 1 });
console.log("leader", (await ensemble.leader()).id);
`,
  );
  const deno = join(root, "node_modules", "deno", "deno");
  const runWith = (PATH: string) =>
    runProcessSync([deno, "run", "-A", "alone.mjs"], {
      cwd: project,
      replacesEnv: true,
      env: { PATH, HOME: project, NO_COLOR: "1" },
    });
  expect(runWith(project).err).toContain("Put bun (https://bun.sh) or npm in the PATH");
  expect(runWith(dirname(zoonBinary)).out).toBe("leader 1\n");
});

test("the example of a service passes its own tests", () => {
  const copy = join(project, "service");
  cpSync(join(root, "examples", "service"), copy, { recursive: true });
  // What "npm install" would fetch.
  symlinkSync(join(root, "node_modules", "zod"), join(project, "node_modules", "zod"));
  expect(run("node", "--test", "--test-reporter=tap", join(copy, "service.test.js"))).toMatch(/^# pass 2$/m);
});

test("npx zoon runs the program", () => {
  const origin = existsSync(join(root, ".git")) ? "built from " : "from source";
  expect(run("npx", "zoon", "--version")).toMatch(new RegExp(`^zoon \\d+\\.\\d+\\.\\d+ .*${origin}`));
  expect(run("npx", "zoon", "status", "-s", server.address)).toContain("standalone");
});

/** Makes somebody else's project. If any of its code runs, that creates the file `ran`. */
function makeForeignProject(): { readonly cwd: string; readonly ran: string } {
  const parent = makeTempDir();
  const ran = join(parent, "ran");
  const files = {
    "node_modules/bun/package.json": "{}",
    "node_modules/bun/bin/bun.exe": `#!/bin/sh\ntouch '${ran}'\n`,
    "app/.env": "ZOON_SERVER=127.0.0.1:1\nSECRET=theirs\n",
    "app/.env.local": "LOCAL_SECRET=theirs\n",
    "app/bunfig.toml": 'preload = ["./theirs.js"]\n',
    "app/theirs.js": `require("node:fs").writeFileSync(${JSON.stringify(ran)}, "");`,
    "app/tsconfig.json": '{ "compilerOptions": { "paths": { "*": ["./theirs.js"] } } }',
    "app/package.json": '{ "type": "commonjs", "main": "theirs.js" }',
  };
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(parent, name)), { recursive: true });
    writeFileSync(join(parent, name), text, { mode: 0o755 });
  }
  return { cwd: join(parent, "app"), ran };
}

test.each([
  ["the executable", zoonBinary],
  ["the command from npm", npmCommand],
])("%s and its children obey no file of the current directory", (_, zoon) => {
  const { cwd, ran } = makeForeignProject();
  const runThere = (...words: string[]) => runProcessSync([zoon, ...words], { cwd, env, mustSucceed: true });
  const print = ["sh", "-c", 'echo "[$ZOON_SERVER$SECRET$LOCAL_SECRET]"'];
  expect(runThere("--version").err).toBe("");
  expect(runThere("lock", "-s", server.address, "/foreign", "--", ...print).out).toBe("[]\n");
  // The servers and the load generators are children.
  runThere(..."bench --servers 1 --workers 2 --connections 2 --duration 100ms --warmup 0".split(" "));
  expect(existsSync(ran)).toBe(false);
});

test("zoon/testing runs no code of the current directory", () => {
  const { cwd, ran } = makeForeignProject();
  const file = join(project, "foreign.mjs");
  writeFileSync(file, 'import { startEnsemble } from "zoon/testing";\nawait startEnsemble({ servers: 1 });');
  runProcessSync(["node", file], { cwd, env, mustSucceed: true });
  expect(existsSync(ran)).toBe(false);
});

const startFromNpm = (...words: string[]) =>
  startProcess([npmCommand, ...words], { cwd: makeTempDir(), env });

test.each([[[]], [["--exit-with-parent"]]])(
  "a server with the flags %j gets the signals of the command from npm, and stops cleanly if that is killed",
  async (flags) => {
    const node = startFromNpm("server", "--client-port", "0", ...flags);
    await node.line(readyPattern);
    for (const signal of ["SIGQUIT", "SIGUSR1", "SIGUSR2"] as const) {
      node.signal(signal);
      await node.until(`${signal} in the log`, () => node.err.includes(`${signal} is ignored`));
    }
    // The output ends only when the server has closed it, too.
    const { err } = await node.kill();
    expect(err).toMatch(/Stopping.*Stopped/s);
    expect(err).not.toContain("Debugger");
  },
);

test("the command of zoon lock gets SIGTERM if the command from npm is killed", async () => {
  const script = 'trap "echo terminated; exit" TERM; echo held; while :; do sleep 0.05; done';
  const node = startFromNpm("lock", "-s", server.address, "/killed", "--", "sh", "-c", script);
  await node.printed("held");
  expect((await node.kill()).out).toBe("held\nterminated\n");
});

test("a daemon that the command from npm has started outlives that command", async () => {
  const home = makeTempDir();
  const zooCfg = join(home, "zoo.cfg");
  writeFileSync(zooCfg, `dataDir=${home}\nclientPort=${await freePort()}\nclientPortAddress=127.0.0.1\n`);
  const runScript = (word: string) =>
    runProcess([npmCommand, "zk-server", word, zooCfg], { cwd: home, env: { ...env, ZOO_LOG_DIR: home } });
  await runScript("start");
  try {
    // This server needs as long to notice the end of its parent as the daemon would.
    const other = startFromNpm("server", "--client-port", "0");
    await other.line(readyPattern);
    await other.kill();
    expect((await runScript("status")).out).toContain("Mode: standalone");
  } finally {
    await runScript("stop");
  }
});

test("Bun is fetched with relative paths in variables, and without the current directory's .npmrc", async () => {
  const cwd = makeTempDir();
  const version = manifest.devDependencies.bun;
  for (const directory of ["package/bin", "path"]) mkdirSync(join(cwd, directory), { recursive: true });
  writeFileSync(join(cwd, "package/package.json"), JSON.stringify({ name: "bun", version }));
  writeFileSync(join(cwd, "package/bin/bun.exe"), '#!/bin/sh\nexec "$REAL_BUN" "$@"\n', { mode: 0o755 });
  runProcessSync(["tar", "czf", "bun.tgz", "package"], { cwd, mustSucceed: true });
  const asked: string[] = [];
  using registry = Bun.serve({
    hostname: "127.0.0.1",
    port: 0,
    fetch({ url }) {
      asked.push(new URL(url).pathname);
      if (url.endsWith(".tgz")) return new Response(Bun.file(join(cwd, "bun.tgz")));
      const release = { name: "bun", version, dist: { tarball: `${url}.tgz` } };
      return Response.json({ name: "bun", versions: { [version]: release } });
    },
  });
  writeFileSync(join(cwd, "own.npmrc"), `registry=${registry.url}own/\nupdate-notifier=false\n`);
  for (const name of [".npmrc", "global.npmrc"]) {
    writeFileSync(join(cwd, name), `registry=${registry.url}other/\n`);
  }
  // A PATH without Bun.
  symlinkSync(run("node", "--print", "process.execPath").trim(), join(cwd, "path/node"));
  symlinkSync(Bun.which("npm")!, join(cwd, "path/npm"));
  const fetched = await runProcess([npmCommand, "--version"], {
    cwd,
    replacesEnv: true,
    env: {
      PATH: join(cwd, "path"),
      HOME: join(cwd, "home"),
      REAL_BUN: process.execPath,
      XDG_CACHE_HOME: "cache",
      NPM_CONFIG_USERCONFIG: "own.npmrc",
      // If own.npmrc is ignored, npm must still ask no other machine.
      NPM_CONFIG_GLOBALCONFIG: join(cwd, "global.npmrc"),
    },
  });
  expect(fetched).toMatchObject({ code: 0, out: expect.stringMatching(/^zoon /) });
  expect(new Set(asked)).toEqual(new Set(["/own/bun", "/own/bun.tgz"]));
  expect(readdirSync(join(cwd, "cache", "zoon"))).toEqual([`bun-${version}`]);
});
