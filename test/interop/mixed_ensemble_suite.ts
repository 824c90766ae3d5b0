/**
 * Ensembles of the server under test and one release of Apache ZooKeeper. Each leads the other, and learners
 * are synchronized in every way.
 *
 * With Apache as the server under test (`--target`), the suite checks itself on ensembles of Apache's two
 * releases.
 */
import { expect, test } from "bun:test";
import { cpSync } from "node:fs";
import { type Flavor, startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import {
  caughtUp,
  expectExpiry,
  expectJoin,
  expectOwnAnswers,
  expectPipelinedOrder,
  expectSameTrees,
  expectSessionMoves,
  expectSyncedReads,
  expectWatchesMove,
  expectWorkload,
  leaveUncommitted,
  writeSome,
} from "./ensemble_checks.ts";
import {
  expectLocalSessions,
  expectLocalSessionsOwnNothing,
  localSessionsCfg,
} from "./local_session_checks.ts";
import { type Ensemble, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { brokenPromises, figuresOf, StockLoad } from "./stock_load.ts";
import { target } from "./target.ts";
import { dumpTree, superCfg, type TreeDump } from "./tree_dump.ts";
import { workloadCfg } from "./tree_workload.ts";

/** Registers the tests of ensembles with one release of Apache ZooKeeper. */
export function testMixedEnsembles(peer: Flavor): void {
  test(
    `one ${target} follows ${peer}, by SNAP and by DIFF, and serves every request`,
    () =>
      withEnsemble([target, peer, peer], {}, async (servers) => {
        await servers.start(2, 3);
        await writeSome(servers.member(2), 600);
        await expectJoin(servers, 1, "SNAP");
        await expectEverything(servers);
        if (target === "zoon") await expectOwnAnswers(servers, 1);

        await servers.member(1).stop();
        await writeSome(servers.member(2), 20);
        await expectJoin(servers, 1, "DIFF");
        await servers.member(1).kill();
        await writeSome(servers.member(3), 20);
        await expectJoin(servers, 1, "DIFF");
        await writeSome(servers.member(1), 20);
        await expectSameTrees(servers);
      }),
  );

  test(`${target} leads two ${peer}, which catch up by DIFF and SNAP`, () =>
    withEnsemble([peer, peer, target], {}, async (servers) => {
      await startLedBy(servers, 3);
      await expectEverything(servers);
      if (target === "zoon") await expectOwnAnswers(servers, 3);

      await servers.member(1).stop();
      await writeSome(servers.member(2), 20);
      await expectJoin(servers, 1, "DIFF");
      await servers.member(2).kill();
      await writeSome(servers.member(1), 20);
      await expectJoin(servers, 2, "DIFF");
      await servers.member(1).stop();
      servers.member(1).wipe();
      await writeSome(servers.member(3), 600, 2000);
      await expectJoin(servers, 1, "SNAP");
      await writeSome(servers.member(1), 20);
      const tree = await expectSameTrees(servers);
      await expectReadableByAll(servers, tree, peer);
    }));

  test(
    `txns that only ${target} or ${peer} logged as leader are removed by the next leader`,
    () =>
      withEnsemble([peer, peer, target], {}, async (servers) => {
        await startLedBy(servers, 3);
        await writeSome(servers.member(1), 20);
        const never = await leaveUncommitted(servers);
        await startLedBy(servers, 2, [1, 2]);
        await expectJoin(servers, 3, "TRUNC");
        await writeSome(servers.member(3), 20);
        const first = await expectSameTrees(servers);
        expect(never.filter((path) => path in first)).toEqual([]);

        never.push(...await leaveUncommitted(servers));
        await startLedBy(servers, 3, [1, 3]);
        await expectJoin(servers, 2, target === "zoon" ? "SNAP" : "TRUNC");
        await writeSome(servers.member(2), 20);
        const tree = await expectSameTrees(servers);
        expect(never.filter((path) => path in tree)).toEqual([]);

        // Once the others have gone on in a later epoch, each leader sends a snapshot.
        never.push(...await leaveUncommitted(servers));
        await startLedBy(servers, 2, [1, 2]);
        await writeSome(servers.member(1), 20);
        await expectJoin(servers, 3, "SNAP");
        await caughtUp(servers);
        never.push(...await leaveUncommitted(servers));
        await startLedBy(servers, 3, [1, 3]);
        await writeSome(servers.member(1), 20);
        await expectJoin(servers, 2, "SNAP");
        await writeSome(servers.member(2), 20);
        const after = await expectSameTrees(servers);
        expect(never.filter((path) => path in after)).toEqual([]);
        for (const member of servers.members) {
          await member.stop();
          await servers.start(member.id);
        }
        expect(await expectSameTrees(servers)).toEqual(after);
      }),
  );

  for (const [learner, leader] of [[target, peer], [peer, target]]) {
    test(
      `older txns that ${learner} missed come from the log of ${leader}, by DIFF`,
      () =>
        withEnsemble([learner, peer, leader], { cfg: { snapCount: "400" } }, async (servers) => {
          await startLedBy(servers, 3);
          // A snapshot that makes up for the logs behind it: they may be a third of its size.
          await writeSome(servers.member(3), 300, 10_000);
          await writeSome(servers.member(3), 500);
          await servers.member(1).stop();
          await writeSome(servers.member(3), 1000);
          await expectJoin(servers, 1, "DIFF");
          await writeSome(servers.member(1), 20);
          await expectSameTreesAfterLoad(servers);
        }),
    );
  }

  test(
    `two ${target} and one ${peer}: each is killed under load, and either leads the other`,
    () =>
      withEnsemble([target, target, peer], {}, async (servers) => {
        await startLedBy(servers, 3);
        using load = await StockLoad.start(servers.connectString);
        const leaders: Flavor[] = [];
        for (const id of [3, 1, 2, 3]) {
          leaders.push((await servers.settled()).flavor);
          await load.progress(100);
          await servers.member(id).kill();
          await servers.settled();
          await load.progress(100);
          await servers.start(id);
        }
        await load.progress(100);
        expect(new Set(leaders)).toEqual(new Set([peer, target]));
        await load.pause();
        expect(servers.running).toHaveLength(3);
        const tree = await expectSameTreesAfterLoad(servers);
        expect(brokenPromises(load.lines(), tree)).toEqual([]);
        const journal = await load.finish();
        expect(journal.filter((line) => line.kind === "violation")).toEqual([]);
        expect(figuresOf(journal).reconnects).toBeGreaterThan(0);
        await expectReadableByAll(servers, await expectSameTreesAfterLoad(servers), peer);
      }),
  );

  for (const leader of [target, peer]) {
    test(
      `local sessions with ${leader} as leader need no txn, and become global with their first ephemeral`,
      async () => {
        const other = leader === target ? peer : target;
        await withEnsemble([other, leader, leader], { cfg: localSessionsCfg }, async (servers) => {
          await startLedBy(servers, 3);
          await expectLocalSessions(servers);
          await expectSameTrees(servers);
        });
      },
    );

    test(
      `local sessions with ${leader} as leader own no ephemerals if they may not become global`,
      () =>
        withEnsemble([leader === target ? peer : target, leader], {
          cfg: { localSessionsEnabled: "true" },
        }, async (servers) => {
          await startLedBy(servers, 2);
          await expectLocalSessionsOwnNothing(servers);
        }),
    );
  }

  for (const [voter, observer] of [[peer, target], [target, peer]]) {
    test(`${observer} observes two ${voter}`, () =>
      withEnsemble([voter, voter, { flavor: observer, isObserver: true }], {}, async (servers) => {
        await servers.start();
        await servers.member(3).serves("observer");
        await expectEverything(servers);
        await servers.member(3).kill();
        await writeSome(servers.member(2), 20);
        await expectJoin(servers, 3, "DIFF");
        await servers.member(3).stop();
        servers.member(3).wipe();
        await writeSome(servers.member(2), 600, 2000);
        await expectJoin(servers, 3, "SNAP");
        await writeSome(servers.member(3), 20);
        await expectSameTrees(servers);
        // An observer does not count for the quorum.
        const leader = await servers.settled();
        await leader.stop();
        const left = servers.member(3 - leader.id);
        await left.ceases();
        await servers.start();
        await expectSameTrees(servers);
      }));
  }
}

/** Every request through every member, and sessions, watches and reads across them. */
async function expectEverything(ensemble: Ensemble): Promise<void> {
  const { members } = ensemble;
  for (const member of members) await expectWorkload(member);
  await expectSessionMoves(members);
  await expectWatchesMove(members);
  await expectWatchesMove([...members].reverse());
  await expectSyncedReads(ensemble);
  await expectPipelinedOrder(members);
  await expectExpiry(members);
  await expectSameTrees(ensemble);
}

/** As expectSameTrees(), for Apache miscounts digests with a snapshot that was taken while others wrote. */
function expectSameTreesAfterLoad(ensemble: Ensemble): Promise<TreeDump> {
  return expectSameTrees(ensemble, { digests: false });
}

/** Stops everyone and demands that each one's data directory is the same tree to every implementation. */
async function expectReadableByAll(ensemble: Ensemble, tree: TreeDump, peer: Flavor): Promise<void> {
  for (const member of ensemble.members) await member.stop();
  for (const member of ensemble.members) {
    for (const flavor of new Set([target, peer])) {
      const dataDir = makeTempDir();
      cpSync(member.dataDir, dataDir, { recursive: true });
      const server = await startServer({ flavor, dataDir, cfg: { ...superCfg, ...workloadCfg } });
      const { "/zookeeper/config": config, ...read } = await dumpTree(server);
      const { "/zookeeper/config": wanted, ...expected } = tree;
      await server.kill();
      // Zoon goes by its own zoo.cfg and not by the snapshot.
      if (flavor !== "zoon") expect(config.data).toBe(wanted.data);
      expect(read).toEqual(expected);
    }
  }
}
