import { beforeEach, describe, expect, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { serverPaths } from "../../../../cli/lib/local_ensemble/ensemble_directory.ts";
import { planLayout } from "../../../../cli/lib/local_ensemble/layout.ts";
import { stopOrphanedServers } from "../../../../cli/ensemble/leftovers.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const layout = planLayout({ voters: 1, observers: 0, basePort: 2181 });
let directory = "";
let paths = serverPaths("", 1);

beforeEach(() => {
  directory = makeTempDir();
  paths = serverPaths(directory, 1);
  mkdirSync(paths.home);
});

/** A process with the words of a server that reads a line and ends. @returns Once it runs. */
async function start(...words: string[]) {
  const child = startProcess(["/bin/sh", "-c", "echo up; read -r _", ...words], { keepsInputOpen: true });
  await child.printed("up");
  writeFileSync(paths.pidFile, `${child.pid}\n`);
  return child;
}

describe("stopOrphanedServers()", () => {
  test("does nothing where no server was left", async () => {
    expect(await stopOrphanedServers(directory, layout)).toEqual([]);
  });

  slowTest("stops a paused server whose launcher was killed", async () => {
    const child = await start("server", paths.config);
    child.signal("SIGSTOP");
    // It does not leave by itself, so that it has to be told.
    expect(await stopOrphanedServers(directory, layout)).toEqual([
      `server 1 was still running from an earlier start (process ${child.pid}) and was stopped`,
    ]);
    expect((await child.ended).code).not.toBe(0);
    expect(existsSync(paths.pidFile)).toBe(false);
  });

  test("does not touch another process that has the id of an old server", async () => {
    const child = await start("server", join(directory, "2", "zoo.cfg"));
    expect(await stopOrphanedServers(directory, layout)).toEqual([]);
    expect(child.child.exitCode).toBeNull();
    expect(existsSync(paths.pidFile)).toBe(false);
    await child.stop();
  });
});
