/**
 * A change of leader as other people's clients see it, and beside Apache's servers. The long form tries every
 * fault.
 */
import { expect, test } from "bun:test";
import { alike, holdingCfg, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { depose, type LeaderFault, noticedOn, othersThan } from "../kit/processes/leader_faults.ts";
import { startProcess } from "../kit/processes/process.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { createFlags } from "../wire/codes.ts";
import { WireSession } from "../wire/session.ts";
import { goProgram, javaProgram } from "./client_programs.ts";
import { caughtUp } from "./ensemble_checks.ts";
import { isLong } from "./long.ts";
import { ensureCurator59 } from "./recipe_clients.ts";
import { brokenPromises, figuresOf, StockLoad } from "./stock_load.ts";
import { target } from "./target.ts";
import { dumpTree } from "./tree_dump.ts";

const faults: LeaderFault[] = isLong ? ["is stopped", "is killed", "is frozen", "hands over"] : ["is killed"];
const apaches: Flavor[] = isLong ? ["apache-3.8", "apache-3.9"] : ["apache-3.9"];

/** Starts a program that holds a lock and writes. @returns What ends it, and tells what it has printed. */
async function hold(
  program: readonly string[],
  address: string,
  path: string,
): Promise<() => Promise<string>> {
  const holder = startProcess([...program, address, path], { keepsInputOpen: true });
  await holder.printed("holds");
  return async () => {
    holder.child.stdin!.end("\n");
    const { code, out, err } = await holder.ended;
    return code === 0 ? out : out + err;
  };
}

for (const fault of target === "zoon" ? faults : []) {
  test(`Curator's LeaderLatch, kazoo and the Go client notice nothing when the leader ${fault}`, async () => {
    const programs = [javaProgram("LatchHolder", ensureCurator59()), goProgram()];
    await withEnsemble(alike("zoon"), { cfg: holdingCfg }, async (ensemble) => {
      if (fault === "is frozen") ensemble.configure({ silentLeaderMs: undefined });
      const leader = await ensemble.start();
      const followers = othersThan(ensemble, leader).map(({ address }) => address);
      const holders = await Promise.all(
        programs.map((one, index) => hold(one, followers[index], `/lock-${index}`)),
      );
      using load = await StockLoad.start(followers.join(","));
      const next = await depose(ensemble, leader, fault);
      await load.progress(100);
      for (const end of holders) expect(await end()).toBe("holds\ndone\n");
      await load.pause();
      expect(figuresOf(load.lines())).toMatchObject({ reconnects: 0, unknown: 0 });
      expect(brokenPromises(load.lines(), await dumpTree(next))).toEqual([]);
      load.resume();
      expect((await load.finish()).filter(({ kind }) => kind === "violation")).toEqual([]);
    });
  });
}

for (const apache of target === "zoon" ? apaches : []) {
  test(`clients stay if ${apache} is the next leader, and are disconnected if it was the last`, async () => {
    await withEnsemble(["zoon", apache, "zoon"], { cfg: holdingCfg }, async (ensemble) => {
      const [follower, peer] = ensemble.members;
      const first = await startLedBy(ensemble, 3);
      const session = await WireSession.open(
        { host: follower.host, port: follower.port },
        { timeoutMs: 100_000 },
      );
      await session.create("/lock", { flags: createFlags.ephemeral });
      await caughtUp(ensemble);
      // Both have the same txns and need each other's vote, so the higher id wins at any speed.
      expect((await depose(ensemble, first, "is killed")).label).toBe(peer.label);
      expect((await session.setData("/lock", "kept")).name).toBe("OK");
      await session.close();

      await ensemble.start();
      expect(await noticedOn([follower], () => depose(ensemble, peer, "is killed"))).toEqual([
        "disconnected",
      ]);
    });
  });
}
