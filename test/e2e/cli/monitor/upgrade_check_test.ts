/** `zoon upgrade-check` on servers and on files. */
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import type { ServerEvidence } from "../../../../cli/lib/status/server_evidence.ts";
import { changesFromApache } from "../../../../cli/monitor/upgrade_check/apache_releases.ts";
import { planUpgrade } from "../../../../cli/monitor/upgrade_check/plan.ts";
import {
  configureStores,
  makeAuthority,
  makeServerCertificate,
} from "../../../kit/tls/certificate_chains.ts";
import { runProcessSync } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir, makeTempPath } from "../../../kit/processes/temporary.ts";
import { locateStore } from "../../../kit/tls/tls_stores.ts";
import { startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";
import { WireSession } from "../../../wire/session.ts";
import { reserve } from "../../../kit/runner/reserve.ts";

reserve("port 2181");

async function check(target: string) {
  const run = startZoon(["upgrade-check", "--json", target]);
  const { code } = await run.ended;
  return { code, plan: JSON.parse(run.out) };
}

test("a server of this version needs nothing, and its files load while it runs", async () => {
  const dataDir = makeTempPath();
  const server = await startServer({ cfg: null, dataDir, flags: ["--four-letter-words", "*"] });
  const session = await WireSession.open(server);
  await session.create("/a", { data: "x".repeat(1000) });
  await session.close();
  const running = await check(`127.0.0.1:${server.port}`);
  expect(running).toMatchObject({ code: 0, plan: { mayUpgrade: true, order: [] } });

  const conf = makeTempDir();
  writeFileSync(join(conf, "zoo.cfg"), `dataDir=${dataDir}\nclientPort=2181\n`);
  const files = await check(conf);
  expect(files.code).toBe(0);
  expect(files.plan.data).toMatch(/^5 znodes loaded, up to zxid 0x3$/);
  expect((await check(dataDir)).plan.data).toBe(files.plan.data);
  await server.stop();

  const place = join(dataDir, "version-2");
  for (const name of readdirSync(place)) {
    if (name.startsWith("snapshot.")) truncateSync(join(place, name), 20);
    else if (name.startsWith("log.")) truncateSync(join(place, name), 0);
  }
  const damaged = await check(conf);
  expect(damaged).toMatchObject({ code: 1, plan: { mayUpgrade: false } });
});

test("data that cannot be read is neither missing nor damaged", async () => {
  const dataDir = makeTempDir();
  writeFileSync(join(dataDir, "zoo.cfg"), `dataDir=${dataDir}\nclientPort=2181\n`);
  mkdirSync(join(dataDir, "version-2"));
  symlinkSync("currentEpoch", join(dataDir, "version-2", "currentEpoch"));
  expect((await check(dataDir)).plan.obstacles).toMatchObject([
    { seen: expect.stringContaining("ELOOP"), advice: expect.stringContaining("run this command again") },
  ]);
});

function apache(server: string, mode: "leader" | "follower", synced?: string): ServerEvidence {
  return {
    server,
    isServing: true,
    refused: [],
    report: {
      mode,
      version: "3.8.4",
      zxid: "0x1",
      latencyMs: { min: 0, avg: 0, max: 0 },
      received: 0,
      sent: 0,
      connections: 0,
      outstanding: 0,
      znodes: 5,
    },
    members: [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`),
    figures: new Map(synced === undefined ? [] : [["synced_followers", synced]]),
  };
}

test("Apache's leader comes last, and only while all followers are in step", () => {
  const followers = [apache("zk2", "follower"), apache("zk3", "follower")];
  const plan = planUpgrade([apache("zk1", "leader", "2"), ...followers]);
  expect(plan.obstacles).toEqual([]);
  expect(plan.order.map(({ server }) => server)).toEqual(["zk2", "zk3", "zk1"]);
  expect(plan.changes).toEqual([...changesFromApache, expect.stringContaining("HTTP port 8080")]);
  expect(planUpgrade([apache("zk1", "leader", "1"), ...followers]).obstacles[0].seen)
    .toBe("1 of 2 followers are in step");
});

test("a voter with observerMasterPort is not replaced before its observers", async () => {
  const conf = makeTempDir();
  writeFileSync(join(conf, "myid"), "1");
  const members = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888;2181\n`).join("");
  writeFileSync(
    join(conf, "zoo.cfg"),
    `dataDir=${conf}\ninitLimit=5\nsyncLimit=2\nobserverMasterPort=2191\n${members}`,
  );
  const { code, plan } = await check(conf);
  expect([code, plan.obstacles[0].advice]).toEqual([1, expect.stringContaining("never joins Zoon's voters")]);
});

test("an unknown key that guards access is an obstacle, and doctor warns of it", async () => {
  const conf = makeTempDir();
  const zooCfg = join(conf, "zoo.cfg");
  writeFileSync(zooCfg, `dataDir=${conf}\nclientPort=0\nkerberos.allowedRealms=EXAMPLE.ORG\n`);
  const told = /Security may differ from Apache's.*kerberos.allowedRealms/;
  const { code, plan } = await check(conf);
  expect([code, plan.obstacles[0].seen]).toEqual([1, expect.stringMatching(told)]);
  const doctor = startZoon(["doctor", "--json", zooCfg]);
  await doctor.ended;
  expect(doctor.out).toMatch(told);
});

test("the files of a member do not show that its ensemble has Apache servers", async () => {
  const conf = makeTempDir();
  writeFileSync(join(conf, "myid"), "1");
  const members = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888;2181\n`).join("");
  writeFileSync(join(conf, "zoo.cfg"), `dataDir=${conf}\ninitLimit=5\nsyncLimit=2\n${members}`);
  const { out } = await startZoon(["upgrade-check", conf]).ended;
  expect(out).toMatch(/^If the ensemble still has Apache servers, first restart each /m);
});

/** @param name A file in test/unit/tls/stores. */
function configureKeyStore(name: string) {
  const conf = makeTempDir();
  const store = join(makeTempDir(), name);
  copyFileSync(locateStore(name), store);
  writeFileSync(
    join(conf, "zoo.cfg"),
    `dataDir=${conf}\nsecureClientPort=2281\nssl.clientAuth=none\n` +
      `ssl.keyStore.location=${store}\nssl.keyStore.password=changeit\n`,
  );
  return { conf, store };
}

test("a key store with which the server would not start is an obstacle", async () => {
  expect(await check(configureKeyStore("plain.pem").conf)).toMatchObject({ code: 0 });
  const { conf, store } = configureKeyStore("md5_des.pem");
  expect(await check(conf)).toMatchObject({
    code: 1,
    plan: { obstacles: [{ where: store, seen: expect.stringContaining("unsupported cipher") }] },
  });
});

test("a certificate that fails in a handshake is an obstacle between servers, and is printed for clients", async () => {
  const authority = makeAuthority("zk");
  const stores = { keyStore: [makeServerCertificate(authority)], trustStore: [authority] };
  const { directory } = configureStores(["ssl.quorum."], stores);
  const { code, plan } = await check(directory);
  expect([code, plan.obstacles]).toEqual([1, [{
    severity: "error",
    where: join(directory, "keyStore"),
    seen: expect.stringContaining("Zoon servers refuse this certificate"),
    advice: expect.stringContaining("same name as its authority"),
  }]]);
  expect(await check(configureStores(["ssl."], stores).directory)).toMatchObject({
    code: 0,
    plan: { changes: expect.arrayContaining([expect.stringContaining("commands refuse this certificate")]) },
  });
});

test("a missing key store with a relative path gets advice on the working directory", async () => {
  const conf = makeTempDir();
  writeFileSync(
    join(conf, "zoo.cfg"),
    `dataDir=${conf}\nsecureClientPort=2281\nssl.clientAuth=none\nssl.keyStore.location=plain.pem\n`,
  );
  expect((await check(conf)).plan.obstacles[0].advice).toContain("in the server's working directory");
  expect((await startZoon(["upgrade-check", conf], { cwd: locateStore(".") }).ended).code).toBe(0);
});

const isRoot = process.getuid?.() === 0;

test.skipIf(isRoot && Bun.which("setpriv") === null)(
  "a key store that this user may not read is unchecked",
  () => {
    const { conf, store } = configureKeyStore("plain.pem");
    const unprivileged = isRoot ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];
    for (const denied of [store, dirname(store)]) {
      chmodSync(denied, 0);
      const result = runProcessSync([...unprivileged, zoonBinary, "upgrade-check", conf]);
      chmodSync(denied, 0o700);
      expect(result).toMatchObject({ code: 0, out: expect.stringContaining(`Not checked:\n  ${store}: `) });
    }
  },
);

test("a flag in Apache's zkServer.sh is an obstacle, and a server does not read it", async () => {
  const home = makeTempDir();
  const [bin, conf] = ["bin", "conf"].map((name) => join(home, name));
  for (const directory of [bin, conf]) mkdirSync(directory);
  writeFileSync(join(conf, "zoo.cfg"), `dataDir=${home}/data\nclientPort=0\n`);
  expect(await startZoon(["upgrade-check", conf]).ended).toMatchObject({
    code: 0,
    out: expect.stringMatching(/^Not checked:\n.*zkServer.sh was not found$/m),
  });
  writeFileSync(join(bin, "zkServer.sh"), "#!/bin/sh\njava -Djute.maxbuffer=invalid\n");
  expect(await check(conf)).toMatchObject({
    code: 1,
    plan: { obstacles: [{ where: expect.stringMatching(/bin.zkServer\.sh:2$/) }] },
  });
  const server = startZoon(["server", join(conf, "zoo.cfg")]);
  await server.line(/:\d+/);
  await server.stop();
  expect(server.err).not.toContain("jute.maxbuffer");
});
