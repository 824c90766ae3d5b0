/** What a server makes of damaged and missing files: a doubt if it is a member of an ensemble, else no start. */
import { describe, expect, test } from "bun:test";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import type { Database } from "../../../src/storage/database.ts";
import { RecoveryError } from "../../../src/storage/errors.ts";
import { SnapshotWriter } from "../../../src/storage/snapshot_writer.ts";
import { logHeader } from "../../../src/storage/txn_log_format.ts";
import { MemoryDisk } from "../../kit/memory_disk.ts";
import { create, entryOf, makeTree } from "../../kit/txns.ts";
import { openDatabase } from "../../kit/databases.ts";
import { dirs, join, pathFor, record, recoverFrom } from "../../kit/log_files.ts";

const epochs = [[1, 2, 3], [1, 2, 3, 4]].map((counters, at) =>
  counters.map((counter) => makeZxid(at + 1, counter))
);
const last = epochs[1][3];

/** The data of a member: an empty snapshot, and a log of digested txns for each epoch. */
function memberDisk(isDigested = true): MemoryDisk {
  const disk = new MemoryDisk();
  disk.makeDirectory(dirs.snapshots);
  const tree = makeTree();
  const directory = dirs.snapshots;
  SnapshotWriter.writeNow({ disk, directory, tree, compression: "none", packer: null, withLastZxid: true });
  for (const zxids of epochs) {
    const entries = zxids.map((zxid) => {
      const bare = entryOf(create(pathFor(zxid)), { zxid });
      tree.apply(bare, 0, bare.length, null, null);
      return isDigested ? entryOf(create(pathFor(zxid)), { zxid }, tree.digest) : bare;
    });
    disk.put(logPath(zxids[0]), join(logHeader, ...entries.map(record)));
  }
  return disk;
}

const logPath = (zxid: Zxid) => `${dirs.logs}/log.${zxid.toString(16)}`;

describe("data that contradicts the digests in its log", () => {
  test("is a doubt of a member, which can have acknowledged all txns in its log", () => {
    const disk = memberDisk();
    disk.remove(logPath(epochs[0][0]));
    const { doubt, lastZxid, tree } = recoverFrom(disk, { isMember: true });
    expect(doubt?.reason).toContain(`differs from the digest that txn 0x${last.toString(16)} has`);
    expect([doubt?.acknowledgedMax, lastZxid, tree.lastProcessedZxid]).toEqual([last, -1, -1]);
  });

  test("stops the start of a standalone server", () => {
    const disk = memberDisk();
    disk.remove(logPath(epochs[0][0]));
    expect(() => recoverFrom(disk)).toThrow(RecoveryError);
  });

  test("is no doubt if the log has no digests, as that of an older ZooKeeper", () => {
    const { doubt, lastZxid } = recoverFrom(memberDisk(false), { isMember: true });
    expect([doubt, lastZxid]).toEqual([null, last]);
  });
});

describe("damaged epoch files", () => {
  const text = (epoch: string) => new TextEncoder().encode(epoch);

  /** A member that has followed a leader of epoch 2 to the end of its log. */
  function disk(files: Readonly<Record<string, string>>): MemoryDisk {
    const disk = memberDisk();
    for (const [name, epoch] of Object.entries({ acceptedEpoch: "2", currentEpoch: "2", ...files })) {
      disk.put(`${dirs.snapshots}/${name}`, text(epoch));
    }
    return disk;
  }

  test("are a doubt at every start until a leader's data is there", () => {
    const damaged = disk({ acceptedEpoch: "?" });
    for (const _ of ["first start", "second start"]) {
      const { database } = openDatabase(damaged);
      database.loadEpochs();
      expect(database.doubt).toMatchObject({ acknowledgedMax: last, hasForgottenEpoch: true });
      expect([database.tree.lastProcessedZxid, database.acceptedEpoch]).toEqual([-1, 2]);
      database.close();
    }
    const { database } = openDatabase(damaged);
    database.tree.clear();
    database.tree.lastProcessedZxid = makeZxid(3, 1);
    database.replaceByTree();
    database.close();
    expect(recoverFrom(damaged, { isMember: true })).toMatchObject({ doubt: null, lastZxid: makeZxid(3, 1) });
  });

  test("let the server vote if an operator says so, but it accepts only much later epochs", () => {
    const damaged = disk({ acceptedEpoch: "?" });
    damaged.put("/data/initialize", text(""));
    for (const _ of ["first start", "second start"]) {
      const { database } = openDatabase(damaged);
      database.loadEpochs();
      expect([database.currentEpoch, database.acceptedEpoch]).toEqual([2, 102]);
      database.close();
    }
  });

  test("are none if the log tells the epoch", () => {
    const { database } = openDatabase(disk({ currentEpoch: "" }));
    database.loadEpochs();
    expect([database.doubt, database.currentEpoch]).toEqual([null, 2]);
  });

  test("name the newest txn again after a start, so that its loss is noticed", () => {
    for (const currentEpoch of ["", "2", "2\n2000\0\0\0\0"]) {
      const damaged = disk({ currentEpoch });
      openDatabase(damaged).database.loadEpochs();
      damaged.remove(logPath(epochs[1][0]));
      const { database } = openDatabase(damaged);
      database.loadEpochs();
      expect(database.doubt?.reason).toContain(`had txns up to 0x${last.toString(16)}`);
    }
  });
});

test("a stopped server has a doubt if the end of its log is lost, but not if a leader had removed it", () => {
  const doubtAfter = (change: (database: Database, disk: MemoryDisk) => void) => {
    const disk = memberDisk();
    const { database } = openDatabase(disk);
    database.loadEpochs();
    change(database, disk);
    return recoverFrom(disk, { isMember: true }).doubt;
  };
  const lost = doubtAfter((database, disk) => {
    database.close();
    disk.remove(logPath(epochs[1][0]));
  });
  expect(lost?.reason).toContain(`had txns up to 0x${last.toString(16)}`);
  const removed = doubtAfter((database) => {
    database.truncate(epochs[0][2]);
    database.close();
  });
  expect(removed).toBeNull();
});

test("a log that is lost is a doubt once a later epoch has begun, until a leader orders to remove its txns", () => {
  const open = () => {
    const disk = memberDisk();
    const { database } = openDatabase(disk);
    database.loadEpochs();
    database.saveEpoch("acceptedEpoch", 3);
    database.saveEpoch("currentEpoch", 3);
    return { disk, database };
  };
  const lost = open();
  lost.database.close();
  lost.disk.remove(logPath(epochs[1][0]));
  const { database } = openDatabase(lost.disk);
  database.loadEpochs();
  expect(database.doubt).toMatchObject({ acknowledgedMax: null, hasForgottenEpoch: false });
  expect(database.doubt?.reason).toContain(`had txns up to 0x${last.toString(16)}`);

  const truncated = open();
  expect(truncated.database.truncate(epochs[0][1])).toBe(true);
  truncated.database.close();
  const again = openDatabase(truncated.disk).database;
  again.loadEpochs();
  expect([again.doubt, again.currentEpoch, again.tree.lastProcessedZxid]).toEqual([null, 3, epochs[0][1]]);
});
