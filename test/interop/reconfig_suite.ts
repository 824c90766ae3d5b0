/**
 * Changes an ensemble while it runs: adds and removes observers and voters, removes the leader, changes
 * ports, and restarts from the dynamic files. The same tests run for Zoon, for Apache and for both together.
 */
import { expect, test } from "bun:test";
import {
  BadVersionError,
  connect,
  ConnectionLossError,
  type ReconfigRequest,
  type ZooKeeper,
} from "../../mod.ts";
import { freePorts } from "../../src/local_ensemble/local_ensemble.ts";
import { failure } from "../kit/failure.ts";
import { type Ensemble, type Member, withEnsemble } from "../kit/processes/ensemble.ts";
import type { Flavor } from "../kit/processes/server.ts";
import { until } from "../kit/wait.ts";
import {
  configAt,
  filesOf,
  filesOnceStored,
  knows,
  lineOf,
  listOf,
  reconfigCfg,
  sorted,
  startJoining,
  superClient,
  textOf,
  versionOf,
} from "./reconfig_checks.ts";

/**
 * Registers the tests of an ensemble of three whose servers are of these kinds, in the order of their ids.
 */
export function testReconfiguration(flavors: readonly [Flavor, Flavor, Flavor]): void {
  const clients: ZooKeeper[] = [];
  const clientOf = async (...members: Member[]) => {
    const client = await superClient(members);
    clients.push(client);
    return client;
  };
  /** A test whose failure shows what the servers logged. */
  const reconfigTest = (title: string, body: (ensemble: Ensemble) => Promise<void>) =>
    test(title, () =>
      withEnsemble(flavors, { cfg: reconfigCfg }, async (ensemble) => {
        ensemble.configure(listOf(ensemble.members));
        await ensemble.start();
        try {
          await body(ensemble);
        } finally {
          await Promise.all(clients.splice(0).map((client) => client.close().catch(() => {})));
        }
      }));

  reconfigTest(
    "the first leader gives the membership a version and moves it out of zoo.cfg",
    async (servers) => {
      const lines = Object.entries(listOf(servers.members)).map(([key, value]) => `${key}=${value}`);
      const config = await configAt(servers.member(1));
      expect(versionOf(config)).toMatch(/^[1-9a-f][0-9a-f]*00000000$/);
      expect(sorted(config)).toBe(sorted([...lines, `version=${versionOf(config)}`].join("\n")));
      for (const server of servers.members) {
        await knows(server, config);
        const dynamic = `zoo.cfg.dynamic.${versionOf(config)}`;
        const files = await filesOnceStored(server, config);
        expect(Object.keys(files).sort()).toEqual(["zoo.cfg", "zoo.cfg.bak", dynamic]);
        expect(files[dynamic].trimEnd()).toBe(lines.sort().join("\n"));
        expect(files["zoo.cfg"]).toContain(
          `dynamicConfigFile=${server.zooCfg}.dynamic.${versionOf(config)}\n`,
        );
        expect(files["zoo.cfg"]).not.toContain("server.1=");
        expect(files["zoo.cfg.bak"]).toContain("server.1=");
      }
    },
  );

  reconfigTest("an observer joins, becomes a voter, an observer again, and leaves", async (servers) => {
    const client = await clientOf(...servers.members);
    await client.create("/before", "x");
    const fourth = await startJoining(servers, flavors[0], "observer");

    const joined = textOf(await client.reconfig({ joining: `server.4=${lineOf(fourth, "observer")}` }));
    expect(joined).toContain(`server.4=${lineOf(fourth, "observer")}`);
    for (const server of servers.members) await knows(server, joined);
    await fourth.serves("observer");
    const own = await clientOf(fourth);
    expect(textOf(await own.getData("/before"))).toBe("x");
    await own.create("/by-observer", "y");

    for (const [role, mode] of [["participant", "follower"], ["observer", "observer"]] as const) {
      const changed = textOf(await client.reconfig({ joining: `server.4=${lineOf(fourth, role)}` }));
      await fourth.serves(mode);
      for (const server of servers.members) await knows(server, changed);
      expect(textOf(await own.getData("/by-observer"))).toBe("y");
      await own.setData("/by-observer", "y");
    }

    const left = textOf(await client.reconfig({ leaving: "4" }));
    expect(left).not.toContain("server.4=");
    for (const server of servers.members.slice(0, 3)) await knows(server, left);
    await client.setData("/before", "z");
  });

  reconfigTest("a voter joins at once, and counts", async (servers) => {
    const fourth = await startJoining(servers, flavors[1], "participant");
    const client = await clientOf(...servers.members);
    const joined = textOf(await client.reconfig({ joining: `server.4=${lineOf(fourth)}` }));
    for (const server of servers.members) await knows(server, joined);
    const leader = await servers.settled();
    const [victim, other] = servers.members.filter((server) => server !== leader && server !== fourth);
    const onLeader = await clientOf(leader);
    await victim.kill();
    await onLeader.create("/three-of-four", "x");
    await other.kill();
    const outcome = onLeader.create("/two-of-four", "x").then(() => "acknowledged", () => "lost");
    await leader.ceases();
    expect(await outcome).toBe("lost");
    await servers.start(other.id);
    expect(textOf(await retryWhileLost(() => client.getData("/three-of-four")))).toBe("x");
  });

  reconfigTest("a removed server keeps following, under the next leader, too", async (servers) => {
    const fourth = await startJoining(servers, flavors[0], "participant");
    const client = await clientOf(...servers.members);
    await client.reconfig({ joining: `server.4=${lineOf(fourth)}` });
    const leader = await servers.settled();
    const removed = servers.members.find((server) => server !== leader)!;
    const config = textOf(await client.reconfig({ leaving: String(removed.id) }));
    await knows(removed, config);
    await leader.kill();
    await servers.settled();
    await retryWhileLost(() => client.setData("/", "after the leader"));
    const own = await clientOf(removed);
    await retryWhileLost(() => own.sync("/").then(() => true));
    expect(textOf(await retryWhileLost(() => own.getData("/")))).toBe("after the leader");
    await retryWhileLost(() => own.setData("/", "by the removed one"));
  });

  reconfigTest("a removed leader hands over, and no acknowledged write is lost", async (servers) => {
    const fourth = await startJoining(servers, flavors[2], "participant");
    const client = await clientOf(...servers.members);
    await client.reconfig({ joining: `server.4=${lineOf(fourth)}` });
    await client.create("/written", "");
    const leader = await servers.settled();
    const rest = servers.members.filter((server) => server !== leader);

    const load = writing(await Promise.all(rest.map((server) => clientOf(server))));
    const removed = await change(client, { leaving: String(leader.id) });
    expect(removed).not.toContain(`server.${leader.id}=`);
    const next = await servers.settled(undefined, rest);
    expect(next).not.toBe(leader);
    for (const server of rest) await knows(server, removed);
    const acknowledged = await load.end();
    expect(acknowledged.size).toBeGreaterThan(0);

    // Not every server of Apache's: one that has to come twice may show less than it holds, among its own
    // kind, too.
    for (const judge of rest.filter((server) => server === next || server.flavor === "zoon")) {
      const own = await clientOf(judge);
      await retryWhileLost(() => own.sync("/").then(() => true));
      const there = new Set((await retryWhileLost(() => own.getChildren("/written"))).children);
      expect([...acknowledged].filter((name) => !there.has(name))).toEqual([]);
    }
    await retryWhileLost(() => client.setData("/written", "after the hand-over"));
  });

  reconfigTest("a server's client port moves, and its quorum and election ports too", async (servers) => {
    const leader = await servers.settled();
    const moving = servers.members.find((server) => server !== leader)!;
    const others = servers.members.filter((server) => server !== moving);
    const client = await clientOf(...others);
    const before = { ...moving.ports };
    moving.ports = { ...before, client: (await freePorts()).client };
    let config = textOf(await client.reconfig({ joining: `server.${moving.id}=${lineOf(moving)}` }));
    await knows(moving, config);

    moving.ports = { ...await freePorts(), client: moving.ports.client };
    config = textOf(await client.reconfig({ joining: `server.${moving.id}=${lineOf(moving)}` }));
    await knows(moving, config);
    for (const server of others) await knows(server, config);
    // The others can do without each other only if they reach it.
    const follower = others.find((server) => server !== leader)!;
    await follower.kill();
    await servers.settled();
    await retryWhileLost(async () => (await clientOf(moving)).setData("/", "moved"));
  });

  reconfigTest("all servers restart with the last committed configuration", async (servers) => {
    const client = await clientOf(...servers.members);
    const observer = await startJoining(servers, flavors[0], "observer");
    await client.reconfig({ joining: `server.4=${lineOf(observer, "observer")}` });
    const config = textOf(await client.reconfig({}));
    for (const server of servers.members) await knows(server, config);
    await client.create("/kept", "x");
    await Promise.all(servers.members.map((server) => server.kill()));
    await servers.start();
    for (const server of servers.members) {
      await knows(server, config);
      expect(filesOf(server)["zoo.cfg.bak"]).toContain("server.1=");
    }
    expect(textOf(await retryWhileLost(() => client.getData("/kept")))).toBe("x");
    const again = textOf(await client.reconfig({ leaving: "4" }));
    expect(again).not.toContain("server.4=");
  });

  reconfigTest("a server that was down learns the new configuration", async (servers) => {
    const leader = await servers.settled();
    const away = servers.members.find((server) => server !== leader)!;
    await away.kill();
    const fourth = await startJoining(servers, flavors[0], "participant");
    const client = await clientOf(...servers.members.filter((server) => server !== away));
    const config = textOf(await client.reconfig({ joining: `server.4=${lineOf(fourth)}` }));
    away.start();
    await knows(away, config);
  });

  reconfigTest("a whole new membership may put servers into groups", async (servers) => {
    const client = await clientOf(...servers.members);
    const members = Object.entries(listOf(servers.members)).map(([key, value]) => `${key}=${value}`);
    // Server 1 outweighs the others.
    const newMembers = [...members, "group.1=1:2:3", "weight.1=3"];
    const config = textOf(await client.reconfig({ newMembers }));
    expect(config).toContain("\ngroup.1=1:2:3\n");
    for (const server of servers.members) await knows(server, config);
    await Promise.all([servers.member(2).kill(), servers.member(3).kill()]);
    await servers.member(1).serves("leader");
    const alone = await clientOf(servers.member(1));
    await retryWhileLost(() => alone.setData("/", "alone"));
  });

  reconfigTest("an impossible change is refused and changes nothing", async (servers) => {
    const client = await clientOf(...servers.members);
    const config = textOf(await client.getConfig());
    const refused = async (request: ReconfigRequest): Promise<number> => {
      try {
        await client.reconfig(request);
      } catch (error) {
        return (error as { code: number }).code;
      }
      throw new Error(`granted: ${JSON.stringify(request)}`);
    };
    const current = parseInt(versionOf(config), 16);
    expect(await refused({ leaving: "3", fromConfig: current + 1 })).toBe(-103);
    expect(await refused({ leaving: "1,2" })).toBe(-8);
    expect(await refused({ joining: "server.9=127.0.0.1:1:2" })).toBe(-8);
    expect(await refused({ joining: "server.9=127.0.0.1:1:1;5" })).toBe(-8);
    expect(await refused({ newMembers: "" })).toBe(-8);
    const newcomers = [7, 8, 9].map((id) => `server.${id}=127.0.0.1:${id}:1${id};2${id}`);
    expect(await refused({ joining: newcomers })).toBe(-13);
    expect(sorted(textOf(await client.getConfig()))).toBe(sorted(config));
    const granted = textOf(await client.reconfig({ fromConfig: current }));
    expect(parseInt(versionOf(granted), 16)).toBeGreaterThan(current);
  });

  reconfigTest("only a client that may write /zookeeper/config can change the ensemble", async (servers) => {
    const nobody = await connect(servers.connectString);
    try {
      expect(await failure(nobody.reconfig({}))).toMatchObject({ code: -102 });
      const client = await clientOf(...servers.members);
      await client.setAcl("/zookeeper/config", [{ scheme: "world", id: "anyone", perms: 3 }]);
      await nobody.sync("/");
      expect(versionOf(textOf(await nobody.reconfig({})))).not.toBe("none");
    } finally {
      await nobody.close();
    }
  });

  reconfigTest("a watch on the configuration fires for every client", async (servers) => {
    const client = await clientOf(...servers.members);
    const heard = servers.members.map(async (server) => {
      const watching = await clientOf(server);
      const { promise, resolve } = Promise.withResolvers<string>();
      await watching.getConfig({ watch: ({ type, path }) => resolve(`${type} ${path}`) });
      return { promise };
    });
    const watches = await Promise.all(heard);
    await client.reconfig({});
    expect(await Promise.all(watches.map(({ promise }) => promise))).toEqual(
      servers.members.map(() => "NodeDataChanged /zookeeper/config"),
    );
  });
}

/** Asks again while the connection is lost, as it may be just after servers have changed their roles. */
function retryWhileLost<T>(ask: () => Promise<T>): Promise<T> {
  return until("an answer", async () => {
    try {
      return await ask();
    } catch (error) {
      if (error instanceof ConnectionLossError) return undefined;
      throw error;
    }
  });
}

/**
 * Asks for a change that may end the connection, as when the leader is removed. If the reply is lost, the
 * version shows whether the change was made.
 *
 * @returns The new configuration.
 */
async function change(client: ZooKeeper, request: ReconfigRequest): Promise<string> {
  const before = textOf(await client.getConfig());
  const fromConfig = parseInt(versionOf(before), 16);
  return await until("the change to be committed", async () => {
    try {
      return textOf(await client.reconfig({ ...request, fromConfig }));
    } catch (error) {
      if (error instanceof ConnectionLossError) return undefined;
      if (!(error instanceof BadVersionError)) throw error;
      return textOf(await client.getConfig());
    }
  });
}

/** Lets each client write. @returns What ends them and tells which znodes were acknowledged. */
function writing(clients: readonly ZooKeeper[]) {
  const acknowledged = new Set<string>();
  let over = false;
  const writers = clients.map(async (client, writer) => {
    for (let count = 0; !over; count++) {
      const name = `${writer}-${count}`;
      try {
        await client.create(`/written/${name}`, "");
        acknowledged.add(name);
      } catch (error) {
        if (!(error instanceof ConnectionLossError)) throw error;
      }
    }
  });
  return {
    async end(): Promise<ReadonlySet<string>> {
      const count = acknowledged.size;
      await until("writes after the change", () => acknowledged.size > count ? true : undefined);
      over = true;
      await Promise.all(writers);
      return acknowledged;
    },
  };
}
