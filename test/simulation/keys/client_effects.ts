/** What the keys for sessions and znodes do, where that depends on time or on other servers. */
import { encodeTtlOwner } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { containerOwner } from "../../../src/protocol/session_id.ts";
import { defineEffects, failsWith, type KeyEffect } from "../../kit/config/key_effect.ts";
import { dirs, writeSnapshotNow } from "../../kit/storage/log_files.ts";
import { Applier, create, entryOf, makeTree } from "../../kit/storage/txns.ts";
import { ports } from "../sim_config.ts";
import { KeyStage, startStandalone, withoutCheckers } from "./key_stage.ts";

const container = { kind: "create", data: "", ephemeral: false, sequential: false, container: true } as const;

/** @returns What `look` returns after 2 s and after 4 s. */
function lookTwice<T>(stage: KeyStage, look: () => T): T[] {
  return [2000, 2000].map((ms) => {
    stage.pass(ms);
    return look();
  });
}

export const clientEffects: readonly KeyEffect[] = [
  ...defineEffects("how long a connection without a session stays open", {}, (lines) => {
    const stage = startStandalone(lines);
    return stage.measureSilentConnection(stage.leader, ports.client);
  }, [["nio.sessionlessCnxnTimeout", "2000", 2000, 10_000]]),

  ...defineEffects(
    "when ten empty containers are deleted",
    { "znode.container.checkIntervalMs": "1000" },
    (lines) => {
      const stage = startStandalone(lines);
      const client = stage.client(stage.leader);
      for (let number = 0; number < 10; number++) {
        client.ask({ ...container, path: `/${number}` });
        client.create(`/${number}/child`);
        client.ask({ kind: "delete", path: `/${number}/child`, version: -1 });
      }
      const logged = stage.leader.zxid;
      return stage.measure("ten deletions", () => stage.leader.zxid === logged + 10, 100_000);
    },
    [
      ["znode.container.checkIntervalMs", "1000", 1100, 60_100],
      ["znode.container.maxPerMinute", "120", 5500, 1100],
    ],
  ),

  ...defineEffects("whether an unused container exists after 2 s and after 4 s", {
    "znode.container.checkIntervalMs": "100",
  }, (lines) => {
    const stage = startStandalone(lines, withoutCheckers);
    const client = stage.client(stage.leader);
    client.ask({ ...container, path: "/c" });
    return lookTwice(stage, () => client.read("/c") !== null);
  }, [["znode.container.maxNeverUsedIntervalMs", "3000", [true, false], [true, true]]]),

  // Without the key, a znode of 3.5.3 is an ephemeral whose session has ended.
  ...defineEffects("the znodes with a TTL of 3 s that exist after 2 s and after 4 s", {
    extendedTypesEnabled: "true",
    "znode.container.checkIntervalMs": "100",
  }, (lines) => {
    const stage = new KeyStage(lines, { voters: 1, ...withoutCheckers });
    const { disk, time } = stage.server(1);
    // The txn of an ephemeral names its owner, so it can stand for the TTL znodes of both formats.
    const owners = { "/old": containerOwner | 3000n, "/new": encodeTtlOwner(3000) };
    const tree = makeTree();
    const applier = new Applier(tree);
    for (const [index, [path, clientId]] of Object.entries(owners).entries()) {
      const header = { zxid: index + 1, clientId, timeMs: time.wallBaseMs };
      applier.applyEntry(entryOf(create(path, { ephemeral: true }), header));
    }
    disk.makeDirectory(dirs.snapshots);
    writeSnapshotNow({
      disk,
      tree,
      directory: dirs.snapshots,
      compression: "none",
      packer: null,
      withLastZxid: true,
    });
    const client = stage.start().client(stage.leader);
    return lookTwice(stage, () => Object.keys(owners).filter((path) => client.read(path) !== null).join(" "));
  }, [["emulate353TTLNodes", "true", ["/old /new", ""], ["/new", ""]]]),

  ...defineEffects("the txns of a new session, and the reply to its first ephemeral", {}, (lines) => {
    const stage = new KeyStage(lines, { localSessions: true }).start();
    const client = stage.client(stage.others[0]);
    const txns = stage.traces.filter(({ kind }) => kind === "propose").length;
    return [
      txns,
      client.ask({ kind: "create", path: "/e", data: "", ephemeral: true, sequential: false }).error,
    ];
  }, [
    ["localSessionsEnabled", "true", [0, ErrorCode.ephemeralOnLocalSession], [1, 0]],
    ["localSessionsUpgradingEnabled", "true", [0, 0], [0, ErrorCode.ephemeralOnLocalSession], {
      localSessionsEnabled: "true",
    }],
  ]),

  ...defineEffects("whether a server without a quorum serves reads", {}, (lines) => {
    const stage = new KeyStage(lines).start();
    const { leader, others } = stage;
    stage.client(leader).create("/a", "read");
    for (const server of others) server.kill();
    return stage.pass(5000).client(leader, { readOnlyAllowed: true }).read("/a");
  }, [["readonlymode.enabled", "true", "read", failsWith(/waited in vain for a session/)]]),

  ...defineEffects(
    "how long a server without a leader keeps its clients",
    { maxSessionTimeout: "60000" },
    (lines) => {
      const stage = new KeyStage(lines, withoutCheckers).start();
      const { leader, others: [follower, third] } = stage;
      const { session } = stage.client(follower, { ticks: 600 });
      for (const server of [third, leader]) server.kill();
      return stage.measure("a disconnect", () => !session.isEstablished);
    },
    [["holdClientsMs", "7000", 7000, 2000]],
  ),
];
