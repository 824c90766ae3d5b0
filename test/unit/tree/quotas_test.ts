/**
 * @see apache/zookeeper StatsTrack.java, Quotas.java, DataTree.java (updateQuotaStat, setupQuota),
 *   ZooKeeperServer.java (checkQuota)
 */
import { describe, expect, mock, test } from "bun:test";
import type { Logger } from "../../../src/base/log.ts";
import { silentLogger } from "../../../src/base/log.ts";
import { isValidQuotaWrite, Quotas } from "../../../src/tree/quotas.ts";
import { isValidStatsText, StatsTrack } from "../../../src/tree/stats_track.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import { Applier, create, makeTree, remove, setData, utf8 } from "../../kit/storage/txns.ts";

describe("the text of limits and usage", () => {
  test("is read with either separator, absent and empty keys being -1", () => {
    const track = new StatsTrack("count=5,bytes=-1=;byteHardLimit=10;countHardLimit=");
    expect([track.count, track.bytes, track.byteHardLimit, track.countHardLimit]).toEqual([
      5n,
      -1n,
      10n,
      -1n,
    ]);
    expect(new StatsTrack("").count).toBe(-1n);
    expect(new StatsTrack("bytes=3;count=4").count).toBe(4n);
    expect(new StatsTrack("count=9223372036854775807").count).toBe(9223372036854775807n);
  });

  test("is written with count and bytes first and the other keys sorted behind a stray =", () => {
    expect(new StatsTrack().toString()).toBe("count=-1,bytes=-1");
    const track = new StatsTrack("countHardLimit=2;byteHardLimit=1;bytes=8");
    expect(track.toString()).toBe("count=-1,bytes=8=;byteHardLimit=1;countHardLimit=2");
    track.count = 7n;
    track.countHardLimit = 70n;
    track.byteHardLimit = 9n;
    expect(track.toString()).toBe("count=7,bytes=8=;byteHardLimit=9;countHardLimit=70");
    expect(new StatsTrack(track.toString()).toString()).toBe(track.toString());
  });

  test.each([
    ["count=1,bytes=-1=;byteHardLimit=2", true],
    ["count==x", true],
    ["count", false],
    ["=1", false],
    ["count=9223372036854775808", false],
  ])("%p is valid: %p", (text, isValid) => expect(isValidStatsText(text)).toBe(isValid));

  test("is no limit if it cannot be read", () => {
    const junk = new StatsTrack("count=abc,bytes,=4,;;byteHardLimit=99999999999999999999;countHardLimit=1e3");
    expect(junk.toString()).toBe("count=-1,bytes=-1");
  });
});

describe("quotas", () => {
  function makeApplier(logger: Logger = silentLogger): Applier {
    const at = new Applier(makeTree({ logger }));
    at.idle = true;
    return at;
  }

  function addQuota(at: Applier, path: string, limits: string): void {
    const parts = path.split("/").slice(1);
    parts.forEach((_, index) => at.apply(create(`/zookeeper/quota/${parts.slice(0, index + 1).join("/")}`)));
    at.apply(create(`/zookeeper/quota${path}/zookeeper_limits`, { data: utf8.encode(limits) }));
    at.apply(create(`/zookeeper/quota${path}/zookeeper_stats`, { data: utf8.encode("count=0,bytes=0") }));
  }

  function usageOf(at: Applier, path: string): string {
    const ref = at.tree.store.findPath(`/zookeeper/quota${path}/zookeeper_stats`);
    return new TextDecoder().decode(at.tree.store.copyDataOf(ref) ?? utf8.encode("null"));
  }

  test("a limit on / is ignored, and harms nothing", () => {
    const at = makeApplier();
    at.apply(create("/zookeeper/quota/zookeeper_limits", { data: utf8.encode("count=1,bytes=1") }));
    at.apply(create("/zookeeper/quota/zookeeper_stats"));
    expect(at.tree.quotas.active).toBe(false);
    at.apply(create("/a"));
    expect(at.tree.quotas.wouldExceedQuota("/a", 1, 100)).toBe(false);
    at.apply(remove("/zookeeper/quota/zookeeper_limits"));
    expect(at.tree.store.findPath("/a")).not.toBe(noZnode);
  });

  test("znodes that only look like limits are none", () => {
    const at = makeApplier();
    for (const path of ["/a", "/zookeeper/quotas", "/zookeeper/quota/b"]) at.apply(create(path));
    for (const parent of ["", "/a", "/zookeeper", "/zookeeper/quotas"]) {
      at.apply(create(`${parent}/zookeeper_limits`, { data: utf8.encode("count=1,bytes=1") }));
      at.apply(create(`${parent}/zookeeper_stats`));
    }
    at.apply(create("/zookeeper/quota/b/my_zookeeper_limits"));
    expect(at.tree.quotas.active).toBe(false);
    addQuota(at, "/b", "count=1,bytes=1");
    at.apply(remove("/a/zookeeper_limits"));
    at.apply(remove("/zookeeper/zookeeper_limits"));
    expect([...at.tree.quotas.paths]).toEqual(["/b"]);
    expect(isValidQuotaWrite("/zookeeper/quotas/zookeeper_limits", "junk")).toBe(true);
  });

  test("hard limits refuse what would go beyond them, soft ones only warn", () => {
    const warned: string[] = [];
    const at = makeApplier({ ...silentLogger, warn: (message) => warned.push(message) });
    at.apply(create("/q", { data: utf8.encode("1234") }));
    addQuota(at, "/q", "count=-1,bytes=5=;byteHardLimit=10;countHardLimit=2");
    const { quotas } = at.tree;
    expect(quotas.wouldExceedQuota("/q/a", 1, 6)).toBe(false);
    expect(quotas.wouldExceedQuota("/q/a", 1, 7)).toBe(true);
    expect(quotas.wouldExceedQuota("/q", 0, 6)).toBe(false);
    expect(quotas.wouldExceedQuota("/q", 0, 7)).toBe(true);
    expect(quotas.wouldExceedQuota("/q", 0, -4)).toBe(false);
    expect(quotas.wouldExceedQuota("/other", 5, 700)).toBe(false);
    at.apply(create("/q/a", { data: null }));
    expect(quotas.wouldExceedQuota("/q/b", 1, 0)).toBe(true);
    expect(quotas.wouldExceedQuota("/q/a", 0, 1)).toBe(false);
    warned.length = 0;
    at.apply(setData("/zookeeper/quota/q/zookeeper_limits", "count=1,bytes=5", 1));
    expect(quotas.wouldExceedQuota("/q/b", 1, 9)).toBe(false);
    expect(warned.length).toBe(2);
  });

  test.each([
    ["countHardLimit=0", 1, 0, true, 1],
    ["byteHardLimit=0", 0, 1, true, 1],
    ["count=0", 1, 0, false, 1],
    ["countHardLimit=0", 0, 1, false, 0],
    ["byteHardLimit=0", 1, 0, false, 0],
    ["count=-1,bytes=-1", 1, 1, false, 0],
  ])(
    "over the limit %s, %d more znodes and %d more bytes are refused: %p",
    (limits, znodes, bytes, isRefused, warnings) => {
      const warn = mock();
      const at = makeApplier({ ...silentLogger, warn });
      at.apply(create("/q"));
      addQuota(at, "/q", limits);
      expect(at.tree.quotas.wouldExceedQuota("/q/a", znodes, bytes)).toBe(isRefused);
      expect(warn).toHaveBeenCalledTimes(warnings);
    },
  );

  test.each([
    ["/zookeeper/quota/q/zookeeper_limits", [], []],
    ["/zookeeper/quota/q/zookeeper_stats", ["/q"], []],
    ["/zookeeper/quota/q/zookeeper_others", ["/q"], ["/q"]],
    ["/elsewhere/quota/q/zookeeper_limits", ["/q"], ["/q"]],
  ])("deleting %s leaves limits on %j, and usage of %j", (path, limited, listed) => {
    const at = makeApplier();
    const { quotas, store } = at.tree;
    addQuota(at, "/q", "count=1");
    for (const each of ["/elsewhere", "/elsewhere/quota", "/elsewhere/quota/q", path]) {
      if (store.findPath(each) === noZnode) at.apply(create(each));
    }
    at.apply(remove(path));
    const read = () => [[...quotas.paths], [...quotas.list()].map((each) => each.path)];
    expect(read()).toEqual([limited, listed]);
    quotas.clear();
    expect(quotas.active).toBe(false);
    quotas.rebuild();
    expect(read()).toEqual([limited, listed]);
  });

  test("the usage follows each change, and is counted again after a snapshot was loaded", () => {
    const at = makeApplier();
    addQuota(at, "/q", "count=5");
    expect(usageOf(at, "/q")).toBe("count=0,bytes=0");
    for (const txn of [create("/q"), create("/q/a"), setData("/q", "123", 1), remove("/q/a")]) at.apply(txn);
    expect(usageOf(at, "/q")).toBe("count=1,bytes=3");
    at.apply(setData("/zookeeper/quota/q/zookeeper_stats", "count=9", 1));
    at.apply(create("/zookeeper/quota/q/zookeeper_other"));
    expect(usageOf(at, "/q")).toBe("count=9");
    at.tree.quotas.rebuild();
    expect(usageOf(at, "/q")).toBe("count=1,bytes=3");
  });

  test.each([["zookeeper_stats", 2], ["other", 0]])(
    "with a znode %s, the usage is announced and written %d times",
    (name, writes) => {
      const at = makeApplier();
      for (const path of ["", "/zookeeper_limits", `/${name}`]) at.apply(create(`/zookeeper/quota/q${path}`));
      const beforeWrite = mock();
      const quotas = new Quotas(at.tree.store, silentLogger, beforeWrite);
      quotas.rebuild();
      quotas.addUsage("/q", 1, 1);
      expect(beforeWrite).toHaveBeenCalledTimes(writes);
      at.apply(remove("/zookeeper/quota/q/zookeeper_limits"));
      quotas.rebuild();
      expect(quotas.active).toBe(false);
    },
  );

  test("limits without a valid usage znode have no effect", () => {
    const at = makeApplier();
    at.apply(create("/q"));
    at.apply(create("/zookeeper/quota/q"));
    at.apply(create("/zookeeper/quota/q/zookeeper_limits", { data: utf8.encode("countHardLimit=0") }));
    at.apply(create("/q/a"));
    expect(at.tree.quotas.wouldExceedQuota("/q/a", 1, 1)).toBe(false);
    at.apply(create("/zookeeper/quota/q/zookeeper_stats"));
    expect(usageOf(at, "/q")).toBe("count=2,bytes=2");
    at.apply(setData("/zookeeper/quota/q/zookeeper_stats", "junk", 1));
    at.apply(create("/q/b"));
    expect(usageOf(at, "/q")).toBe("count=0,bytes=0");
    at.apply(setData("/zookeeper/quota/q/zookeeper_limits", null, 1));
    expect(at.tree.quotas.wouldExceedQuota("/q/a", 1, 1)).toBe(false);
  });
});
