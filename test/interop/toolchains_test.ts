/**
 * The packed package in a project of its own, under tools from the registry: vitest, TypeScript 5 and, in the
 * long form, ts-jest.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "bun:test";
import { root } from "../../packaging/repository.ts";
import { runProcessSync } from "../kit/processes/process.ts";
import { reserve } from "../kit/runner/reserve.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { isLong } from "./long.ts";

reserve("lib/");

const project = makeTempDir();

/** Runs a program. @returns What it printed. */
function run(cwd: string, ...command: string[]): string {
  const path = `${join(root, "node_modules", ".bin")}:${process.env.PATH}`;
  const env = { PATH: path, NO_COLOR: "1", NODE_ENV: "", XDG_CACHE_HOME: join(project, "cache") };
  return runProcessSync(command, { cwd, env, mustSucceed: true }).out;
}

beforeAll(() => {
  const tarball = run(root, "npm", "pack", "--pack-destination", project).trim().split("\n").at(-1);
  writeFileSync(join(project, "package.json"), JSON.stringify({ name: "user", type: "module" }));
  const jest = isLong ? ["jest@30.5.2", "ts-jest@29.4.16", "@types/jest@30.0.1"] : [];
  const tools = ["vitest@5.1.2", "typescript@5.9.3", ...jest];
  run(project, "npm", "install", "--no-audit", "--no-fund", `./${tarball}`, ...tools);
});

test("a test of vitest kills the leader and expires a session", () => {
  writeFileSync(
    join(project, "servers.test.ts"),
    `import { expect, test } from "vitest";
import { connect } from "zoon";
import { startEnsemble } from "zoon/testing";
test("a znode outlives its server", { timeout: 300_000 }, async () => {
  await using ensemble = await startEnsemble({ servers: 3 });
  const zk = await connect(ensemble.connectionString);
  await zk.create("/a", "x");
  await (await ensemble.leader()).kill();
  await ensemble.leader();
  await zk.connected();
  expect((await zk.getData("/a")).text).toBe("x");
  await ensemble.expire(zk);
  expect(zk.state).toBe("expired");
});
`,
  );
  expect(run(project, "npx", "vitest", "run", "servers")).toMatch(/Tests +1 passed/);
});

test("recipes work in vitest's sandbox", () => {
  writeFileSync(
    join(project, "lock.test.js"),
    `import { expect, test } from "vitest";
import { connect } from "zoon";
import { Mutex } from "zoon/recipes";
import { startEnsemble } from "zoon/testing";
test("a lock is taken and released", { timeout: 300_000 }, async () => {
  const ensemble = await startEnsemble({ servers: 1 });
  try {
    const zk = await connect(ensemble.connectionString);
    for (const turn of [1, 2]) expect(await new Mutex(zk, "/lock").run(() => turn)).toBe(turn);
    await zk.close();
  } finally {
    await ensemble.stop();
  }
});
`,
  );
  expect(run(project, "npx", "vitest", "run", "--pool=vmForks", "lock")).toMatch(/Tests +1 passed/);
});

/** @returns The directory of a project that compiles to CommonJS, and has the packages of `project`. */
function makeCommonJsProject(name: string): string {
  const directory = join(project, name);
  const compilerOptions = { module: "commonjs", target: "es2022", strict: true, esModuleInterop: true };
  mkdirSync(directory);
  writeFileSync(join(directory, "package.json"), "{}");
  writeFileSync(join(directory, "tsconfig.json"), JSON.stringify({ compilerOptions }));
  return directory;
}

const takeLock = `import { connect } from "zoon";
import { Mutex } from "zoon/recipes";
import { startEnsemble } from "zoon/testing";
async function takeLock(): Promise<boolean> {
  const ensemble = await startEnsemble({ servers: 1 });
  const zk = await connect(ensemble.connectionString);
  const held = await new Mutex(zk, "/lock").run((lock) => lock.held);
  await zk.close();
  await ensemble.stop();
  return held;
}
`;

test('TypeScript 5 with "module": "commonjs" finds each entry point, and its output runs', () => {
  const directory = makeCommonJsProject("commonjs");
  writeFileSync(join(directory, "main.ts"), `${takeLock}takeLock().then(console.log);`);
  run(directory, "node", join(project, "node_modules/typescript/bin/tsc"));
  expect(run(directory, "node", "main.js")).toBe("true\n");
});

test.each(isLong ? ["ts-jest"] : [])("%s works with the configuration of the guide", (name) => {
  const directory = makeCommonJsProject(name);
  const guide = readFileSync(join(root, "docs/guide/client.md"), "utf8");
  writeFileSync(join(directory, "jest.config.mjs"), /```js\n(export default .*?)```/s.exec(guide)![1]);
  writeFileSync(
    join(directory, "lock.test.ts"),
    `${takeLock}test("lock", async () => expect(await takeLock()).toBe(true), 300_000);`,
  );
  const jest = join(project, "node_modules/jest/bin/jest.js");
  const report = run(directory, "node", "--experimental-vm-modules", jest, "--json");
  expect(JSON.parse(report)).toMatchObject({ success: true, numPassedTests: 1 });
});
