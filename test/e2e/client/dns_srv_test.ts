/** `dns-srv://NAME` in the client on each runtime, and in the commands, with a name server of this test. */
import { afterAll, expect, test } from "bun:test";
import dns from "node:dns";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "../../../mod.ts";
import { root } from "../../../packaging/repository.ts";
import { alike, createEnsemble, type Member } from "../../kit/processes/ensemble.ts";
import { startNameServer } from "../../kit/network/name_server.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { startZoon } from "../../kit/processes/zoon.ts";

const nameServer = await startNameServer();
const ensemble = await createEnsemble(alike("zoon"));
await ensemble.start();
const systemServers = dns.getServers();
dns.setServers([nameServer.address]);
afterAll(async () => {
  dns.setServers(systemServers);
  nameServer[Symbol.dispose]();
  await ensemble.destroy();
});

const publish = (name: string, members: readonly Member[]) =>
  nameServer.records.set(name, members.map(({ port }) => ({ host: "localhost", port })));
publish("_zk._tcp.zoon.test", ensemble.members);
publish("_one._tcp.zoon.test", [ensemble.member(1)]);
const all = "dns-srv://_zk._tcp.zoon.test";

const directory = makeTempDir();
const setup = join(directory, "setup.mjs");
writeFileSync(setup, `import dns from "node:dns"; dns.setServers(["${nameServer.address}"]);`);
await Bun.build({
  entrypoints: [join(root, "mod.ts")],
  target: "node",
  outdir: directory,
  naming: "zoon.mjs",
});

test.each(["node", "bun", "deno run -A"])("the client finds the servers on %s", async (line) => {
  writeFileSync(
    join(directory, "program.mjs"),
    `import "./setup.mjs";
import { connect } from "./zoon.mjs";
const zk = await connect("dns-srv://_zk._tcp/zookeeper");
console.log((await zk.getChildren("/")).children.includes("quota"));
await zk.close();
await connect("dns-srv://_none._tcp", { connectTimeoutMs: 30000, onAttemptFailed({ reason }) {
  console.log(reason);
  process.exit();
} });`,
  );
  const env = { LOCALDOMAIN: "other.test zoon.test" };
  const { out } = await runProcess([...line.split(" "), "program.mjs"], {
    cwd: directory,
    env,
    mustSucceed: true,
  });
  expect(out).toStartWith("true\ndns-srv://_none._tcp: DNS has no SRV record with this name");
});

async function zoon(...words: string[]) {
  const run = startZoon(words, { env: { BUN_OPTIONS: `--preload ${setup}` } });
  return { code: (await run.ended).code, text: run.out + run.err };
}

test("commands that open a session, or ask each server, take the name", async () => {
  expect(await zoon("shell", "-s", `${all}/zookeeper`, "ls", "/")).toMatchObject({
    code: 0,
    text: expect.stringContaining("quota"),
  });
  const status = await zoon("status", "-s", all);
  for (const { port } of ensemble.members) expect(status.text).toContain(`localhost:${port}`);
  expect((await zoon("upgrade-check", all)).code).toBe(0);
  expect((await zoon("health", "-s", "dns-srv://_one._tcp.zoon.test")).code).toBe(0);
});

test.each(["shell ls /", "status"])("%s says that a name has no records", async (line) => {
  const [command, ...rest] = line.split(" ");
  expect(await zoon(command, "-s", "dns-srv://zoon.test", ...rest)).toEqual({
    code: 1,
    text: expect.stringContaining("dns-srv://zoon.test: DNS has no SRV record with this name"),
  });
});

test("a session follows changed records, and keeps the last ones while the name has none", async () => {
  const name = "_moving._tcp.zoon.test";
  const [first, second, third] = ensemble.members;
  publish(name, [first]);
  await using zk = await connect(`dns-srv://${name}`);
  await zk.create("/ephemeral", "", { mode: "ephemeral" });
  const movedFrom = async (left: Member) => {
    await left.kill();
    await until("another server", () => ![null, `localhost:${left.port}`].includes(zk.server) || undefined);
    expect(await zk.exists("/ephemeral")).toMatchObject({ ephemeralOwner: zk.sessionId });
    await ensemble.start(left.id);
    return zk.server;
  };
  publish(name, [second, third]);
  const [now, other] = await movedFrom(first) === `localhost:${second.port}`
    ? [second, third]
    : [third, second];
  nameServer.records.delete(name);
  expect(await movedFrom(now)).toBe(`localhost:${other.port}`);
});
