/** The data of a member that does not serve is not taken for the ensemble's newest. */
import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { alike, createEnsemble } from "../../../kit/processes/ensemble.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon } from "../../../kit/processes/zoon.ts";

const shell = (address: string, script: string) =>
  runZoon(["shell", "-k", "-s", address], { input: script.replaceAll("; ", "\n") });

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
