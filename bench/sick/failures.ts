/** The rows of the table: each causes a failure, and says what clients have noticed. */
import { readdirSync } from "node:fs";
import { connect } from "../../mod.ts";
import { Mutex } from "../../src/recipes/mutex.ts";
import type { Ensemble, Member } from "../../test/kit/ensemble.ts";
import { othersThan } from "../../test/kit/leader_faults.ts";
import { createFlags } from "../../test/wire/codes.ts";
import { WireSession } from "../../test/wire/session.ts";
import { until } from "../../test/wire/until.ts";
import { atMost, type Clients, type Noticed } from "./clients.ts";
import { delayFsyncs, dropPackets } from "./machine.ts";

/** Three servers that serve, each with a writer and a reader that know no other server. */
export interface Scene {
  readonly ensemble: Ensemble;
  readonly leader: Member;
  /** The follower with the lower id. */
  readonly follower: Member;
  readonly clients: Clients;
}

export interface Failure {
  /** The first cell of its row. */
  readonly text: string;
  /** Keys of zoo.cfg. */
  readonly cfg?: Record<string, string>;
  /** True if it needs a word or key that Apache does not have. */
  readonly isZoonOnly?: true;
  /** True if the leader must not be server 3, which wins an election among equals. */
  readonly isLedByAnother?: true;
  /** @returns The cell of its row. */
  play(scene: Scene): Promise<string>;
}

/** Longer than any row. */
const hangMs = 60_000;

const seconds = (ms: number) => `${(ms / 1000).toFixed(ms < 950 ? 2 : ms < 9950 ? 1 : 0)} s`;

function textOf({ longestWaitMs, isStillWaiting, oldestReadMs, clients, disconnected }: Noticed): string {
  return [
    isStillWaiting && longestWaitMs > 1000
      ? `still waiting after ${seconds(longestWaitMs)}`
      : `wait ${seconds(longestWaitMs)}`,
    ...oldestReadMs > 500 ? [`reads ${seconds(oldestReadMs)} old`] : [],
    ...disconnected > 0 ? [`${disconnected} of ${clients} disconnected`] : [],
  ].join("; ");
}

/** Lets time pass. @returns What the clients of these servers have noticed. */
async function after(ms: number, { clients, ensemble }: Scene, servers = ensemble.members): Promise<string> {
  await Bun.sleep(ms);
  return textOf(clients.noticedAt(servers));
}

const blockQuorumPort = ({ ports }: Member) => dropPackets(`tcp dport ${ports.quorum}`);

/** @returns What clients have noticed of an attempt to make the follower lead. */
async function afterHandOver(scene: Scene): Promise<string> {
  const epochOf = async () => BigInt(/^Zxid: (\w+)$/m.exec(await scene.leader.word("srvr"))?.[1] ?? 0) >> 32n;
  const epoch = await epochOf();
  const noticed = await after(12_000, scene);
  return `${noticed}; the leader ${await epochOf() === epoch ? "stays" : "steps down"}`;
}

async function gapInTheNetwork(scene: Scene): Promise<string> {
  const ports = scene.ensemble.members.flatMap(({ ports }) => [ports.quorum, ports.election]).join();
  {
    using _gap = dropPackets(`tcp dport { ${ports} }`, `tcp sport { ${ports} }`);
    await Bun.sleep(3000);
  }
  return await after(8000, scene);
}

/** By their names for `--only`. */
export const failures: Record<string, Failure> = {
  "hanging-follower": {
    text: "a follower's fsync hangs",
    async play(scene) {
      using _disk = await delayFsyncs(scene.follower.pid!, hangMs);
      return await after(15_000, scene);
    },
  },
  "hanging-leader": {
    text: "the leader's fsync hangs",
    async play(scene) {
      const { ensemble, leader } = scene;
      using _disk = await delayFsyncs(leader.pid!, hangMs);
      const beganMs = performance.now();
      const successor = () => ensemble.leader(othersThan(ensemble, leader));
      const change = until("another leader", successor, 14_000).then(
        () => `another server leads after ${seconds(performance.now() - beganMs)}`,
        () => "the leader stays",
      );
      return `${await after(15_000, scene)}; ${await change}`;
    },
  },
  "slow-disk": {
    text: "a follower's fsync takes 300 ms",
    async play({ follower, ensemble, clients }) {
      using _disk = await delayFsyncs(follower.pid!, 300);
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
      using _disk = await delayFsyncs(follower.pid!, 9000);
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
    isLedByAnother: true,
    async play(scene) {
      const { ensemble, leader, follower, clients } = scene;
      using disks = new DisposableStack();
      // Without writes all logs are equal, so the highest id wins.
      await clients.restDuring(async () => {
        disks.use(await delayFsyncs(ensemble.member(3).pid!, hangMs));
        await leader.kill();
        leader.start();
      });
      return await after(20_000, scene, [follower]);
    },
  },
  "all-slow": {
    text: "all fsyncs take 300 ms, and the leader is killed; clients of the others",
    async play(scene) {
      const { ensemble, leader } = scene;
      const others = othersThan(ensemble, leader);
      using disks = new DisposableStack();
      for (const { pid } of others) disks.use(await delayFsyncs(pid!, 300));
      const ownDisk = await delayFsyncs(leader.pid!, 300);
      await Bun.sleep(3000);
      const ended = leader.kill();
      // strace would keep the process and its sockets for the rest of a delay.
      ownDisk[Symbol.dispose]();
      await ended;
      return await after(9000, scene, others);
    },
  },
  "blocked-port": {
    text: "a firewall drops what comes for the leader's quorum port; clients of the others",
    async play(scene) {
      using _rule = blockQuorumPort(scene.leader);
      return await after(20_000, scene, othersThan(scene.ensemble, scene.leader));
    },
  },
  "rqld-blocked": {
    text: "`rqld` to a follower with such a port",
    isZoonOnly: true,
    async play(scene) {
      using _rule = blockQuorumPort(scene.follower);
      return (await Promise.all([
        afterHandOver(scene),
        Bun.sleep(500).then(() => scene.follower.word("rqld")),
      ]))[0];
    },
  },
  "preferred-blocked": {
    text: "`preferredLeaders` names a follower with such a port",
    cfg: { preferredLeaders: "1" },
    isZoonOnly: true,
    async play(scene) {
      using _rule = blockQuorumPort(scene.ensemble.member(1));
      return await afterHandOver(scene);
    },
  },
  "rqld-behind": {
    text: "`rqld` to a follower whose fsync takes 750 ms",
    isZoonOnly: true,
    async play(scene) {
      using _disk = await delayFsyncs(scene.follower.pid!, 750);
      return (await Promise.all([
        afterHandOver(scene),
        Bun.sleep(2000).then(() => scene.follower.word("rqld")),
      ]))[0];
    },
  },
  "standstill": {
    text: "the leader pauses for 0.7 s",
    async play(scene) {
      const { leader } = scene;
      leader.pause();
      await Bun.sleep(700);
      leader.resume();
      const noticed = await after(6000, scene);
      const aside = readdirSync(leader.dataDir).some((name) => name.startsWith("version-2.replaced"));
      return aside ? `${noticed}; it sets files aside` : noticed;
    },
  },
  "frozen-leader": {
    text: "the leader freezes; clients of the others",
    play(scene) {
      scene.leader.pause();
      return after(15_000, scene, othersThan(scene.ensemble, scene.leader));
    },
  },
  "frozen-own": {
    text: "a follower freezes; its own clients, which know all servers and have sessions of 10 s",
    async play(scene) {
      const { ensemble, follower, clients } = scene;
      const first = { host: follower.host, port: follower.port };
      await clients.add([first, ...othersThan(ensemble, follower)], 10_000);
      follower.pause();
      await Bun.sleep(10_000);
      return textOf(clients.noticedAt([first]));
    },
  },
  "frozen-mutex": {
    text: "the same for Zoon's client with a `Mutex` and a session of 15 s",
    async play({ ensemble, leader }) {
      const open = () => connect(ensemble.connectString, { sessionTimeoutMs: 15_000 });
      await using zk = await until("a session at a follower", async () => {
        const client = await open();
        return client.server?.endsWith(`:${leader.port}`) ? void await client.close() : client;
      });
      const lock = await new Mutex(zk, "/mutex").acquire();
      ensemble.members.find(({ port }) => zk.server?.endsWith(`:${port}`))!.pause();
      const beganMs = performance.now();
      await until("a reply", () => zk.exists("/mutex").catch(() => undefined));
      const waitMs = performance.now() - beganMs;
      await Bun.sleep(Math.max(17_000 - waitMs, 0));
      return `wait ${seconds(waitMs)}; the lock ${lock.held ? "lives" : "is lost"}`;
    },
  },
  "gap": { text: "no packet passes between the servers for 3 s", play: gapInTheNetwork },
  "gap-held": {
    text: "the same with `holdClientsMs=9000`",
    cfg: { holdClientsMs: "9000" },
    isZoonOnly: true,
    play: gapInTheNetwork,
  },
};
