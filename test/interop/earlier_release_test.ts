/** Today's build and an earlier release open each other's data, and can share an ensemble. */
import { expect, test } from "bun:test";
import { buildRelease } from "../../packaging/executable/earlier_release.ts";
import { link } from "../../src/local_ensemble/links.ts";
import { alike, hasUnusableFiles, type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { checkReplies } from "./check_replies.ts";
import { zoonBinary } from "../kit/processes/zoon.ts";
import { StockLoad } from "./stock_load.ts";

/** Zoon 0.13.0. */
const release = "c023e1a6";

test(
  `an ensemble rolls from ${release} to today's build and back, and loses no write and no session`,
  async () => {
    const earlier = buildRelease(release, console.log);
    const deaths: string[] = [];
    await withEnsemble(alike("zoon"), {
      binary: earlier,
      // Each build must read the other's snapshots, and not only its logs.
      cfg: { snapCount: "100" },
      onDeath: (what) => deaths.push(what),
    }, async (ensemble) => {
      await ensemble.start();
      using load = await StockLoad.start(ensemble.connectString);
      await load.progress(200);
      const versionOf = async (member: Member) => (await member.word("srvr")).split("\n")[0];
      for (const binary of [zoonBinary, earlier]) {
        // The leader comes last, so each build leads followers of the other.
        const leader = await ensemble.settled();
        for (const member of [...ensemble.members.filter((each) => each !== leader), leader]) {
          const before = await versionOf(member);
          await member.stop();
          member.binary = binary;
          member.start();
          await member.serves();
          await load.progress(100);
          expect(await versionOf(member)).not.toBe(before);
          expect(member.log()).not.toMatch(hasUnusableFiles);
        }
        expect(await checkReplies(ensemble, load)).toEqual([]);
      }
      expect((await load.finish()).filter(({ kind }) => kind === "violation")).toEqual([]);
      expect(deaths).toEqual([]);
    });
  },
);

test.each(["today's build", release])(
  "with %s as the leader, a follower whose acks are lost returns as the other build, and no write is lost",
  async (leading) => {
    const earlier = buildRelease(release, console.log);
    const deaths: string[] = [];
    await withEnsemble(
      alike("zoon"),
      { hasProxies: true, onDeath: (what) => deaths.push(what) },
      async (ensemble) => {
        const followers = [1, 2].map((id) => ensemble.member(id));
        followers[1].binary = earlier;
        if (leading === release) ensemble.member(3).binary = earlier;
        const leader = await startLedBy(ensemble, 3);
        using load = await StockLoad.start(ensemble.connectString);
        for (const follower of followers) {
          await load.progress(100);
          // The leader's proposals still arrive, and a follower may commit them by itself.
          ensemble.network.setBlocked(new Set(followers.map(({ id }) => link(id, leader.id))));
          await Bun.sleep(200);
          await follower.kill();
          ensemble.network.reset(follower.id, leader.id);
          follower.binary = follower.binary === earlier ? zoonBinary : earlier;
          follower.start();
          ensemble.network.setBlocked(new Set());
          await ensemble.settled();
        }
        await leader.kill();
        await load.progress(100);
        leader.start();
        const broken = await checkReplies(ensemble, load);
        // With proxies, each server lists other ports.
        expect(broken.filter((line) => !line.startsWith("/zookeeper/config "))).toEqual([]);
        expect((await load.finish()).filter(({ kind }) => kind === "violation")).toEqual([]);
        expect(deaths).toEqual([]);
      },
    );
  },
);
