/**
 * One server opens the data directory that another one wrote, and has the same tree.
 *
 * The writer is killed in the middle of a write. Each directory is copied before it is opened. The server
 * that wrote it opens a copy, too, and the others must load the same tree.
 */
import { beforeAll, describe, expect, test } from "bun:test";
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { runProcess } from "../kit/processes/process.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until, untilMaxMs, within } from "../kit/wait.ts";
import { apacheProgram } from "./client_programs.ts";
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";
import { type Flavor, type RunningServer, startServer } from "../kit/processes/server.ts";
import { type ApacheVersion, apacheVersions } from "./apache_install.ts";
import { isLong } from "./long.ts";
import { target } from "./target.ts";
import { dumpTree, superCfg, type TreeDump } from "./tree_dump.ts";
import { type LeftSession, runWorkload, workloadCfg, writeUntilCut } from "./tree_workload.ts";
import { WireSession } from "../wire/session.ts";

const logHeaderBytes = 16;
const apaches: Flavor[] = ["apache-3.8", ...isLong ? ["apache-3.9" as const] : [], "apache-3.10"];
/** The server under test and both of Apache's, each once. */
const everyone: Flavor[] = [target, ...apaches.filter((flavor) => flavor !== target)];

function copyOf(directory: string): string {
  const copy = makeTempDir();
  cpSync(directory, copy, { recursive: true });
  return copy;
}

/** @returns The paths of a directory's logs or snapshots, oldest first. */
function listFiles(directory: string, prefix: "log." | "snapshot."): string[] {
  const versionDir = join(directory, "version-2");
  return readdirSync(versionDir).filter((name) => name.startsWith(prefix))
    .sort((a, b) => parseInt(a.split(".")[1], 16) - parseInt(b.split(".")[1], 16))
    .map((name) => join(versionDir, name));
}

/** Starts a server on a directory. Apache takes the compression as a property, as all in Table B. */
function open(flavor: Flavor, dataDir: string, cfg: Record<string, string> = {}): Promise<RunningServer> {
  return startServer({ flavor, dataDir, cfg: { ...superCfg, ...workloadCfg, ...cfg } });
}

/** What a server made of a directory. */
interface Opened {
  tree: TreeDump;
  digestMismatches: number | undefined;
  /** Ephemerals of the session that was left open, after it came back with its old password. */
  ephemerals: string[];
}

async function openAndRead(flavor: Flavor, dataDir: string, left: LeftSession): Promise<Opened> {
  const server = await open(flavor, dataDir);
  try {
    const tree = await dumpTree(server);
    const session = await WireSession.open(server, left.ticket);
    const ephemerals = (await session.getEphemerals("/")).body.paths.sort();
    await session.vanish();
    return { tree, digestMismatches: await digestMismatches(server), ephemerals };
  } finally {
    await server.kill();
  }
}

async function digestMismatches(server: RunningServer): Promise<number | undefined> {
  expect(server.log()).not.toContain("igest mismatch");
  expect(server.log()).not.toContain("Digests are not matching");
  const line = /^zk_digest_mismatches_count\t(\d+)$/m.exec(await fourLetterWord(server, "mntr", untilMaxMs));
  return line === null ? undefined : Number(line[1]);
}

interface Written {
  directory: string;
  left: LeftSession;
  acknowledged: string[];
}

/** Lets a server write, kills it during further writes, and returns the acknowledged ones. */
async function write(flavor: Flavor, compression = ""): Promise<Written> {
  const directory = makeTempDir();
  const server = await open(flavor, directory, { "snapshot.compression.method": compression });
  const left = await runWorkload(server, "swap");
  const cut = Promise.withResolvers<void>();
  const writing = writeUntilCut(server, "/swap", cut.resolve);
  await within("the first writes", cut.promise);
  await until("three logs and two snapshots", () => {
    const snapshotName = new RegExp(`^snapshot\\.[0-9a-f]+${compression && `\\.${compression}`}$`);
    const snapshots = readdirSync(join(directory, "version-2")).filter((name) => snapshotName.test(name));
    return listFiles(directory, "log.").length >= 3 && snapshots.length >= 2;
  });
  await server.kill();
  return { directory, left, acknowledged: await writing };
}

const writers: { flavor: Flavor; compression: string }[] = [
  { flavor: "apache-3.8", compression: "" },
  { flavor: "apache-3.8", compression: "snappy" },
  { flavor: "apache-3.10", compression: "" },
  { flavor: "apache-3.9", compression: "gz" },
  ...(target === "zoon" ? ["", "gz"].map((compression) => ({ flavor: target, compression })) : []),
];

for (const { flavor: writer, compression } of writers) {
  const kind = compression === "" ? "plain" : compression;
  const readers = [writer, ...everyone.filter((flavor) => flavor !== writer)]
    .filter((flavor) => writer === target || flavor === writer || flavor === target);

  test(`what ${writer} wrote with ${kind} snapshots and a kill -9, ${readers.slice(1).join(" and ")} opens`, async () => {
    const { directory, left, acknowledged } = await write(writer, compression);
    const own = await openAndRead(writer, copyOf(directory), left);
    expect(Object.keys(own.tree)).toEqual(expect.arrayContaining(acknowledged));
    expect(own.ephemerals).toEqual(left.ephemerals);
    expect(Object.keys(own.tree)).toContain("/swap/owner-is-gone");
    expect(Object.keys(own.tree)).not.toContain("/swap/goes-with-its-session");
    for (const reader of readers.slice(1)) {
      expect(await openAndRead(reader, copyOf(directory), left)).toEqual(own);
    }
  });
}

test("every server drops an incomplete last record", async () => {
  const writer = target;
  const { directory, left } = await write(writer);
  // A crash tears only a txn that is not durable yet. Remove the files that may show that this one was.
  for (const snapshot of listFiles(directory, "snapshot.").slice(1)) rmSync(snapshot);
  rmSync(join(directory, "version-2", ".zoon.epochs"), { force: true });
  const logs = listFiles(directory, "log.");
  const measureRecords = (log: string) => readFileSync(log).findLastIndex((byte) => byte !== 0) + 1;
  // The server may have been killed before the first record of a new log.
  if (measureRecords(logs.at(-1)!) <= logHeaderBytes) rmSync(logs.pop()!);
  const log = logs.at(-1)!;
  const end = measureRecords(log);
  for (const lost of [1, 20]) {
    truncateSync(log, end - lost);
    const own = await openAndRead(writer, copyOf(directory), left);
    for (const reader of everyone.slice(1)) {
      expect(await openAndRead(reader, copyOf(directory), left)).toEqual(own);
    }
  }
});

test("the servers open one directory in turn, and each continues to write", async () => {
  const round: { flavor: Flavor; leave: "stop" | "kill" }[] = [
    { flavor: "apache-3.8", leave: "kill" },
    { flavor: target, leave: "stop" },
    { flavor: "apache-3.10", leave: "stop" },
    { flavor: target, leave: "kill" },
    { flavor: "apache-3.8", leave: "stop" },
    { flavor: target, leave: "kill" },
  ];
  const directory = makeTempDir();
  let before: TreeDump | undefined;
  for (const [stage, { flavor, leave }] of round.entries()) {
    const server = await open(flavor, directory);
    if (before !== undefined) expect(await dumpTree(server)).toEqual(before);
    await runWorkload(server, `stage-${stage}`);
    before = await dumpTree(server);
    if (flavor !== "zoon") expect(await digestMismatches(server)).toBe(0);
    if (leave === "stop") await server.stop();
    else await server.kill();
  }
  expect(Object.keys(before ?? {}).filter((path) => /^\/stage-\d$/.test(path))).toHaveLength(round.length);
});

describe("Apache's offline tools read what was written", () => {
  let written: Written;
  let tree: TreeDump;
  beforeAll(async () => {
    written = await write(target);
    const server = await open(target, copyOf(written.directory));
    tree = await dumpTree(server);
    await server.kill();
  });
  const versions: ApacheVersion[] = isLong ? [...apacheVersions] : ["3.8", "3.10"];

  for (const version of versions) {
    test(`TxnLogToolkit ${version} lists every txn`, async () => {
      const listed: string[] = [];
      for (const log of listFiles(written.directory, "log.")) {
        const { out, err, code } = await runProcess(
          apacheProgram(version, "org.apache.zookeeper.server.persistence.TxnLogToolkit", "-d", log),
        );
        expect({ code, err }).toEqual({ code: 0, err: "" });
        expect(out).not.toContain("CRC ERROR");
        const lines = out.split("\n").filter((line) => / zxid 0x[0-9a-f]+ /.test(line));
        expect(out).toContain(`EOF reached after ${lines.length} txns.`);
        listed.push(...lines);
      }
      const zxids = listed.map((line) => parseInt(/ zxid 0x([0-9a-f]+) /.exec(line)![1], 16));
      expect(zxids).toEqual(Array.from(zxids, (_, i) => i + 1));
      for (const path of written.acknowledged) {
        expect(listed.some((line) => line.includes(` ${path},`))).toBe(true);
      }
    });

    test(`SnapshotFormatter ${version} reads every snapshot`, async () => {
      for (const snapshot of listFiles(written.directory, "snapshot.")) {
        const { out, code } = await runProcess(
          apacheProgram(version, "org.apache.zookeeper.server.SnapshotFormatter", snapshot),
        );
        expect({ snapshot, code }).toEqual({ snapshot, code: 0 });
        const count = Number(/^ZNode Details \(count=(\d+)\):$/m.exec(out)?.[1]);
        const paths = [...out.matchAll(/^----\n(\/.*)$/gm)].map((match) => match[1]);
        // The tool counts the root twice.
        expect(count).toBe(new Set(paths).size + 1);
        // A fuzzy snapshot may hold what was deleted later.
        expect(paths.filter((path) => path in tree).length).toBeGreaterThan(3);
      }
    });
  }
});
