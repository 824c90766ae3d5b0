/**
 * Accidents with real servers and commands: nothing committed is given up unless a person says so, and the
 * printed advice works.
 */
import { afterEach, expect, test } from "bun:test";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../../mod.ts";
import { freePort } from "../../../../src/local_ensemble/free_port.ts";
import { caughtUp } from "../../../interop/ensemble_checks.ts";
import { alike, createEnsemble, type Ensemble } from "../../../kit/processes/ensemble.ts";
import { runProcessSync } from "../../../kit/processes/process.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

let ensemble: Ensemble;
afterEach(() => ensemble.destroy());

const zooCfg = (id: number) => ensemble.member(id).zooCfg;
const fileOf = (id: number, name: string) => join(ensemble.member(id).versionDir, name);

async function zoon(...words: string[]): Promise<{ code: number; out: string }> {
  const { code, out, err } = await runZoon(words);
  return { code, out: out + err };
}

/** Starts servers that have the znode /a. The epoch is 1, because the tests name its zxids and files. */
async function begin(size = 3): Promise<void> {
  ensemble = await createEnsemble(alike("zoon", size));
  const leader = await ensemble.start();
  await create(1, "/a");
  if (/^Zxid: 0x1\w{8}$/m.test(await leader.word("srvr"))) return;
  await ensemble.destroy();
  await begin(size);
}

async function create(id: number, path: string): Promise<void> {
  const zk = await connect(ensemble.member(id).address);
  await zk.create(path);
  await zk.close();
  await caughtUp(ensemble);
}

/** Stops the leader last, because it would otherwise hand over to a server that is about to stop. */
async function down(...ids: number[]): Promise<void> {
  const leader = await ensemble.leader();
  const members = ids.map((id) => ensemble.member(id));
  await Promise.all(members.filter((member) => member !== leader).map((member) => member.stop()));
  await members.find((member) => member === leader)?.stop();
}

function start(...ids: number[]): void {
  for (const id of ids) ensemble.member(id).start();
}

async function expectZnodes(id: number, ...names: string[]): Promise<void> {
  const zk = await connect(ensemble.member(id).address);
  await zk.sync("/");
  expect((await zk.getChildren("/")).children.sort()).toEqual([...names, "zookeeper"]);
  await zk.close();
}

/** Damages the first txn of the log. */
function hurt(versionDir: string): void {
  const path = join(versionDir, "log.100000001");
  writeFileSync(path, readFileSync(path).fill("X", 60, 64));
}

/** @returns What `zoon status` says about a server, including a shared remedy, once that has this text. */
function advice(id: number, text: string): Promise<string> {
  return until(`advice with "${text}"`, async () => {
    const { out } = await zoon("status", "-s", ensemble.connectString);
    const { address } = ensemble.member(id);
    const told = out.split("\n").filter((line) =>
      line.startsWith(`${address}: `) || /^Next, for (.*?): /.exec(line)?.[1].split(", ").includes(address)
    ).join("\n");
    return told.includes(text) ? told : undefined;
  });
}

test("one backup in two epochs is one history, and a forgotten server says what it gives up", async () => {
  await begin();
  const backup = `${makeTempPath()}.gz`;
  expect((await zoon("backup", "save", zooCfg(1), backup)).code).toBe(0);
  await down(1, 2, 3);
  await ensemble.start(1, 2, 3);
  await create(1, "/later");
  await expectZnodes(1, "a", "later");
  await down(3);
  await ensemble.settled();
  await down(1, 2);
  ensemble.member(2).wipe();
  const restored = await zoon("backup", "restore", "--move-old", backup, zooCfg(1));
  expect(restored.out).toMatch(/Discarded: the old data's txns after 0x1\w{8} up to 0x\w{9}/);
  expect((await zoon("backup", "restore", backup, zooCfg(2))).out).not.toContain("Discarded");
  await ensemble.start(1, 2);
  await create(2, "/b");
  await ensemble.start(3);
  for (const id of [1, 2, 3]) await expectZnodes(id, "a", "b");
  expect(ensemble.member(3).log()).toMatch(
    /are discarded because of an operator's decision.*0x1\w{8}.*version-2\.replaced-/,
  );
});

test("the guide's commands save the old files of a member that was damaged", async () => {
  await begin();
  await expectZnodes(1, "a");
  await down(1);
  const { dataDir, versionDir } = ensemble.member(1);
  hurt(versionDir);
  await ensemble.start(1);
  await expectZnodes(1, "a");
  await down(1);
  const replaced = readdirSync(dataDir).filter((name) => name.startsWith("version-2.replaced-")).sort();
  const guide = readFileSync(new URL("../../../../docs/guide/damage.md", import.meta.url), "utf8");
  const script = /^cp -r [^`]+/m.exec(guide)![0]
    .replace(/\S+-TIME/, join(dataDir, replaced.at(-1)!))
    .replaceAll(/^zoon/gm, () => '"$0"');
  const cwd = makeTempDir();
  expect(runProcessSync(["sh", "-c", `set -e\n${script}`, zoonBinary], { mustSucceed: true, cwd }).out)
    .toMatch(
      /^Damaged: [^]*\nSaved 5 znodes/,
    );
});

test("a repair that nobody needed gives way to the whole servers", async () => {
  await begin();
  await down(1);
  hurt(ensemble.member(1).versionDir);
  const data = ensemble.member(1).dataDir;
  expect((await zoon("txn-log", "--recover", "--yes", fileOf(1, "log.100000001"))).out).not.toContain(
    "backup repair",
  );
  expect((await zoon("backup", "repair", zooCfg(1))).out).toMatch(
    /Other members of the ensemble are running.*just start this server/,
  );
  expect(await zoon("backup", "repair", data)).toMatchObject({
    code: 0,
    out: expect.stringContaining("Next: start all servers"),
  });
  await create(2, "/b");
  await ensemble.start(1);
  await (await ensemble.settled()).stop();
  await ensemble.settled();
  for (const { id } of ensemble.running) await expectZnodes(id, "a", "b");
});

test("initialize never gives up what can be read, and the advice leads to a repair", async () => {
  await begin();
  await down(1, 2, 3);
  ensemble.member(1).wipe();
  hurt(ensemble.member(2).versionDir);
  for (const id of [1, 2]) writeFileSync(join(ensemble.member(id).dataDir, "initialize"), "");
  start(1, 2);
  const told = await advice(2, "backup repair");
  expect(told).toContain("put the missing files back on server 2 and restart");
  const [, words] = /`zoon (backup repair .*)`/.exec(told)!;
  await down(1, 2);
  expect((await zoon(...words.split(" "))).code).toBe(0);
  await ensemble.start(1, 2);
  await expectZnodes(1, "a");
});

test("the advice for a lost server names the other server, whose files are missing", async () => {
  await begin();
  await down(1, 2, 3);
  ensemble.member(2).wipe();
  start(1, 2);
  const ifLost = "start server 3. If it is lost for good, and not just cut off: ";
  await advice(1, "touch DATADIR/initialize");
  for (const id of [1, 2]) {
    expect(await advice(id, ifLost)).toContain(`${ifLost}put the missing files back on server 2 and restart`);
  }
});

test("a server that had more waits for a person, and says what that gives up", async () => {
  await begin();
  await down(1);
  await create(2, "/b");
  await expectZnodes(3, "a", "b");
  await down(2, 3);
  ensemble.member(2).wipe();
  for (const name of readdirSync(ensemble.member(3).versionDir)) {
    if (name.startsWith("log.")) rmSync(fileOf(3, name));
  }
  start(1, 2, 3);
  for (const id of [2, 3]) {
    runProcessSync(["sh", "-c", /`(touch .*)`/.exec(await advice(id, "all voters are connected"))![1]], {
      mustSucceed: true,
    });
  }
  expect(await zoon("doctor", "-s", ensemble.connectString)).toMatchObject({
    code: 2,
    out: expect.stringContaining("initialize"),
  });
  await down(2, 3);
  await ensemble.start(2, 3);
  await expectZnodes(3, "a");
  expect(ensemble.member(3).log()).toContain("are discarded");
});

test("the advice to move another history away can be followed again and again", async () => {
  await begin();
  for (const name of ["b", "c"]) {
    await down(1, 2, 3);
    for (const id of [1, 2]) ensemble.member(id).wipe();
    for (const id of [1, 2]) writeFileSync(join(ensemble.member(id).dataDir, "initialize"), "");
    await ensemble.start(1, 2);
    await create(1, `/${name}`);
    start(3);
    const [, command] = /`(mv .*)`/.exec(await advice(3, "the history differs"))!;
    await down(3);
    runProcessSync(["sh", "-c", command], { mustSucceed: true });
    await ensemble.start(3);
    await expectZnodes(3, name);
  }
  expect(readdirSync(ensemble.member(3).dataDir).filter((name) => name.includes(".kept-"))).toHaveLength(2);
});

test("the advice to keep another history that is damaged begins with a repair", async () => {
  await begin();
  await down(1, 2, 3);
  hurt(ensemble.member(3).versionDir);
  for (const id of [1, 2]) {
    ensemble.member(id).wipe();
    writeFileSync(join(ensemble.member(id).dataDir, "initialize"), "");
  }
  await ensemble.start(1, 2);
  await create(1, "/b");
  start(3);
  const told = await advice(3, "the history differs");
  const [, words] = /To keep that data instead, stop all servers, .*`zoon (backup repair .*)`/.exec(told)!;
  await down(1, 2, 3);
  const backup = `${makeTempPath()}.gz`;
  expect((await zoon(...words.split(" "))).code).toBe(0);
  expect((await zoon("backup", "save", "--at", "now", zooCfg(3), backup)).code).toBe(0);
  expect((await zoon("backup", "restore", "--move-old", backup, ...[1, 2, 3].map(zooCfg))).code).toBe(0);
  await ensemble.start();
  await expectZnodes(1, "a");
});

test("status names the log and the whitelist if a server may not say why it waits", async () => {
  ensemble = await createEnsemble(alike("zoon"), { cfg: { "4lw.commands.whitelist": "srvr" } });
  start(1);
  expect(await advice(1, "serves no clients")).toMatch(
    /its log says why.*mntr is in their 4lw.commands.whitelist/,
  );
});

test("a mirror keeps its copy if the ensemble begins anew, lets it be read, and can be promoted", async () => {
  await begin();
  const copy = makeTempPath();
  const port = await freePort();
  const mirror = startZoon(["mirror", "--client-port", `${port}`, ensemble.connectString, copy]);
  await mirror.line(/^Following/);
  await down(1, 2, 3);
  for (const id of [1, 2, 3]) ensemble.member(id).wipe();
  await ensemble.start(1, 2, 3);
  await until(
    "the mirror to refuse",
    () => mirror.err.includes("the copy is left unchanged") || undefined,
  );
  const listed = await until("the copy to be readable", async () => {
    const { code, out } = await zoon("shell", "-r", "-s", `127.0.0.1:${port}`, "ls", "/");
    return code === 0 ? out : undefined;
  });
  expect(listed).toContain("[a, zookeeper]");
  expect((await mirror.stop()).code).toBe(0);
  expect(await zoon("mirror", ensemble.connectString, copy)).toMatchObject({
    code: 1,
    out: expect.stringContaining("another ensemble"),
  });
  expect(await zoon("mirror", "--promote", copy)).toMatchObject({
    code: 0,
    out: expect.stringContaining("5 znodes"),
  });
});

test("a damaged copy can be promoted after the repair that is advised", async () => {
  await begin();
  const copy = makeTempPath();
  const mirror = startZoon(["mirror", ensemble.connectString, copy]);
  await mirror.line(/^Following/);
  await mirror.stop();
  hurt(join(copy, "version-2"));
  const [, words] = /zoon (backup repair .*)/.exec((await zoon("mirror", "--promote", copy)).out)!;
  expect((await zoon(...words.split(" "))).code).toBe(0);
  expect(await zoon("mirror", "--promote", copy)).toMatchObject({
    code: 0,
    out: expect.stringContaining("5 znodes"),
  });
});

test("a read-only server says why it has no leader", async () => {
  ensemble = await createEnsemble(alike("zoon"), { cfg: { "readonlymode.enabled": "true" } });
  await ensemble.start();
  await create(1, "/a");
  await down(2, 3);
  expect(await advice(1, "serves only reads")).toContain("Next: start servers 2, 3");
});

test("the newest data counts, although an older one was repaired first", async () => {
  await begin();
  await down(1);
  await create(2, "/b");
  await expectZnodes(3, "a", "b");
  await down(2, 3);
  for (const { versionDir } of ensemble.members) hurt(versionDir);
  expect((await zoon("backup", "repair", zooCfg(1))).code).toBe(0);
  start(1, 2, 3);
  const [, id] = /on server (\d) run `zoon backup repair/.exec(await advice(1, "all voters are connected"))!;
  await down(1, 2, 3);
  expect((await zoon("backup", "repair", zooCfg(Number(id)))).code).toBe(0);
  start(1, 2, 3);
  const [, command] = /`(mv .*)`/.exec(await advice(1, "stop server 1"))!;
  await down(1, 2, 3);
  runProcessSync(["sh", "-c", command], { mustSucceed: true });
  await ensemble.start();
  for (const id of [1, 2, 3]) await expectZnodes(id, "a", "b");
});

test("a mirror says what it gives up for a restore", async () => {
  await begin();
  const backup = `${makeTempPath()}.gz`;
  expect((await zoon("backup", "save", zooCfg(1), backup)).code).toBe(0);
  await create(1, "/later");
  const mirror = startZoon(["mirror", ensemble.connectString, makeTempPath()]);
  await mirror.line(/^Following/);
  await down(1, 2, 3);
  const { out } = await zoon("backup", "restore", "--json", "--move-old", backup, ...[1, 2, 3].map(zooCfg));
  expect(JSON.parse(out).givenUp).toEqual({ after: "0x100000003", upTo: expect.stringMatching(/^0x1/) });
  await ensemble.start(1, 2, 3);
  const told = /are discarded.*upTo=0x1\w{8}.*version-2\.replaced-/;
  await until("the mirror to say so", () => told.exec(mirror.err) ?? undefined);
  expect((await mirror.stop()).code).toBe(0);
});

test("the others stop serving when they meet the server that went on alone, with the best data that was named", async () => {
  await begin();
  await down(1, 2, 3);
  ensemble.member(1).wipe();
  start(1);
  await advice(1, "an empty disk");
  await down(1);
  const { out } = await zoon("recover-quorum", "--yes", zooCfg(1), ensemble.member(2).dataDir);
  expect(out).toContain(`The best data is in ${ensemble.member(2).dataDir}`);
  await ensemble.start(2, 3);
  await create(2, "/b");
  start(1);
  await advice(2, "omits this server");
  await expectZnodes(1, "a");
  expect(await zoon("status", "-s", ensemble.connectString)).toMatchObject({
    out: expect.stringContaining(`${ensemble.member(1).address} leads`),
  });
});

test("recover-quorum says what it gives up for a backup that was restored", async () => {
  await begin(5);
  const backup = `${makeTempPath()}.gz`;
  expect((await zoon("backup", "save", zooCfg(1), backup)).code).toBe(0);
  await create(2, "/later");
  await down(1, 2, 3, 4, 5);
  expect((await zoon("backup", "restore", "--move-old", backup, zooCfg(1))).code).toBe(0);
  const { out } = await zoon("recover-quorum", "--yes", zooCfg(1), zooCfg(2));
  expect(out).toContain("Discarded: the old data's txns after 0x100000003 up to 0x100000006");
});
