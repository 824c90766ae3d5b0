/** Looking back at data that a server has left behind, or that lacks a log. */
import { expect, test } from "bun:test";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";

const shell = (address: string, script: string) =>
  runZoon(["shell", "-k", "-s", address], { input: script.replaceAll("; ", "\n") });
const list = (dataDir: string, kind: string) =>
  readdirSync(join(dataDir, "version-2")).filter((name) => name.startsWith(`${kind}.`))
    .sort((one, other) => parseInt(one.split(".")[1], 16) - parseInt(other.split(".")[1], 16));

test("a time after the end of the logs is refused only if the newest log is missing", async () => {
  const dataDir = makeTempDir();
  for (const script of ["create /db 1", "set /db 2"]) {
    await using server = await startServer({ dataDir });
    await shell(server.address, script);
    await server.stop();
  }
  const time = new Date().toISOString();
  const at = (moment: string, directory = dataDir) =>
    runZoon(["at", moment, "get", "/db", "--data-dir", directory]);
  expect((await at(time)).out).toBe("2\n");

  const [backup, restored] = [join(makeTempDir(), "backup"), makeTempDir()];
  await runZoon(["backup", "save", dataDir, backup], { mustSucceed: true });
  await runZoon(["backup", "restore", backup, restored], { mustSucceed: true });
  expect((await at("now", restored)).out).toBe("2\n");
  await using server = await startServer({ dataDir: restored });
  await shell(server.address, "set /db 3");
  expect((await at(new Date().toISOString(), restored)).out).toBe("3\n");

  rmSync(join(dataDir, "version-2", list(dataDir, "log").at(-1)!));
  const refusal = { code: 1, out: "", err: expect.stringContaining("lack the txns after 0x3") };
  expect([await at(time), await at("now")]).toEqual([refusal, refusal]);
  expect(await runZoon(["backup", "save", "--at", time, dataDir, "other"])).toMatchObject({ code: 1 });
  expect((await at("0x3")).out).toBe("1\n");
});

test("undelete refuses if the newest log is missing, since that may have a later deletion", async () => {
  const dataDir = makeTempDir();
  for (const value of ["old", "new"]) {
    await using server = await startServer({ dataDir });
    await shell(server.address, `create /app ${value}; delete /app`);
    await server.stop();
  }
  rmSync(join(dataDir, "version-2", list(dataDir, "log").at(-1)!));
  await using other = await startServer();
  expect(await runZoon(["undelete", "/app", "-s", other.address, "--data-dir", dataDir]))
    .toMatchObject({ code: 1, err: expect.stringContaining("lack the txns after") });
});
