/** The purge and the search by time, after a leader's clock was wrong for a while. */
import { describe, expect, test } from "bun:test";
import { readChanges } from "../../../cli/lib/server_data/look_back/history.ts";
import { findZxidAtTime } from "../../../cli/lib/server_data/look_back/past.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { makeZxid, type Zxid } from "../../../src/protocol/zxid.ts";
import { runNow } from "../../../src/storage/disk_work.ts";
import { logHeader } from "../../../src/storage/log/txn_log_format.ts";
import { purgeFiles } from "../../../src/storage/snapshots/purge.ts";
import { dirs, join, pathFor, record } from "../../kit/storage/log_files.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { create, entryOf } from "../../kit/storage/txns.ts";

const dayMs = 24 * 3600 * 1000;
const nowMs = Date.now();
const ago = (days: number) => Math.round(nowMs - days * dayMs);
const wholeSnapshot = Uint8Array.of(...new Uint8Array(20), 0, 0, 0, 1, 0x2f);

/** For each log, the ages of its txns in days, as their leaders stamped them. Null begins a new epoch. */
type Ages = readonly (readonly (number | null)[])[];

/** @returns A disk with those logs and a snapshot before each, the logs' paths, and the zxids of all txns. */
function makeFiles(ages: Ages, dataBytes = 0) {
  const disk = new MemoryDisk();
  const zxids: Zxid[] = [];
  let [epoch, counter] = [1, 0];
  const logs = ages.map((log) => {
    disk.put(`${dirs.snapshots}/snapshot.${makeZxid(epoch, counter).toString(16)}`, wholeSnapshot);
    const first = zxids.length;
    const entries = log.flatMap((age) => {
      if (age === null) [epoch, counter] = [epoch + 1, 0];
      if (age === null) return [];
      const zxid = makeZxid(epoch, ++counter);
      zxids.push(zxid);
      return record(
        entryOf(create(pathFor(zxid), { data: new Uint8Array(dataBytes) }), { zxid, timeMs: ago(age) }),
      );
    });
    const path = `${dirs.logs}/log.${zxids[first].toString(16)}`;
    disk.put(path, join(logHeader, ...entries, new Uint8Array(50)));
    return path;
  });
  return { disk, logs, zxids };
}

describe("a purge that keeps seven days", () => {
  const rules = { keep: 3, sinceMs: ago(7), nowMs };
  /** Their snapshots are the newest three. */
  const lastLogs = [[30], [30], [30], [30], [30]];

  function findFirstKeptLog({ disk, logs }: ReturnType<typeof makeFiles>): number {
    runNow(disk, purgeFiles(dirs, rules));
    return logs.findIndex((path) => disk.exists(path));
  }

  // The last column is the first log that stays: the one with the zxid of the last snapshot that is old.
  test.each<[string, Ages, number]>([
    ["right clocks", [[20], [15], [10], [8, 6], [5], [4], [3], [2]], 2],
    ["a clock that is still late", [[20], [15], [10], [0.1], ...lastLogs], 2],
    ["a clock that was late", [[20], [15], [10], [0.1], ...lastLogs, [0]], 2],
    ["a late clock after a log that began long ago", [[60], [55], [50], [40, 0.1, 30], ...lastLogs], 2],
    ["a late clock after ten quiet days", [[20], [15], [12], [10], ...lastLogs, [0]], 3],
    ["a late clock from the second log on", [[0.1], ...lastLogs], 0],
    ["a clock that was late long ago", [[20], [49], [48], [10], [6], [5], [4], [3]], 3],
    ["a clock that was years early long ago", [[20], [-999], [-999], [10], [6], [5], [4], [3]], 3],
    ["a clock that is still early", [[20], [15], [10], [-30], [-30], [-30], [-30], [-30]], 2],
    ["a clock that was early, and then late", [[20], [15], [10], [0.1], [-30], ...lastLogs], 2],
  ])("with %s", (_, ages, firstKept) => {
    expect(findFirstKeptLog(makeFiles(ages))).toBe(firstKept);
  });

  test.each([100_000, 600_000])("finds a recent txn behind others of %d bytes", (dataBytes) => {
    const ages = [[60], [55], [50], [40, 40, 40, 40, 0.1], ...lastLogs];
    expect(findFirstKeptLog(makeFiles(ages, dataBytes))).toBe(2);
  });

  test.each([[1, 4], [4, 3]])("with log %d damaged goes by the other logs", (damaged, firstKept) => {
    const ages = [[20], [15], [12], [10], [8], [5], [4], [3], [2]];
    const [flipped, unreadable] = [makeFiles(ages), makeFiles(ages)];
    const path = flipped.logs[damaged];
    flipped.disk.put(path, flipped.disk.bytesOf(path).map((byte, at) => at === 50 ? byte ^ 1 : byte));
    unreadable.disk.fault = (call) => call.operation === "read" && call.path === path ? "EIO" : null;
    expect([flipped, unreadable].map(findFirstKeptLog)).toEqual([firstKept, firstKept]);
  });

  test("reads no txn once it is no longer wanted", () => {
    const { disk, logs } = makeFiles([[60], [55], ...lastLogs]);
    disk.fault = ({ path }) => logs.includes(path) ? "ESTALE" : null;
    expect(runNow(disk, purgeFiles(dirs, rules, () => false))).toEqual([]);
  });
});

describe("a look back of two days", () => {
  // The last column is the number of txns that had happened by then.
  test.each<[string, Ages, number]>([
    ["a clock that is still late", [[5], [3, 1], [31], [31], [30.5], [30.1]], 2],
    ["a clock that was late", [[5], [3, 1], [31], [31], [30.5], [0.1]], 2],
    ["a late clock that set in within a log", [[5], [3, 1, 31, 31], [0.1]], 2],
    ["a late leader after a log that began long ago", [[50], [40, 3, 1, null, 31], [31], [30.5]], 3],
    ["a clock that was late before then", [[6], [35], [34], [3, 1], [0.1]], 4],
    ["a clock that was early before then", [[6], [-25], [-25], [-26], [3, 1], [0.1]], 5],
    ["a clock that was four days early before then", [[6], [1.5], [1.4], [3, 1.9], [0.1]], 4],
    ["a clock that was early, and no txn since", [[6], [-25], [-25], [-26], [3]], 5],
    ["a clock that is still early", [[6], [3, 1], [-30], [-30], [-30]], 2],
    ["logs that begin later", [[1], [31], [31], [31], [0.1]], 0],
  ])("with %s", (_, ages, happened) => {
    const { disk, zxids } = makeFiles(ages);
    expect(findZxidAtTime({ disk, dirs }, ago(2))).toBe(zxids[happened - 1] ?? null);
    const changes = readChanges({ disk, directory: dirs.logs, path: "/", below: true, sinceMs: ago(2) });
    const stamps = ages.flat().filter((age) => age !== null);
    // The history has all that happened since, and all that is stamped as if it had.
    expect([...changes].map(({ header }) => header.zxid)).toEqual(
      zxids.filter((_, at) => at >= happened || stamps[at] < 2),
    );
  });
});

test("with right clocks, a time stands for the newest txn up to then, however the logs are cut", () => {
  const random = seededRandom(1);
  for (let run = 0; run < 30; run++) {
    let age = 40;
    const draw = <T>(max: number, make: () => T) => Array.from({ length: 1 + random.uint32() % max }, make);
    const ages = draw(5, () => draw(4, () => age -= random.uint32() % 3));
    const { disk, zxids } = makeFiles(ages);
    for (let days = 41; days >= age - 1; days--) {
      const newest = ages.flat().findLastIndex((each) => each >= days);
      expect(findZxidAtTime({ disk, dirs }, ago(days))).toBe(zxids[newest] ?? null);
    }
  }
});
