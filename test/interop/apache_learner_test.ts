/**
 * What a Zoon leader must send to Apache's followers and observers, where the protocol would allow something
 * else. docs/internals/wire.md has the rules.
 */
import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { connect } from "../../mod.ts";
import { sessionPassword } from "../../src/protocol/session_id.ts";
import { type Ensemble, type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { until } from "../kit/wait.ts";
import { WireSession } from "../wire/session.ts";
import { caughtUp, expectSameTrees, lastSync, writeSome } from "./ensemble_checks.ts";
import { isLong } from "./long.ts";
import { target } from "./target.ts";

const peers: Flavor[] = isLong ? ["apache-3.10", "apache-3.9", "apache-3.8"] : ["apache-3.10"];
const stray = "/never-committed";

/** Gives a stopped member txns that its ensemble does not have, in its log and in a snapshot. */
async function addStrayTxns(member: Member): Promise<void> {
  const cfg = readFileSync(member.zooCfg, "utf8");
  writeFileSync(member.zooCfg, cfg.replace(/^(server\.|peerType).*$/gm, ""));
  member.start();
  await member.serves("standalone");
  {
    await using zk = await connect(member.address);
    await zk.create(stray, "");
  }
  await member.stop();
  member.start();
  await member.serves("standalone");
  await member.stop();
  writeFileSync(member.zooCfg, cfg);
}

/** Leaves servers 1 and 2 running, and server 3 stopped with stray txns. */
async function startWithStrayLast(servers: Ensemble): Promise<void> {
  await servers.start(1, 2);
  {
    // With a large snapshot, a leader prefers to send txns from its log on disk.
    await using zk = await connect(servers.member(1).address);
    for (const path of ["/large1", "/large2"]) await zk.create(path, new Uint8Array(900_000));
  }
  await writeSome(servers.member(1), 600);
  await servers.start(3);
  await writeSome(servers.member(1), 5);
  await caughtUp(servers);
  await servers.stop(15_000);
  await addStrayTxns(servers.member(3));
  await servers.start(1, 2);
}

/** Compares the numbers of znodes. That needs no session, so an idle ensemble stays idle. */
async function expectSameCounts(servers: Ensemble): Promise<void> {
  const countZnodes = async (member: Member) => /^Node count: (\d+)$/m.exec(await member.word("srvr"))![1];
  await until(
    "equal numbers of znodes",
    async () => new Set(await Promise.all(servers.running.map(countZnodes))).size === 1,
  );
}

async function restart(servers: Ensemble, id: number): Promise<void> {
  await servers.member(id).kill();
  await servers.start(id);
}

const cases: Record<string, (servers: Ensemble) => Promise<unknown>> = {
  "under an idle leader": async () => {},
  ...isLong && {
    "under a leader with later txns": (servers) => writeSome(servers.member(1), 5),
    "that completes the leader's quorum": (servers) => servers.member(2).stop(),
  },
};

for (const peer of peers) {
  for (const [name, prepare] of Object.entries(cases)) {
    test.skipIf(target !== "zoon")(
      `a follower of ${peer} ${name} gets a snapshot that is newer than its uncommitted txns`,
      () =>
        withEnsemble(["zoon", "zoon", peer], {}, async (servers) => {
          await startWithStrayLast(servers);
          const apache = servers.member(3);
          await prepare(servers);
          expect(lastSync(apache, await servers.start(3))).toBe("SNAP");
          await expectSameCounts(servers);
          await restart(servers, 3);
          await expectSameCounts(servers);

          // Server 2 lags while Apache's server restarts and leads.
          await servers.member(2).stop();
          await servers.settled();
          await writeSome(apache, 5);
          await caughtUp(servers);
          await Promise.all(servers.running.map((member) => member.kill()));
          // Apache's old log still has the stray txns. Without the guide's flag, it sends them to server 2.
          apache.configure({ "zookeeper.snapshotSizeFactor": "-1" });
          await startLedBy(servers, 3, [1, 3]);
          await servers.start(2);
          await writeSome(apache, 5);
          expect(stray in await expectSameTrees(servers, { digests: false })).toBe(false);
        }),
    );
  }
  if (!isLong) continue;

  test.skipIf(target !== "zoon")(
    `an observer master of ${peer} gets the answers about sessions in order`,
    () =>
      withEnsemble([peer, "zoon", "zoon", { flavor: peer, isObserver: true }], {}, async (servers) => {
        servers.configure({ observerMasterPort: String(await freePort()) });
        await servers.start(2, 3);
        await servers.start(1);
        await servers.start(4);
        const open = await Promise.all(Array.from({ length: 20 }, () => WireSession.open(servers.member(2))));
        const resume = (sessionId: bigint) =>
          WireSession.tryOpen(servers.member(4), { sessionId, password: sessionPassword(sessionId) });
        // Open and unknown sessions alternate.
        const resumed = await Promise.all(open.flatMap(({ id }) => [resume(id), resume(id + 1000n)]));
        expect(resumed.map(({ answer }) => answer.timeoutMs > 0)).toEqual(open.flatMap(() => [true, false]));
      }),
  );

  test.skipIf(target !== "zoon")(
    `an observer of ${peer} gets a snapshot that is newer than its uncommitted txns`,
    () =>
      withEnsemble(["zoon", "zoon", { flavor: peer, isObserver: true }], {}, async (servers) => {
        await startWithStrayLast(servers);
        expect(lastSync(servers.member(3), await servers.start(3))).toBe("SNAP");
        await restart(servers, 3);
        expect(stray in await expectSameTrees(servers)).toBe(false);
      }),
  );
}
