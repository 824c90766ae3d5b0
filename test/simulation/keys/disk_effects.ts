/** What the keys for the txn log and snapshots do. */
import { defineEffects, failsWith, type KeyEffect, type Lines } from "../../kit/config/key_effect.ts";
import { decodeEntry } from "../checkers/znode_history.ts";
import { KeyStage, startStandalone, withoutCheckers } from "./key_stage.ts";

/** @returns The paths of the first server's logs or snapshots. */
function listFiles(stage: KeyStage, kind: "log" | "snapshot"): string[] {
  return [...stage.server(1).disk.files().keys()].filter((path) => path.includes(`/${kind}.`));
}

/** @returns A standalone server that has taken 20 writes of 10 kB. */
function fill(lines: Lines): KeyStage {
  return startStandalone(lines).write(20, 10_000).pass(1000);
}

export const diskEffects: readonly KeyEffect[] = [
  ...defineEffects("where the files are", {}, (lines) => {
    const stage = startStandalone(lines).write(1);
    return [...listFiles(stage, "snapshot"), ...listFiles(stage, "log")].join(" ");
  }, [
    ["dataDir", "/zk", "/zk/version-2/snapshot.0 /zk/version-2/log.1", failsWith(/dataDir/)],
    [
      "dataLogDir",
      "/logs",
      "/data/version-2/snapshot.0 /logs/version-2/log.1",
      "/data/version-2/snapshot.0 /data/version-2/log.1",
    ],
  ]),

  ...defineEffects("whether a server starts on an empty disk", {}, (lines) => !!startStandalone(lines), [
    ["datadir.autocreate", "false", failsWith(/will not start.*datadir\.autocreate/), true],
    ["db.autocreate", "false", failsWith(/will not start.*db\.autocreate/), true],
  ]),

  ...defineEffects("whether a server starts with a log and no snapshot", {}, (lines) => {
    const stage = startStandalone(lines);
    stage.client(stage.leader).create("/a", "kept");
    stage.server(1).kill();
    stage.server(1).disk.remove("/data/version-2/snapshot.0");
    return stage.start().client(stage.leader).read("/a");
  }, [["snapshot.trust.empty", "true", "kept", failsWith(/will not start.*snapshot\.trust\.empty/)]]),

  ...defineEffects("the number of fsyncs for 30 writes", {}, (lines) => {
    const stage = startStandalone(lines);
    const client = stage.client(stage.leader);
    let fsyncs = 0;
    stage.leader.diskFault = ({ operation }) => {
      if (operation === "fsync") fsyncs++;
      return null;
    };
    for (let number = 0; number < 30; number++) client.create(`/${number}`);
    return fsyncs;
  }, [["forceSync", "no", 0, 30]]),

  ...defineEffects("whether an fsync of 50 ms is logged", {}, (lines) => {
    const stage = startStandalone(lines).write(1);
    stage.leader.diskTimes.nextSyncMs = 50;
    return stage.write(1).logs.some(({ message }) => /fsync/i.test(message));
  }, [["fsync.warningthresholdms", "20", true, false]]),

  ...defineEffects(
    "how long five concurrent writes take",
    { flushDelay: "900", tickTime: "500" },
    (lines) => {
      const stage = startStandalone(lines, { tickMs: 500 });
      const client = stage.client(stage.leader);
      const writes = [1, 2, 3, 4, 5].map(() =>
        client.send({ kind: "setData", path: "/", data: "", version: -1 })
      );
      return stage.measure("the replies", () => writes.every(({ outcome }) => outcome === "replied"));
    },
    [["flushDelay", "900", 900, 0], ["maxBatchSize", "5", 0, 900]],
  ),

  ...defineEffects("the size of a new log, in KB", {}, (lines) => {
    const stage = startStandalone(lines).write(1);
    return stage.leader.disk.sizeOf(listFiles(stage, "log")[0]) >> 10;
  }, [["preAllocSize", "300", 300, 65_536]]),

  ...defineEffects("the number of logs after 200 kB", { preAllocSize: "1024" }, (lines) => {
    return listFiles(fill(lines), "log").length;
  }, [["txnLogSizeLimitInKb", "45", 5, 1]]),

  // A snapshot is due at a random point between half of the limit and all of it.
  ...defineEffects("the number of snapshots after 200 kB", { preAllocSize: "1024" }, (lines) => {
    const { length } = listFiles(fill(lines), "snapshot");
    return length >= 3 && length <= 6 ? "3 to 6" : length;
  }, [["snapSizeLimitInKb", "80", "3 to 6", 1], ["snapCount", "8", "3 to 6", 1]]),

  ...defineEffects("the number of snapshots that a purge leaves", {
    snapCount: "2",
    "autopurge.purgeInterval": "10s",
  }, (lines) => {
    const stage = startStandalone(lines);
    for (let round = 0; round < 10; round++) stage.write(1).pass(100);
    const before = listFiles(stage, "snapshot").length;
    const after = listFiles(stage.pass(20_000), "snapshot").length;
    return after === before ? "all" : after;
  }, [
    ["autopurge.purgeInterval", "10s", 3, "all"],
    ["autopurge.snapRetainCount", "5", 5, 3],
    ["autopurge.snapRetainDays", "1", "all", 3],
  ]),

  // The zxid has 8 bytes, and a checksum of 13 bytes follows it.
  ...defineEffects("the size of the first snapshot, from which a server restarts", {}, (lines) => {
    const stage = startStandalone(lines).write(1);
    stage.server(1).kill();
    return stage.settle().leader.disk.sizeOf("/data/version-2/snapshot.0");
  }, [["serializeLastProcessedZxid.enabled", "false", 457, 478]]),

  // A digest has 12 bytes.
  ...defineEffects("the size of the txn that opens a session", {}, (lines) => {
    const stage = startStandalone(lines, withoutCheckers).write(0);
    return stage.traces.find((event) => event.kind === "propose")!.entry.length;
  }, [["digest.enabled", "false", 36, 48]]),

  ...defineEffects("whether the txn that ends a session lists its ephemeral", {}, (lines) => {
    const stage = new KeyStage(lines).start();
    const client = stage.client(stage.leader);
    client.create("/e", "", true);
    let isListed: boolean | undefined;
    stage.ensemble.listeners.push({
      onTrace: (_server, event) => {
        if (event.kind === "propose") isListed = JSON.stringify(decodeEntry(event.entry).body).includes("/e");
      },
    });
    client.ask({ kind: "closeSession", path: "" });
    return { isListed, left: stage.settle().client(stage.others[0]).read("/e") };
  }, [["closeSessionTxn.enabled", "false", { isListed: false, left: null }, { isListed: true, left: null }]]),
];
