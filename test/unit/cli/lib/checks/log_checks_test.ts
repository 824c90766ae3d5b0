import { writeFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { checkLog } from "../../../../../cli/lib/checks/log_checks.ts";
import { expectFailure } from "../../../../kit/failure.ts";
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

test("doctor reads Zoon's logs and Apache's", async () => {
  const log = makeTempPath();
  for (const [line, start] of lines) {
    writeFileSync(log, `WARN  ${line}\n`);
    expect((await checkLog(log)).map(({ seen }) => seen.slice(0, start.length)), line).toEqual([start]);
  }
});

async function check(content: string | Uint8Array, ending = ""): Promise<string[]> {
  const log = makeTempPath() + ending;
  writeFileSync(log, content);
  return (await checkLog(log)).map(({ severity, seen }) => `${severity}: ${seen}`);
}

test.each([
  ["warning", "2027-01-10T06:09:16.710Z ERROR A snapshot cannot be used"],
  ["warning", "zoon: bad.cfg:1: dataDir= must be a directory"],
  ["warning", "Jan 10 06:09:16 zk1 zoon[7]: zoon: The header is cut short"],
  ["warning", '{"time":"2027-01-10T06:09:16.710Z","level":"error","message":"No"}'],
  ["warning", "2027-01-10 06:09:16,710 [myid:1] - ERROR [main:QuorumPeerMain@99] - Invalid config"],
  ["warning", 'Exception in thread "main" java.lang.NoClassDefFoundError: org/apache/log4j/Logger'],
  ["note", "zoon: warning: --set snapCount is given more than once, and only the last value counts"],
  ["note", "Jan 10 06:09:16 zk1 zoon[7]: WARN  This server is not serving clients reason=ERROR"],
  ["note", "[2027-01-10 06:09:16,710] WARN Cannot open channel to 2"],
])("a line that no sign explains is a %s, and the last one is quoted: %s", async (severity, line) => {
  const what = severity === "note" ? "warnings" : "errors";
  expect(await check(`${line} first\r\nINFO  Stopping\r\n${line}`)).toEqual([
    `${severity}: the server logged ${what} (2 lines, such as "${line}")`,
  ]);
});

test.each([
  "2027-01-10T06:09:16.710Z INFO  Client connected path=/ERROR",
  "2027-01-10T06:09:16.710Z ERROR audit: session=0x1\toperation=create\tresult=failure",
  '{"level":"error","message":"audit","operation":"create","result":"failure"}',
  "INFO  Starting\nJan 10 06:09:16 zk1 zoon: ready standalone 0.0.0.0:2181",
])("nothing is found in %p", async (line) => expect(await check(line)).toEqual([]));

test("a log is also read with colours, compressed, and as PowerShell saves it", async () => {
  const found = ['note: the server logged warnings (1 line, such as "WARN  No quorum")'];
  expect(await check("\x1b[33mWARN \x1b[0m No quorum\n")).toEqual(found);
  expect(await check(Bun.gzipSync("WARN  No quorum\n"), ".gz")).toEqual(found);
  expect(await check(Buffer.from("\ufeffWARN  No quorum\r\n", "utf16le"))).toEqual(found);
});

test("what is no log is no all-clear", async () => {
  for (const content of ["", "-- No entries --\n", Bun.zstdCompressSync("x".repeat(1000))]) {
    expect(await check(content)).toEqual(["warning: no line of a server's log was read"]);
  }
});

test("a compressed log that is cut short is refused", async () => {
  await expectFailure(check(Bun.gzipSync("INFO  Starting\n").slice(0, -9), ".gz"), "cannot read the log");
});
