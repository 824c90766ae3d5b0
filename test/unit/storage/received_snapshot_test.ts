import { expect } from "bun:test";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { runLater } from "../../../src/storage/disk_work.ts";
import { emptyDisk, finish, openDatabase } from "../../kit/storage/databases.ts";

slowTest(
  "a leader's tree does not count as durable after a failed fsync, although the next one succeeds",
  () => {
    const { disk, database } = openDatabase(emptyDisk());
    let fsyncs = 0;
    disk.fault = ({ operation }) => operation === "fsync" && ++fsyncs === 1 ? "EIO" : null;
    const received = database.snapshots.receive(5);
    const piece = new Uint8Array(1024 * 1024);
    while (fsyncs === 0) {
      received.push(piece, 0, piece.length);
      disk.settle();
    }
    expect(() => finish(disk, (done) => runLater(disk, received.complete(), done))).toThrow("EIO");
  },
);
