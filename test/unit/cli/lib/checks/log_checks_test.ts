import { writeFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { checkLog } from "../../../../../cli/lib/checks/log_checks.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";

/** Lines of a log, each with the start of its finding. */
const lines = [
  [
    "Client disconnected: it speaks HTTP, and this port is for ZooKeeper clients without TLS",
    "clients speak HTTP",
  ],
  ["Slow fsync of the txn log ms=1200", "fsyncs of the txn log were slow"],
  ['This server is sick reason="a write or an fsync in /d took 1.2 s"', "an fsync took more than 1 s"],
  ['This server is sick reason="the process stood still for 0.7 s"', "the process stood still"],
  [
    'This server is sick reason="it was elected, and too few followers reached its quorum port a:1"',
    "the server was elected",
  ],
  ["The disk does not take writes: client writes are refused until it recovers", "the disk was full"],
  ["Write refused: the tree is full", "the tree had reached maxTreeBytes"],
  ["Sequential create refused: the parent has no sequence numbers left", "a znode had no sequence numbers"],
  ["TLS connection refused", "TLS connections were refused"],
  ["TLS connection of another server refused", "TLS connections were refused"],
  [
    'Connection refused reason="its address already has 60 connections (maxClientCnxns)"',
    "clients were refused",
  ],
  ["fsync-ing the write ahead log in SyncThread:1 took 1200ms", "fsyncs of the txn log were slow"],
  ["Too many connections from /127.0.0.1 - max is 60", "clients were refused"],
];

test("doctor reads Zoon's logs and Apache's", () => {
  const log = makeTempPath();
  for (const [line, start] of lines) {
    writeFileSync(log, `WARN  ${line}\n`);
    expect(checkLog(log).map(({ seen }) => seen.slice(0, start.length)), line).toEqual([start]);
  }
});
