/** A new key keeps no server out, and a wrong key locks no account. */
import { copyFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "bun:test";
import { jaasVariable } from "../../cli/lib/connect/client_flags.ts";
import { beginKeyTabLogin } from "../../cli/lib/connect/keytab_login.ts";
import { createKerberosAcceptor } from "../../src/io/kerberos/gssapi.ts";
import { anyServer, getTicket } from "../../src/io/kerberos/kerberos_tickets.ts";
import { setLibcVariable } from "../../src/io/process/libc.ts";
import { alike, withEnsemble } from "../kit/processes/ensemble.ts";
import { startProxy } from "../kit/network/proxy.ts";
import { startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon, startZoon } from "../kit/processes/zoon.ts";
import { writeSome } from "./ensemble_checks.ts";
import { type Kdc, makeQuorumCfg, startKdc } from "./kerberos_kdc.ts";

const principal = "zkquorum/127.0.0.1";
const jaasKey = "java.security.auth.login.config";

function writeJaas(text: string): string {
  const path = join(makeTempDir(), "jaas.conf");
  writeFileSync(path, text);
  return path;
}

const writeQuorumJaas = (kdc: Kdc, own = principal) =>
  writeJaas(kdc.section("QuorumServer", own) + kdc.section("QuorumLearner", own));

/** Gives a principal a new key. @returns A function that makes it the only key in the KDC's keytab. */
async function changeKey(kdc: Kdc, name: string): Promise<() => void> {
  const next = `${kdc.keyTab}.next`;
  await kdc.admin(`ktadd -k ${next} ${name}`);
  return () => renameSync(next, kdc.keyTab);
}

/** Lets the KDC count the logins with a wrong key, and lock the account at the second one. */
async function addLockout(kdc: Kdc, name: string): Promise<() => Promise<number>> {
  await kdc.admin("addpol -maxfailure 2 lockout");
  await kdc.admin(`modprinc +requires_preauth -policy lockout ${name}`);
  return async () => Number(/Failed password attempts: (\d+)/.exec(await kdc.admin(`getprinc ${name}`))![1]);
}

test.each(["keytab", "kinit"])("a server with a new key joins those that use a %s", async (way) => {
  await using kdc = await startKdc(makeTempDir(), [principal, "other/127.0.0.1"]);
  // The learners keep their key.
  const learnerKeys = join(makeTempDir(), "keytab");
  copyFileSync(kdc.keyTab, learnerKeys);
  const learner = way === "kinit"
    ? "QuorumLearner { Krb5LoginModule required useTicketCache=true; };"
    : kdc.section("QuorumLearner", "other/127.0.0.1").replace(kdc.keyTab, learnerKeys);
  const env = { ...kdc.env, KRB5CCNAME: join(makeTempDir(), "cache") };
  // With a default keytab for clients, the library fills the cache as kinit does.
  const request = JSON.stringify({
    target: "other/127.0.0.1",
    principal: "other/127.0.0.1",
    cache: "unused",
  });
  await runZoon(["kerberos-ticket", request], { env: { ...env, KRB5_CLIENT_KTNAME: learnerKeys } });
  Object.assign(process.env, env);
  const cfg = makeQuorumCfg(writeJaas(kdc.section("QuorumServer", principal) + learner));
  await withEnsemble(alike("zoon"), { cfg }, async (servers) => {
    await servers.start(2, 3);
    (await changeKey(kdc, principal))();
    await servers.start(1);
  });
});

test("servers elect a leader after all keytabs were replaced", async () => {
  await using kdc = await startKdc(makeTempDir(), [principal]);
  Object.assign(process.env, kdc.env);
  await withEnsemble(alike("zoon"), { cfg: makeQuorumCfg(writeQuorumJaas(kdc)) }, async (servers) => {
    const leader = await servers.start();
    (await changeKey(kdc, principal))();
    await leader.kill();
    await writeSome(await servers.settled(), 5);
  });
});

test("a server with a former key tries it once, says so in status, and joins with the right keytab", async () => {
  const [own, third] = ["one/127.0.0.1", "zkquorum/localhost"];
  await using kdc = await startKdc(makeTempDir(), [principal, own, third]);
  Object.assign(process.env, kdc.env);
  const countFailures = await addLockout(kdc, own);
  const formerKeys = join(makeTempDir(), "keytab");
  copyFileSync(kdc.keyTab, formerKeys);
  await kdc.admin(`ktadd -k ${kdc.keyTab} ${own}`);
  const cfg = makeQuorumCfg(writeQuorumJaas(kdc));
  await withEnsemble(alike("zoon"), { cfg, flags: ["--log-level", "debug"] }, async (servers) => {
    // Server 1 needs tickets for two principals.
    const { quorum, election } = servers.member(3).ports;
    servers.configure({ "server.3": `localhost:${quorum}:${election}` });
    const learner = kdc.section("QuorumLearner", own).replace(kdc.keyTab, formerKeys);
    const one = servers.member(1);
    one.configure({ [jaasKey]: writeJaas(kdc.section("QuorumServer", principal) + learner) });
    servers.member(3).configure({ [jaasKey]: writeQuorumJaas(kdc, third) });
    await servers.start(2, 3);
    one.start();
    await one.logs(/(Cannot connect.*Preauthentication failed[^]*?){6}/);
    expect(await countFailures()).toBe(1);
    await until("a reason to wait", async () => (await one.metric("waiting_next"))?.includes("Preauth"));
    const { out } = await runZoon(["status", "-s", servers.connectString]);
    expect(out).toMatch(/Preauthentication\s+failed/);
    expect(out).not.toContain("firewall");
    copyFileSync(kdc.keyTab, formerKeys);
    await one.serves();
  });
});

test("only a refusal of the key counts as a wrong key, and a ticket ends when the KDC says", async () => {
  await using kdc = await startKdc(makeTempDir(), ["ada"]);
  setLibcVariable("KRB5_CONFIG", kdc.configFile);
  await kdc.admin("modprinc +requires_preauth -maxlife 1h ada");
  const ask = (target: string) =>
    getTicket(JSON.stringify({ target, principal: "ada", keyTab: kdc.keyTab, cache: crypto.randomUUID() }));
  const earliestMs = Date.now() + 3_590_000;
  const { expiresAtMs } = ask(anyServer) as { expiresAtMs: number };
  expect(expiresAtMs).toBeWithin(earliestMs, Date.now() + 3_600_000);
  expect(ask("zookeeper/unknown")).toMatchObject({
    problem: expect.stringContaining("not found"),
    isKeyWrong: false,
  });
  await changeKey(kdc, "ada");
  expect(ask(anyServer)).toMatchObject({ isKeyWrong: true });
  await kdc.kill();
  expect(ask(anyServer)).toMatchObject({
    problem: expect.stringContaining("Cannot contact"),
    isKeyWrong: false,
  });
});

test("a command gets a new ticket after a server with a new key has refused its login", async () => {
  const target = "zookeeper/127.0.0.1";
  await using kdc = await startKdc(makeTempDir(), [target, "ada"]);
  setLibcVariable("KRB5_CONFIG", kdc.configFile);
  const own = { principal: "ada", keyTab: join(makeTempDir(), "keytab") };
  copyFileSync(kdc.keyTab, own.keyTab);
  const accept = createKerberosAcceptor({ principal: target, keyTab: kdc.keyTab });
  async function logIn(): Promise<boolean> {
    const [client, server] = [await beginKeyTabLogin(own, target), accept()];
    try {
      await client.step(server.step(await client.step(new Uint8Array(0))));
      return client.isEstablished;
    } finally {
      client.close();
      server.close();
    }
  }
  expect(await logIn()).toBe(true);
  (await changeKey(kdc, target))();
  await until("a login with a new ticket", () => logIn().catch(() => false));
});

describe("a client with a former key", () => {
  async function startServerFor(kdc: Kdc) {
    const serverKeys = join(makeTempDir(), "keytab");
    copyFileSync(kdc.keyTab, serverKeys);
    const jaas = writeJaas(kdc.section("Server", "zookeeper/127.0.0.1").replace(kdc.keyTab, serverKeys));
    return await startServer({ cfg: { [jaasKey]: jaas, maxSessionTimeout: "3600000" }, env: kdc.env });
  }
  const makeEnv = (kdc: Kdc) => ({ ...kdc.env, [jaasVariable]: writeJaas(kdc.section("Client", "ada")) });

  test("tries it once for all sessions of a command", async () => {
    await using kdc = await startKdc(makeTempDir(), ["zookeeper/127.0.0.1", "ada"]);
    const countFailures = await addLockout(kdc, "ada");
    await using server = await startServerFor(kdc);
    await changeKey(kdc, "ada");
    const words = `bench -s ${server.address} --connections 20 --workers 2 --ops 20`;
    const { code, err } = await runZoon(words, { env: makeEnv(kdc) });
    expect({ code, err }).toEqual({ code: 1, err: expect.stringContaining("Preauthentication failed") });
    expect(await countFailures()).toBe(1);
  });

  test("tries it once while it reconnects, and goes on with the right keytab", async () => {
    await using kdc = await startKdc(makeTempDir(), ["zookeeper/127.0.0.1", "ada"]);
    const countFailures = await addLockout(kdc, "ada");
    await kdc.admin("modprinc -maxlife 4s ada");
    await using server = await startServerFor(kdc);
    const cuts: (() => void)[] = [];
    using proxy = await startProxy(server.address, (cut) => void cuts.push(cut));
    const words = `shell -s ${proxy.address} --timeout 10m`;
    await using shell = startZoon(words, { env: makeEnv(kdc), input: "whoami\n", keepsInputOpen: true });
    await shell.line(/sasl: ada/);
    const expiredAtMs = Date.now() + 5000;
    const installKey = await changeKey(kdc, "ada");
    await until("the ticket to expire", () => Date.now() > expiredAtMs);
    cuts.splice(0).forEach((cut) => cut());
    await until("more connections", () => cuts.length > 3);
    expect(await countFailures()).toBe(1);
    installKey();
    await until("a login with the right key", async () => await countFailures() === 0);
    shell.child.stdin!.end("create /back\n");
    expect(await shell.ended).toMatchObject({ code: 0 });
  });
});
