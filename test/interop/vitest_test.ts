/**
 * `zoon/testing` under vitest, which is fetched from its registry: the packed package in a project of its
 * own.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "bun:test";
import { root } from "../../packaging/repository.ts";
import { runProcessSync } from "../kit/process.ts";
import { reserve } from "../kit/reserve.ts";
import { makeTempDir } from "../kit/temporary.ts";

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
  run(project, "npm", "install", "--no-audit", "--no-fund", `./${tarball}`, "vitest@4.1.12");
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

test("recipes work in a sandbox, which has no Symbol.dispose on Node 20", () => {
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
