/** Servers that log in to each other by Kerberos outlast a KDC that is down or silent. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { alike, type Ensemble, withEnsemble } from "../kit/processes/ensemble.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon } from "../kit/processes/zoon.ts";
import { writeSome } from "./ensemble_checks.ts";
import { type Kdc, makeQuorumCfg, startKdc } from "./kerberos_kdc.ts";

const principal = "zkquorum/127.0.0.1";

/** Runs three servers. @param prepare Gets the KDC, and returns the section `QuorumLearner`. */
async function withKerberosEnsemble(
  { ticketSeconds, silentLeaderMs }: { ticketSeconds: number; silentLeaderMs: number },
  use: (servers: Ensemble, kdc: Kdc) => Promise<void>,
  prepare: (kdc: Kdc) => Promise<string> | string = (kdc) => kdc.section("QuorumLearner", principal),
): Promise<void> {
  const directory = makeTempDir();
  await using kdc = await startKdc(directory, [principal]);
  await kdc.admin(`modprinc -maxlife ${ticketSeconds}s ${principal}`);
  const jaas = join(directory, "jaas.conf");
  writeFileSync(jaas, kdc.section("QuorumServer", principal) + await prepare(kdc));
  Object.assign(process.env, kdc.env);
  const cfg = { ...makeQuorumCfg(jaas), silentLeaderMs: String(silentLeaderMs) };
  await withEnsemble(alike("zoon"), { cfg, flags: ["--log-level", "debug"] }, async (servers) => {
    await servers.start();
    await use(servers, kdc);
  });
}

/** Waits until each server has a ticket for 1,000 s or more. */
const waitForLongTickets = (servers: Ensemble) =>
  Promise.all(servers.members.map((member) => member.logs(/Got a Kerberos ticket.* seconds=\d{4}/)));

async function expectFailoverWithoutKdc(servers: Ensemble, kdc: Kdc): Promise<void> {
  await kdc.kill();
  const leader = await servers.settled();
  leader.pause();
  await writeSome(await servers.settled(undefined, servers.members.filter((each) => each !== leader)), 5);
  leader.resume();
  await until("the old leader to follow", async () => await leader.mode() === "follower");
}

test("servers elect a leader while the KDC is down, after their first tickets have expired", () =>
  withKerberosEnsemble({ ticketSeconds: 4, silentLeaderMs: 1000 }, async (servers, kdc) => {
    await kdc.admin(`modprinc -maxlife 1h ${principal}`);
    const expiredAtMs = Date.now() + 5000;
    await until("the first tickets to expire", () => Date.now() > expiredAtMs);
    await waitForLongTickets(servers);
    await expectFailoverWithoutKdc(servers, kdc);
  }));

test("servers that use the tickets of kinit elect a leader without the KDC, and without that cache", () => {
  const cache = join(makeTempDir(), "cache");
  return withKerberosEnsemble({ ticketSeconds: 3600, silentLeaderMs: 1000 }, async (servers, kdc) => {
    await waitForLongTickets(servers);
    writeFileSync(cache, "");
    await expectFailoverWithoutKdc(servers, kdc);
  }, async (kdc) => {
    process.env.KRB5CCNAME = cache;
    // With a default keytab for clients, the library fills the cache as kinit does.
    const request = JSON.stringify({ target: principal, cache: "unused" });
    await runZoon(["kerberos-ticket", request], { env: { ...kdc.env, KRB5_CLIENT_KTNAME: kdc.keyTab } });
    return "QuorumLearner { Krb5LoginModule required useTicketCache=true; };";
  });
});

// The library renews a ticket at each use in its last 30 s.
test("a leader goes on while the KDC is silent and a follower restarts", () =>
  withKerberosEnsemble({ ticketSeconds: 29, silentLeaderMs: 10_000 }, async (servers, kdc) => {
    const leader = await servers.settled();
    const readEpoch = async () => BigInt(/^Zxid: (\w+)/m.exec(await leader.word("srvr"))![1]) >> 32n;
    const epoch = await readEpoch();
    kdc.signal("SIGSTOP");
    const follower = servers.members.find((each) => each !== leader)!;
    await follower.kill();
    follower.start();
    await follower.logs(/the KDC has not issued a ticket/);
    await writeSome(leader, 5);
    expect(await readEpoch()).toBe(epoch);
    // A thread that waits for the KDC does not hold up the end of its server.
    expect(await follower.stop(10_000)).toBe(true);
    kdc.signal("SIGCONT");
    await servers.start(follower.id);
  }));
