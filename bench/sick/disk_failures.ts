/** The rows of the table in which fsyncs are slow, or all file calls block. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Chance } from "../../test/kit/memory/chance.ts";
import type { Ensemble, Member } from "../../test/kit/processes/ensemble.ts";
import { othersThan } from "../../test/kit/processes/leader_faults.ts";
import { createFlags } from "../../test/wire/codes.ts";
import { WireSession } from "../../test/wire/session.ts";
import { atMost } from "./clients.ts";
import { delayFsyncs, dropPackets, freeze, mountImage, setAddress } from "./machine.ts";
import {
  addMovingClients,
  after,
  afterWithLeader,
  type Failure,
  hangMs,
  type Scene,
  seconds,
} from "./scene.ts";

function separateLogs({ members }: Ensemble): void {
  for (const member of members) member.configure({ dataLogDir: join(member.home, "log") });
}

/** Gives a server's dataDir a file system of its own. @param parent Directory for the image file. */
function mountDataDir({ id, home, dataDir }: Member, cleanup: DisposableStack, parent = home): void {
  cleanup.use(mountImage(join(parent, "data.img"), dataDir));
  writeFileSync(join(dataDir, "myid"), `${id}\n`);
}

function mountDataDirs({ members }: Ensemble, cleanup: DisposableStack): void {
  for (const member of members) mountDataDir(member, cleanup);
}

async function freezeDataDirs(scene: Scene, servers: readonly Member[], ms: number): Promise<string> {
  {
    using frozen = new DisposableStack();
    for (const { dataDir } of servers) frozen.use(freeze(dataDir));
    await Bun.sleep(ms);
  }
  return await after(4000, scene);
}

/** Slows the fsyncs of some servers, and then kills one. Its clients move to the others. */
async function killWithSlowDisks(
  scene: Scene,
  slow: readonly Member[],
  fsyncMs: number,
  victim: Member,
): Promise<string> {
  const moving = await addMovingClients(scene, victim);
  using _disks = delayFsyncs(slow, fsyncMs);
  await Bun.sleep(3000 + 6 * fsyncMs);
  await victim.kill();
  const others = await after(6000 + 12 * fsyncMs, scene, othersThan(scene.ensemble, victim));
  return `${others}. Its own clients: ${await after(0, scene, [moving])}`;
}

/** Stalls the fsyncs of a server for 1 to 3 s, with 2 to 8 s in between. Each run has the same times. */
async function spike(server: Member, forMs: number): Promise<void> {
  const chance = new Chance(server.id);
  for (let leftMs = forMs;;) {
    const [calmMs, spikeMs] = [chance.between(2000, 8000), chance.between(1000, 3000)];
    leftMs -= calmMs + spikeMs;
    if (leftMs < 0) return;
    await Bun.sleep(calmMs);
    using _disk = delayFsyncs([server], hangMs);
    await Bun.sleep(spikeMs);
  }
}

/** By their names for `--only`. */
export const diskFailures: Record<string, Failure> = {
  "hanging-follower": {
    text: "a follower's fsync hangs",
    async play(scene) {
      using _disk = delayFsyncs([scene.follower], hangMs);
      return await after(20_000, scene);
    },
  },
  "hanging-leader": {
    text: "the leader's fsync hangs",
    async play(scene) {
      using _disk = delayFsyncs([scene.leader], hangMs);
      return await afterWithLeader(15_000, scene);
    },
  },
  "split-followers": {
    text: "the leader's fsync hangs, and the followers cannot reach each other",
    cfg: { quorumListenOnAllIPs: "true" },
    // Each pair of servers gets its own addresses, so that the firewall can tell them apart.
    prepare({ members }) {
      for (const from of members) {
        for (const to of members) setAddress([from], to, `127.0.${from.id}.${to.id}`);
      }
    },
    async play(scene) {
      const [one, other] = othersThan(scene.ensemble, scene.leader);
      const addresses = `{ 127.0.${one.id}.${other.id}, 127.0.${other.id}.${one.id} }`;
      using _rule = dropPackets(`ip daddr ${addresses}`, `ip saddr ${addresses}`);
      using _disk = delayFsyncs([scene.leader], hangMs);
      return await afterWithLeader(15_000, scene);
    },
  },
  "slow-disk": {
    text: "a follower's fsync takes 300 ms",
    async play({ follower, ensemble, clients }) {
      using _disk = delayFsyncs([follower], 300);
      await Bun.sleep(10_000);
      const [own, others] = [[follower], othersThan(ensemble, follower)].map((servers) =>
        clients.noticedAt(servers).medianWriteMs.toFixed(1)
      );
      return `median write ${own} ms there, ${others} ms elsewhere`;
    },
  },
  "ended-session": {
    text: "a follower's fsync takes 9 s, and a session there ends",
    async play({ follower, leader }) {
      const holder = await WireSession.open(follower);
      await holder.create("/lock", { flags: createFlags.ephemeral });
      using _disk = delayFsyncs([follower], 9000);
      await Bun.sleep(1000);
      // As an expiry does, this ends the session at the leader, without its connection to the follower.
      await (await WireSession.open(leader, holder.ticket)).close();
      const endedMs = performance.now();
      let servedMs = endedMs;
      while (servedMs < endedMs + 20_000 && (await atMost(10_000, holder.exists("/lock")))?.name === "OK") {
        servedMs = performance.now();
        await Bun.sleep(10);
      }
      holder.connection.destroy();
      return `its client sees its lock for another ${seconds(servedMs - endedMs)}`;
    },
  },
  "hanging-winner": {
    text: "the leader restarts, and the fsync of the next in line hangs; clients of the third server",
    leader: "not server 3",
    async play(scene) {
      const { ensemble, leader, follower, clients } = scene;
      using disks = new DisposableStack();
      // Without writes all logs are equal, so the highest id wins.
      await clients.restDuring(async () => {
        disks.use(delayFsyncs([ensemble.member(3)], hangMs));
        await leader.kill();
        leader.start();
      });
      return await after(20_000, scene, [follower]);
    },
  },
  "slow-snapshot": {
    text: "each fsync in `dataDir` takes 1.5 s, `dataLogDir` is fast, and the leader takes a snapshot",
    leader: "server 3",
    prepare(ensemble) {
      separateLogs(ensemble);
      // The clients make that many writes in about 7 s.
      ensemble.member(3).configure({ snapCount: "400" });
    },
    async play(scene) {
      using _disks = delayFsyncs(scene.ensemble.members, 1500, "*/data/version-2*");
      return await afterWithLeader(25_000, scene);
    },
  },
  "slow-leader": {
    text: "the leader's fsync takes 1.5 s, and then a follower is killed",
    play: (scene) => killWithSlowDisks(scene, [scene.leader], 1500, scene.follower),
  },
  "spikes": {
    text: "fsync spikes of 1 to 3 s on all servers, for 40 s",
    async play(scene) {
      await Promise.all(scene.ensemble.members.map((member) => spike(member, 40_000)));
      return await afterWithLeader(3000, scene);
    },
  },
  "all-slow": {
    text: "all fsyncs take 300 ms, and the leader is killed",
    play: (scene) => killWithSlowDisks(scene, scene.ensemble.members, 300, scene.leader),
  },
  "all-slower": {
    text: "all fsyncs take 1.2 s, and the leader is killed",
    play: (scene) => killWithSlowDisks(scene, scene.ensemble.members, 1200, scene.leader),
  },
  "fsfreeze-follower": {
    text: "`fsfreeze` of a follower's volume for 8 s; sessions of 4 s",
    sessionMs: 4000,
    prepare: mountDataDirs,
    play: (scene) => freezeDataDirs(scene, [scene.follower], 8000),
  },
  "fsfreeze-leader": {
    text: "the same for the leader's volume",
    sessionMs: 4000,
    prepare: mountDataDirs,
    play: (scene) => freezeDataDirs(scene, [scene.leader], 8000),
  },
  "fsfreeze-data": {
    text: "`fsfreeze` of each `dataDir` for 3 s, with `dataLogDir` elsewhere",
    prepare(ensemble, cleanup) {
      separateLogs(ensemble);
      mountDataDirs(ensemble, cleanup);
    },
    play: (scene) => freezeDataDirs(scene, scene.ensemble.members, 3000),
  },
  "fsfreeze-all": {
    text: "the same with the txn logs in `dataDir`",
    prepare: mountDataDirs,
    play: (scene) => freezeDataDirs(scene, scene.ensemble.members, 3000),
  },
  "hanging-device": {
    text: "the block device below a follower's ext4 hangs",
    leader: "server 3",
    // A loop device hangs while the file system that holds its image is frozen.
    prepare(ensemble, cleanup) {
      const follower = ensemble.member(1);
      const device = join(follower.home, "device");
      cleanup.use(mountImage(`${device}.img`, device));
      mountDataDir(follower, cleanup, device);
    },
    async play(scene) {
      using _device = freeze(join(scene.follower.home, "device"));
      return await after(25_000, scene);
    },
  },
};
