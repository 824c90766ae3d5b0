/** The rows of the table: each causes a failure, and says what clients have noticed. */
import { readdirSync } from "node:fs";
import { connect } from "../../mod.ts";
import { Mutex } from "../../src/recipes/mutex.ts";
import type { Member } from "../../test/kit/processes/ensemble.ts";
import { othersThan } from "../../test/kit/processes/leader_faults.ts";
import { diskFailures } from "./disk_failures.ts";
import { until } from "../../test/kit/wait.ts";
import { delayFsyncs, delayLookups, dropPackets, failLookups, setAddress } from "./machine.ts";
import {
  addMovingClients,
  after,
  afterWithLeader,
  type Failure,
  hangMs,
  pauseFor,
  type Scene,
  seconds,
} from "./scene.ts";

const blockQuorumPort = ({ ports }: Member) => dropPackets(`tcp dport ${ports.quorum}`);

/** @returns What clients have noticed of an attempt to make the follower lead. */
const afterHandOver = (scene: Scene) => afterWithLeader(12_000, scene);

async function killLeader(scene: Scene): Promise<string> {
  await scene.leader.kill();
  return await after(8000, scene, othersThan(scene.ensemble, scene.leader));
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
  ...diskFailures,
  "dns-kill": {
    text: "name lookups fail, and the leader is killed; clients of the others",
    async play(scene) {
      using _names = failLookups(scene.ensemble.members);
      return await killLeader(scene);
    },
  },
  "dns-hang": {
    text: "the same with lookups that hang",
    async play(scene) {
      using _names = delayLookups(scene.ensemble.members, hangMs);
      return await killLeader(scene);
    },
  },
  "dns-pause": {
    text: "name lookups fail, and the leader pauses for 0.7 s",
    async play(scene) {
      using _names = failLookups(scene.ensemble.members);
      await pauseFor(scene.leader, 700);
      return await after(6000, scene);
    },
  },
  "dns-slow": {
    text: "a name lookup takes 10 s, and a follower is killed; clients of the others",
    async play(scene) {
      using _names = delayLookups(scene.ensemble.members, 10_000);
      await scene.follower.kill();
      return await after(25_000, scene, othersThan(scene.ensemble, scene.follower));
    },
  },
  "new-address": {
    text: "a follower restarts with a new IP address; its own clients",
    async play(scene) {
      const { ensemble, follower } = scene;
      await follower.kill();
      const { election, quorum } = follower.ports;
      using _rule = dropPackets(`ip daddr 127.0.0.1 tcp dport { ${election}, ${quorum} }`);
      setAddress(ensemble.members, follower, "127.0.0.2");
      follower.start();
      return await after(15_000, scene, [follower]);
    },
  },
  "blocked-port": {
    text: "a firewall drops what comes for the leader's quorum port; clients of the others",
    async play(scene) {
      using _rule = blockQuorumPort(scene.leader);
      return await after(20_000, scene, othersThan(scene.ensemble, scene.leader));
    },
  },
  "blocked-mixed": {
    text: "the same if one follower is an Apache server",
    leader: "server 3",
    prepare(ensemble) {
      ensemble.member(1).flavor = "apache-3.9";
    },
    async play(scene) {
      using _rule = blockQuorumPort(scene.leader);
      return await after(40_000, scene, othersThan(scene.ensemble, scene.leader));
    },
  },
  "blocked-winner": {
    text: "the leader restarts, and a server with such a port wins; the other two are Apache servers",
    leader: "not server 3",
    prepare(ensemble) {
      for (const id of [1, 2]) ensemble.member(id).flavor = "apache-3.9";
    },
    async play(scene) {
      const winner = scene.ensemble.member(3);
      using _rule = blockQuorumPort(winner);
      await scene.leader.kill();
      await Bun.sleep(1000);
      scene.leader.start();
      return await after(45_000, scene, othersThan(scene.ensemble, winner));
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
      using _disk = delayFsyncs([scene.follower], 750);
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
      await pauseFor(leader, 700);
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
      const moving = await addMovingClients(scene, scene.follower, 10_000);
      scene.follower.pause();
      return await after(10_000, scene, [moving]);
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
