import { describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { type Acl, Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { encodePathAndLimit } from "../../../src/protocol/keeper_requests.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat, type Stat, statBytes } from "../../../src/protocol/stat.ts";
import type { TxnBody } from "../../../src/protocol/txn.ts";
import { anyStat, encodeCheckStat } from "../../kit/serving/request_bodies.ts";
import { multiResults } from "../../kit/serving/multi_results.ts";
import { pathsIn } from "../../kit/serving/pipeline.ts";
import { decodeEntry } from "../../simulation/checkers/znode_history.ts";
import {
  createBody,
  entryOf,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";
import { countCases, slowTest } from "../../kit/runner/quick_run.ts";

type Body = (body: JuteWriter) => void;
type Part = [code: number, write: Body];

const unlimited = 0xffffffff;
const removeAll = (path: string, limit = unlimited): Part => [
  OpCode.removeRecursive,
  (body) => encodePathAndLimit(body, path, limit),
];
const tryRemove = (path: string, version = -1): Part => [OpCode.tryRemove, pathAndVersion(path, version)];
const ensure = (path: string, flags = 0, data = "d"): Part => [
  OpCode.createIfNotExists,
  createBody(path, flags, undefined, data),
];
const absent = (path: string, version = -1): Part => [OpCode.checkNotExists, pathAndVersion(path, version)];

const hasStat = (path: string, stat: Partial<Stat>, version = -1): Part => [
  OpCode.checkStat,
  (body) => encodeCheckStat(body, path, version, { ...anyStat, ...stat }),
];

function benchWith(...paths: string[]): PipelineBench {
  const bench = new PipelineBench();
  for (const path of paths) bench.create(path);
  return bench;
}

/** An ACL that gives everybody all permissions but these. */
const without = (perms: number): Acl[] => [{ perms: 31 & ~perms, scheme: "world", id: "anyone" }];

const paths = ({ tree }: PipelineBench) => pathsIn(tree);

describe("createIfNotExists", () => {
  test("creates a znode, and leaves one that exists as it is", () => {
    const bench = new PipelineBench();
    for (const data of ["first", "second"]) {
      const { error, body } = bench.run(...ensure("/a", 0, data));
      expect([error, body.string()]).toEqual([ErrorCode.ok, "/a"]);
    }
    const ref = bench.tree.store.findPath("/a");
    expect(new TextDecoder().decode(bench.tree.store.copyDataOf(ref)!)).toBe("first");
    expect(bench.tree.store.mzxidOf(ref)).toBe(1);
  });

  test("refuses sequential znodes, and what a create refuses", () => {
    const bench = benchWith("/a");
    expect(bench.run(...ensure("/a/n-", 2)).error).toBe(ErrorCode.badArguments);
    expect(bench.run(...ensure("/b/c")).error).toBe(ErrorCode.noNode);
    bench.create("/e", 1);
    expect(bench.run(...ensure("/e/c")).error).toBe(ErrorCode.noChildrenForEphemerals);
  });
});

describe("tryRemove", () => {
  test("deletes a znode if it can", () => {
    const bench = benchWith("/a", "/b", "/b/c");
    for (const part of [tryRemove("/none"), tryRemove("/none/x"), tryRemove("/a", 5), tryRemove("/b")]) {
      expect(bench.run(...part).error).toBe(ErrorCode.ok);
    }
    expect(paths(bench)).toEqual(["/a", "/b", "/b/c"]);
    const { store } = bench.tree;
    expect(store.pzxidOf(store.root)).toBe(2);
    expect(bench.run(...tryRemove("/a", 0)).error).toBe(ErrorCode.ok);
    expect(paths(bench)).toEqual(["/b", "/b/c"]);
  });

  test("needs the permission to delete", () => {
    const bench = benchWith("/a", "/a/b");
    bench.run(OpCode.setACL, setAclBody("/a", without(Perms.delete)));
    expect(bench.run(...tryRemove("/a/b")).error).toBe(ErrorCode.noAuth);
  });
});

describe("removeRecursive", () => {
  test("deletes a znode and all below it, including what is pending, in one txn", () => {
    const bench = benchWith("/a", "/a/b", "/a/b/c", "/a/d", "/ab", "/a/gone");
    bench.prepare(OpCode.delete, pathAndVersion("/a/gone"));
    bench.prepare(OpCode.delete, pathAndVersion("/a/d"));
    bench.prepare(OpCode.create, createBody("/a/d"));
    bench.prepare(OpCode.create, createBody("/a/d/e"));
    bench.prepare(OpCode.create, createBody("/a/d/e/f", 1));
    expect(bench.prepare(...removeAll("/a"))).toBe(ErrorCode.ok);
    expect(bench.prepare(OpCode.create, createBody("/a/b"))).toBe(ErrorCode.noNode);
    expect(bench.prepare(OpCode.create, createBody("/a"))).toBe(ErrorCode.ok);
    bench.applyAll();
    expect(paths(bench)).toEqual(["/a", "/ab"]);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("does not touch others, also before it is applied, and nothing if its multi fails", () => {
    const bench = benchWith("/a", "/a/b", "/ab");
    bench.prepare(OpCode.multi, multiBody(removeAll("/a"), absent("/ab")));
    expect(bench.prepare(OpCode.setData, setDataBody("/a/b", "x"))).toBe(ErrorCode.ok);
    expect(bench.prepare(...removeAll("/a"))).toBe(ErrorCode.ok);
    expect(bench.prepare(OpCode.setData, setDataBody("/a/b", "x"))).toBe(ErrorCode.noNode);
    expect(bench.prepare(OpCode.setData, setDataBody("/ab", "x"))).toBe(ErrorCode.ok);
    bench.applyAll();
    expect(paths(bench)).toEqual(["/ab"]);
  });

  test("deletes nothing if there are more znodes than its limit", () => {
    const bench = benchWith("/a", "/a/b", "/a/b/c");
    expect(bench.run(...removeAll("/a", 2)).error).toBe(ErrorCode.notEmpty);
    bench.prepare(OpCode.create, createBody("/a/d"));
    expect(bench.run(...removeAll("/a", 3)).error).toBe(ErrorCode.notEmpty);
    expect(bench.run(...removeAll("/a", 4)).error).toBe(ErrorCode.ok);
    expect(bench.run(...removeAll("/a", 0)).error).toBe(ErrorCode.ok);
    expect(paths(bench)).toEqual([]);
  });

  test("counts what a multi deletes by several requests together", () => {
    const half = limits.removedZnodesMax / 2;
    const bench = benchWith("/a", "/b");
    for (const top of ["/a", "/b"]) {
      for (let index = 1; index < half; index++) bench.create(`${top}/${index}`);
    }
    bench.create("/b/more");
    const both = () =>
      multiResults(bench.run(OpCode.multi, multiBody(removeAll("/a"), removeAll("/b"))).body);
    expect(both()).toEqual([ErrorCode.ok, ErrorCode.notEmpty]);
    bench.run(OpCode.delete, pathAndVersion("/b/more", -1));
    expect(both()).toEqual([null, null]);
    expect(paths(bench)).toEqual([]);
  });

  slowTest("deletes nothing if its txn would be too large", () => {
    const entryBytesMax = 2000;
    const bench = new PipelineBench({ entryBytesMax });
    bench.create("/a");
    let children = 0;
    for (; bench.prepare(...removeAll("/a")) === ErrorCode.ok; children++) {
      expect(entryOf(bench.preparation).length).toBeLessThanOrEqual(entryBytesMax);
      bench.applyAll();
      bench.create("/a");
      for (let index = 0; index <= children; index++) bench.create(`/a/${index}`);
    }
    expect(children).toBeGreaterThan(50);
    bench.applyAll();
    expect(paths(bench)).toHaveLength(children + 1);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("refuses znodes of the server, and ignores those that do not exist", () => {
    const bench = benchWith("/a");
    for (const path of ["/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"]) {
      expect(bench.run(...removeAll(path)).error).toBe(ErrorCode.badArguments);
    }
    for (const path of ["/b", "/b/c"]) expect(bench.run(...removeAll(path)).error).toBe(ErrorCode.ok);
    expect(paths(bench)).toEqual(["/a"]);
  });

  test("needs the permission for every delete that it does", () => {
    const guard = (path: string): PipelineBench => {
      const bench = benchWith("/a", "/a/b", "/a/b/c");
      bench.run(OpCode.setACL, setAclBody(path, without(Perms.delete)));
      return bench;
    };
    expect(guard("/a").run(...removeAll("/a/b")).error).toBe(ErrorCode.noAuth);
    expect(guard("/a/b").run(...removeAll("/a")).error).toBe(ErrorCode.noAuth);
    expect(guard("/a/b/c").run(...removeAll("/a")).error).toBe(ErrorCode.ok);
  });

  test.each(["/a/b", "/a/c"])("reports too many znodes before a missing permission, at %s", (guarded) => {
    const bench = benchWith("/a", "/a/b", "/a/b/x", "/a/c", "/a/c/x");
    bench.run(OpCode.setACL, setAclBody(guarded, without(Perms.delete)));
    expect([4, 5].map((limit) => bench.run(...removeAll("/a", limit)).error))
      .toEqual([ErrorCode.notEmpty, ErrorCode.noAuth]);
  });
});

describe("conditions in a multi", () => {
  test("checkNotExists fails for a znode that exists, or that has the version", () => {
    const bench = benchWith("/a");
    const outcome = (part: Part) => multiResults(bench.run(OpCode.multi, multiBody(part)).body);
    expect(outcome(absent("/b"))).toEqual([null]);
    expect(outcome(absent("/b/c"))).toEqual([null]);
    expect(outcome(absent("/a", 1))).toEqual([null]);
    expect(outcome(absent("/a", 0))).toEqual([ErrorCode.nodeExists]);
    expect(outcome(absent("/a"))).toEqual([ErrorCode.nodeExists]);
  });

  test("need the permission to read", () => {
    const bench = benchWith("/a");
    bench.run(OpCode.setACL, setAclBody("/a", without(Perms.read)));
    for (const part of [absent("/a", 7), hasStat("/a", {})]) {
      expect(multiResults(bench.run(OpCode.multi, multiBody(part)).body)).toEqual([ErrorCode.noAuth]);
    }
  });

  test("checkStat compares every field that is not -1 with what clients see", () => {
    const bench = benchWith("/a", "/a/b", "/a/c");
    bench.run(OpCode.delete, pathAndVersion("/a/b"));
    bench.run(OpCode.setData, setDataBody("/a", "longer"));
    bench.create("/e", 1);
    bench.run(OpCode.createContainer, createBody("/container"));
    // Some of it is pending.
    bench.prepare(OpCode.create, createBody("/a/d"));
    bench.prepare(OpCode.setData, setDataBody("/e", null));
    for (const path of ["/a", "/a/c", "/e", "/container"]) {
      const multi = multiBody(hasStat(path, anyStat));
      expect(multiResults(bench.run(OpCode.multi, multi).body)).toEqual([null]);
      const { store } = bench.tree;
      const bytes = new JuteWriter(statBytes);
      store.writeStat(store.findPath(path), bytes);
      const stat = decodeStat(new JuteReader(bytes.bytes));
      const outcome = (part: Part) => multiResults(bench.run(OpCode.multi, multiBody(part)).body)[0];
      expect(outcome(hasStat(path, stat, stat.version))).toBe(null);
      expect(outcome(hasStat(path, {}, stat.version + 1))).toBe(ErrorCode.badVersion);
      for (const field of Object.keys(stat) as (keyof Stat)[]) {
        const other = field === "ephemeralOwner" ? stat[field] + 1n : stat[field] + 1;
        expect(outcome(hasStat(path, { [field]: other })), `${path} ${field}`).toBe(ErrorCode.badVersion);
      }
    }
    expect(multiResults(bench.run(OpCode.multi, multiBody(hasStat("/b", {}))).body)).toEqual([
      ErrorCode.noNode,
    ]);
  });
});

describe("a multi", () => {
  test("has one result for each part of the request, however many its txn has", () => {
    const bench = benchWith("/a", "/a/b", "/a/c");
    const parts = multiBody(
      ensure("/a"),
      removeAll("/a"),
      absent("/a"),
      ensure("/a"),
      [OpCode.setData, setDataBody("/a", "x")],
      tryRemove("/a", 7),
      removeAll("/b"),
      [OpCode.check, pathAndVersion("/a", 1)],
      tryRemove("/a"),
    );
    const { body } = bench.run(OpCode.multi, parts);
    expect(multiResults(body)).toEqual(["/a", null, null, "/a", 1, null, null, null, null]);
    expect(paths(bench)).toEqual([]);
  });

  test("that fails has them, too, and changes nothing", () => {
    const bench = benchWith("/a", "/a/b", "/a/c");
    const parts = multiBody(ensure("/x"), removeAll("/a"), absent("/x"), tryRemove("/a"), ensure("/y"));
    const { runtimeInconsistency, nodeExists } = ErrorCode;
    const expected = [0, 0, nodeExists, runtimeInconsistency, runtimeInconsistency];
    expect(multiResults(bench.run(OpCode.multi, parts).body)).toEqual(expected);
    expect(paths(bench)).toEqual(["/a", "/a/b", "/a/c"]);
    expect(bench.tree.digestMismatches).toBe(0);
  });
});

test("the txns have only types that ZooKeeper knows, and change what plain requests would change", () => {
  const known = new Set<number>([OpCode.error, OpCode.create, OpCode.delete, OpCode.setData, OpCode.check]);
  const check = (body: TxnBody, isPart = false) => {
    if (body.type === OpCode.multi) return body.txns.forEach((part) => check(part, true));
    const isKnown = isPart
      ? known.has(body.type) || body.type === OpCode.deleteContainer
      : known.has(body.type);
    expect(isKnown && (isPart || body.type !== OpCode.check), `txn type ${body.type}`).toBe(true);
  };
  for (let seed = 1; seed <= countCases(30); seed++) {
    const random = seededRandom(seed);
    const bench = new PipelineBench();
    const plain = new PipelineBench();
    for (let step = 0; step < 150; step++) {
      const parts = Array.from({ length: 1 + randomBelow(random, 3) }, () => drawPart(random));
      const isAlone = parts.length === 1 && parts[0][0] !== OpCode.checkNotExists;
      const error = isAlone ? bench.prepare(...parts[0]) : bench.prepare(OpCode.multi, multiBody(...parts));
      check(decodeEntry(entryOf(bench.preparation)).body);
      const outcome = bench.applyAll().at(-1)!;
      const failed = isAlone
        ? error !== 0
        : multiResults(outcome.body).some((one) => typeof one === "number" && one < 0);
      if (!failed) { for (const part of parts) doPlainly(plain, part); }
      expect(paths(bench), `seed ${seed}, step ${step}`).toEqual(paths(plain));
    }
    expect(bench.tree.digestMismatches).toBe(0);
  }
});

function drawPart(random: Random): Part {
  const path = `/${"ab"[randomBelow(random, 2)]}${["", "", "/x", "/y", "/x/z"][randomBelow(random, 5)]}`;
  const version = randomBelow(random, 3) - 1;
  const parts: (() => Part)[] = [
    () => ensure(path),
    () => ensure(path),
    () => [OpCode.create, createBody(path)],
    () => tryRemove(path, version),
    () => removeAll(path, 1 + randomBelow(random, 5)),
    () => absent(path, version),
  ];
  return parts[randomBelow(random, parts.length)]();
}

/** Does the same with requests that every ZooKeeper server has. */
function doPlainly(bench: PipelineBench, [code, write]: Part): void {
  const bytes = new JuteWriter();
  write(bytes);
  const path = new JuteReader(bytes.bytes).string()!;
  if (code === OpCode.create || code === OpCode.createIfNotExists) bench.run(OpCode.create, write);
  else if (code === OpCode.tryRemove) bench.run(OpCode.delete, write);
  else if (code === OpCode.removeRecursive) {
    const below = paths(bench).filter((one) => one === path || one.startsWith(`${path}/`));
    for (const one of below.reverse()) bench.run(OpCode.delete, pathAndVersion(one));
  }
}
