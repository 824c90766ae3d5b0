/**
 * Backups and Apache's servers: one starts from a restored backup, and backups are saved from it while it
 * runs.
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { connect } from "../../mod.ts";
import { startServer } from "../kit/processes/server.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { makeTempDir, makeTempPath } from "../kit/processes/temporary.ts";
import { runZoon } from "../kit/processes/zoon.ts";

const files = makeTempDir();

async function zoon(...words: string[]): Promise<Record<string, unknown>> {
  return JSON.parse((await runZoon([...words, "--json"], { mustSucceed: true })).out);
}

test("Apache starts from a restored backup, and its own data can be saved", async () => {
  const old = makeTempPath();
  const server = await startServer({ cfg: null, dataDir: old });
  const before = await connect(server.address);
  const acl = [{ scheme: "digest", id: "bob:hash", perms: 1 }, { scheme: "world", id: "anyone", perms: 31 }];
  await before.create("/app", "one", { acl });
  await before.create("/app/mine", "", { mode: "ephemeral" });
  const file = join(files, "zoon");
  await zoon("backup", "save", old, file);
  await before.close();
  await server.stop();
  const dataDir = makeTempPath();
  const restored = await zoon("backup", "restore", file, dataDir);

  const adminPort = String(await freePort());
  const cfg = {
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort,
  };
  await using apache = await startServer({ flavor: "apache-3.10", dataDir, cfg });
  const after = await connect(apache.address);
  expect((await after.getChildren("/app")).children).toEqual([]);
  expect((await after.getAcl("/app")).acl).toEqual(acl);
  const { stat } = await after.create("/app/more");
  expect(stat.czxid).toBeGreaterThan(Number(restored.zxid));
  expect(apache.log()).not.toMatch(/digest mismatch|not matching/i);

  const fromFiles = await zoon("backup", "save", dataDir, join(files, "apache"));
  const overHttp = await zoon(
    ...[
      "backup",
      "save",
      "-s",
      `127.0.0.1:${adminPort}`,
      "--auth",
      "digest:any:body",
      join(files, "apache.gz"),
    ],
  );
  await after.close();
  expect(fromFiles).toMatchObject({ zxid: `0x${stat.czxid.toString(16)}`, znodes: 6 });
  expect(overHttp).toMatchObject({ zxid: fromFiles.zxid, znodes: 6 });
  for (const name of ["apache", "apache.gz"]) {
    expect(await zoon("backup", "status", join(files, name))).toMatchObject({
      exact: true,
      digest: "matches",
    });
  }
});
