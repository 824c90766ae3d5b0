/** By default, the tools for data give no old state as the newest, and delete no more than they should. */
import { describe, expect, test } from "bun:test";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { alike, createEnsemble } from "../../../kit/processes/ensemble.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";

const shell = (address: string, script: string) =>
  runZoon(["shell", "-k", "-s", address], { input: script.replaceAll("; ", "\n") });
const list = (dataDir: string, kind: string) =>
  readdirSync(join(dataDir, "version-2")).filter((name) => name.startsWith(`${kind}.`))
    .sort((one, other) => parseInt(one.split(".")[1], 16) - parseInt(other.split(".")[1], 16));

test("undelete refuses if a later deletion stopped halfway, and its advice restores each state", async () => {
  await using server = await startServer();
  const undelete = (...words: string[]) =>
    runZoon(["undelete", "/app", "-s", server.address, "--data-dir", server.dataDir, ...words]);
  const fill = (value: string) => `create /app; create /app/a ${value}; create /app/b ${value}`;
  await shell(server.address, `${fill("old")}; deleteall /app`);
  // A client that comes back takes a lock and releases it.
  await shell(server.address, "create /app; create -e /app/a; delete /app/a; create -e /app/b");
  expect((await undelete("--dry-run")).out).toContain("/app/a  old");

  await shell(server.address, `${fill("new")}; delete /app/a`);
  const { code, err } = await undelete();
  expect([code, err]).toEqual([1, expect.stringContaining("/app/a was created and deleted again")]);
  const [newer, older] = Array.from(err.matchAll(/--at (\w+)/g), ([, zxid]) => zxid);
  expect((await undelete("--at", older, "--to", "/older")).code).toBe(0);
  expect((await undelete("--at", newer)).code).toBe(0);
  expect((await shell(server.address, "get /app/a; get /older/a")).out).toBe("new\nold\n");
});

test("at and history read the data of ZOON_SERVER, and not a forgotten ./zoon-data", async () => {
  const cwd = makeTempDir();
  {
    await using forgotten = await startServer({ cfg: null, dataDir: join(cwd, "zoon-data") });
    await shell(forgotten.address, "create /db forgotten");
  }
  await using server = await startServer();
  await shell(server.address, "create /db current");
  const env = { ZOON_SERVER: server.address, ZOOCFG: join(server.dataDir, "zoo.cfg") };
  const read = async (words: string, more = {}) =>
    (await runZoon(words, { cwd, env: { ...env, ...more } })).out;
  expect(await read("at now get /db")).toBe("current\n");
  expect(await read("history /db")).toContain("current");
  expect(await read("at now get /db --data-dir zoon-data")).toBe("forgotten\n");
  expect(await read("at now get /db", { ZOON_SERVER: undefined })).toBe("forgotten\n");
  await server.stop();
  expect(await read("at now get /db")).toBe("forgotten\n");
});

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

test.if(process.platform === "linux")(
  "backup save asks a member by its name in server.N, if nobody answers on loopback",
  async () => {
    const otherLoopback = "127.0.0.2";
    await using server = await startServer({ cfg: { clientPortAddress: otherLoopback } });
    const zooCfg = join(makeTempDir(), "zoo.cfg");
    writeFileSync(join(server.dataDir, "myid"), "1");
    writeFileSync(
      zooCfg,
      `dataDir=${server.dataDir}\ninitLimit=5\nsyncLimit=5\nclientPort=${server.port}\n` +
        `server.1=${otherLoopback}:1888:1999\nserver.2=127.0.0.1:2888:2999\n`,
    );
    expect(await runZoon(["backup", "save", "--require-serving", zooCfg, "by-name"])).toMatchObject({
      code: 0,
      err: "",
    });
  },
);

test("backup save and a look back refuse a member that does not serve, as long as another member does", async () => {
  await using ensemble = await createEnsemble(alike("zoon"));
  for (const member of ensemble.members) member.start();
  await ensemble.settled();
  const [stopped, ...others] = ensemble.members;
  const save = (...words: string[]) => runZoon(["backup", "save", ...words, join(makeTempDir(), "backup")]);
  await shell(stopped.address, "create /a");
  // The members share a machine, so each line must name its own client port.
  const zooCfg = join(makeTempDir(), "zoo.cfg");
  const lines = ensemble.members.map(({ id, address }) =>
    `server.${id}=127.0.0.1:${id}888:${id}999;${address}`
  );
  writeFileSync(zooCfg, [`dataDir=${stopped.dataDir}`, "initLimit=5", "syncLimit=5", ...lines].join("\n"));
  expect(await save(zooCfg)).toMatchObject({ code: 0, err: "" });

  // A job in another container finds nobody at this port on loopback.
  const withoutName = join(makeTempDir(), "zoo.cfg");
  writeFileSync(
    withoutName,
    readFileSync(zooCfg, "utf8").replace(lines[0], `server.1=0.0.0.0:1888:1999;${await freePort()}`),
  );
  expect(await save(withoutName)).toMatchObject({ code: 0 });

  await stopped.stop();
  await until("another member serves", async () => (await shell(others[0].address, "set /a 1")).code === 0);
  const refusal = { code: 1, err: expect.stringMatching(/is not running.*Nothing was saved.*add --at now/) };
  expect(await save(zooCfg)).toMatchObject(refusal);
  expect(await save(withoutName)).toMatchObject(refusal);
  expect(await runZoon(["backup", "save", stopped.dataDir, "backup"], { env: { ZOOCFG: zooCfg } }))
    .toMatchObject(refusal);
  const warning = { code: 0, err: expect.stringContaining("may be out of date") };
  expect(await save("--at", "now", zooCfg)).toMatchObject(warning);
  const lookBack = (...words: string[]) => runZoon([...words, "--data-dir", zooCfg]);
  const outOfDate = { code: 1, err: expect.stringMatching(/out of date.*Use the data of 127.0.0.1:\d+/) };
  const refused = await lookBack("at", new Date().toISOString(), "exists", "/a");
  expect(await lookBack("at", /write (0x\w+)/.exec(refused.err)![1], "exists", "/a")).toMatchObject(warning);
  expect(refused).toMatchObject({ ...outOfDate, out: "" });
  expect(await lookBack("at", "now", "exists", "/a")).toMatchObject(outOfDate);
  expect(await lookBack("undelete", "/a", "-s", others[0].address)).toMatchObject(outOfDate);
  expect(await lookBack("history", "/a")).toMatchObject({
    ...outOfDate,
    out: expect.stringContaining("create"),
  });
  expect(await runZoon(["diff", stopped.dataDir, stopped.dataDir], { env: { ZOOCFG: zooCfg } }))
    .toMatchObject(warning);

  await others[0].stop();
  await until("no quorum", async () => (await others[1].word("srvr")).includes("not currently serving"));
  expect(await save(zooCfg)).toMatchObject(warning);
  await others[1].stop();
  expect(await save(zooCfg)).toMatchObject(warning);
});

describe("purge", () => {
  async function makeData() {
    const dataDir = makeTempDir();
    await using server = await startServer({
      dataDir,
      cfg: { snapCount: "2", "autopurge.purgeInterval": "0" },
    });
    const zk = await connect(server.address);
    await until(
      "six snapshots",
      async () => (await zk.setData("/", "x"), list(dataDir, "snapshot").length >= 6),
    );
    await zk.close();
    await server.stop();
    return dataDir;
  }

  test("without a flag obeys the installed zoo.cfg if that names the directory, and each flag decides alone", async () => {
    const original = await makeData();
    const all = list(original, "snapshot").length;
    const countKept = async (setting: string, flags: string[] = [], isNamed = true) => {
      const [dataDir, zooCfg] = [makeTempDir(), join(makeTempDir(), "zoo.cfg")];
      cpSync(join(original, "version-2"), join(dataDir, "version-2"), { recursive: true });
      writeFileSync(zooCfg, `dataDir=${isNamed ? dataDir : original}\nclientPort=1\n${setting}\n`);
      await runZoon(["purge", ...isNamed && flags.length === 0 ? [] : [dataDir], ...flags], {
        env: { ZOOCFG: zooCfg },
        mustSucceed: true,
      });
      return list(dataDir, "snapshot").length;
    };
    const days = "autopurge.snapRetainDays=7";
    expect(await countKept(days)).toBe(all);
    expect(await countKept(days, ["--"])).toBe(all);
    expect(await countKept("autopurge.snapRetainCount=5\nautopurge.purgeInterval=0")).toBe(5);
    expect(await countKept(days, [], false)).toBe(3);
    expect(await countKept(days, ["-n", "4"])).toBe(4);
    expect(await countKept("autopurge.snapRetainCount=5", ["--older-than", "now"])).toBe(3);
  });

  test("off a terminal takes the meaning of a date that deletes least", async () => {
    const dataDir = await makeData();
    for (const date of ["03/02/2026", "02/03/2026"]) {
      const { code, err } = await runZoon(["purge", dataDir, "--older-than", date]);
      expect([code, err]).toEqual([0, expect.stringContaining("is read as 2026-02-03")]);
    }
  });
});
