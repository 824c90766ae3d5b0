import { describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { computeReserveBytes } from "../../../src/base/memory_budget.ts";
import { TreeLimit } from "../../../src/pipeline/tree_limit.ts";
import { type Acl, openAcl, Perms } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { readMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { pathsIn } from "../../kit/serving/pipeline.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

const treeBytesMax = 1_000_000;
const { ok, systemError } = ErrorCode;
const { persistent, ephemeral } = CreateFlag;

const sized = (path: string, bytes: number, flags: number = persistent) =>
  createBody(path, flags, openAcl, "x".repeat(bytes));
const aclOf = (count: number) =>
  Array.from(
    { length: count },
    (_, at): Acl => ({ perms: Perms.all, scheme: "digest", id: `user${at}:hash` }),
  )
    .concat(openAcl);

/** Prepares requests until one is refused. @returns The number of those before it. */
function untilRefused(prepare: (index: number) => number): number {
  let count = 0;
  let error: number;
  while ((error = prepare(count)) === ok && count < 100_000) count++;
  expect(error).toBe(systemError);
  return count;
}

const other = { sessionId: 7n };

/** A full tree with /full/0, /full/1 … of 10 kB. The bench's session has used its share to the byte. */
function fullBench(onTreeFull: (path: string, session: bigint) => void = () => {}): PipelineBench {
  const bench = new PipelineBench({ treeBytesMax, onTreeFull });
  bench.create("/full");
  bench.run(OpCode.create, sized("/rest", 0));
  untilRefused((index) => bench.run(OpCode.create, sized(`/full/${index}`, 10_000)).error);
  untilRefused((bytes) => bench.run(OpCode.setData, setDataBody("/rest", "x".repeat(bytes))).error);
  return bench;
}

test("pending writes count, those that add and those that free", () => {
  const bench = new PipelineBench({ treeBytesMax });
  expect(untilRefused((index) => bench.prepare(OpCode.create, sized(`/${index}`, 100_000)))).toBe(9);
  bench.applyAll(5);
  expect(bench.prepare(OpCode.create, sized("/new", 100_000))).toBe(systemError);
  bench.prepare(OpCode.delete, pathAndVersion("/8"));
  expect(bench.prepare(OpCode.create, sized("/new", 100_000))).toBe(ok);
  bench.applyAll();
  expect(bench.tree.bytes).toBeLessThanOrEqual(treeBytesMax);
  expect(bench.tree.digestMismatches).toBe(0);
});

test("writes that the disk refused count no longer", () => {
  const bench = new PipelineBench({ treeBytesMax });
  untilRefused((index) => bench.prepare(OpCode.create, sized(`/${index}`, 10_000)));
  bench.preparation.forgetAfter(0);
  expect(bench.prepare(OpCode.create, sized("/new", 900_000))).toBe(ok);
});

test("deletes give back all that znodes, ephemerals and ACLs took", () => {
  const bench = new PipelineBench();
  const empty = bench.tree.bytes;
  bench.create("/a", persistent, aclOf(3));
  bench.create("/a/b", ephemeral, aclOf(3));
  bench.run(OpCode.setACL, setAclBody("/a", aclOf(5)));
  bench.run(OpCode.setData, setDataBody("/a", "longer"));
  bench.run(OpCode.closeSession, () => {});
  bench.run(OpCode.delete, pathAndVersion("/a"));
  expect(bench.tree.bytes).toBe(empty);
});

describe("in a full tree", () => {
  test("a set may keep or lower the size, but not raise it", () => {
    const bench = fullBench();
    const set = (bytes: number) => bench.run(OpCode.setData, setDataBody("/full/0", "y".repeat(bytes))).error;
    expect([10_001, 10_000, 5_000, 10_000, 10_001].map(set)).toEqual([systemError, ok, ok, ok, systemError]);
  });

  test("a request that is wrong anyway gets its own error", () => {
    expect(fullBench().run(OpCode.create, sized("/full/0", 10_000)).error).toBe(ErrorCode.nodeExists);
  });

  test("a multi counts as a whole", () => {
    const bench = fullBench();
    const move = (from: string, to: string, bytes: number) =>
      bench.run(
        OpCode.multi,
        multiBody([OpCode.create, sized(to, bytes)], [OpCode.delete, pathAndVersion(from)]),
      );
    const { body } = move("/full/0", "/full/a", 10_001);
    expect([readMultiHeader(body), body.int(), readMultiHeader(body), body.int(), readMultiHeader(body)])
      .toEqual([OpCode.error, systemError, OpCode.error, ErrorCode.runtimeInconsistency, null]);
    move("/full/0", "/full/b", 10_000);
    // It fails for another reason, and frees nothing.
    bench.prepare(
      OpCode.multi,
      multiBody([OpCode.delete, pathAndVersion("/full/1")], [OpCode.delete, pathAndVersion("/no")]),
    );
    expect(bench.run(OpCode.create, sized("/full/c", 1)).error).toBe(systemError);
    expect(pathsIn(bench.tree).filter((path) => /\/[0abc]$/.test(path))).toEqual(["/full/b"]);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  slowTest("a pending removeRecursive or end of a session makes room", () => {
    const bench = fullBench();
    bench.prepare(OpCode.removeRecursive, pathAndVersion("/full", 1000));
    expect(bench.prepare(OpCode.create, sized("/large", 900_000, ephemeral))).toBe(ok);
    bench.prepare(OpCode.closeSession, () => {});
    expect(bench.prepare(OpCode.create, sized("/large", 900_000), { sessionId: 7n })).toBe(ok);
  });

  test("a refused multi blames its first part that grows", () => {
    const refused: unknown[] = [];
    const bench = fullBench((...whom) => refused.push(whom));
    const { body } = bench.run(
      OpCode.multi,
      multiBody(
        [OpCode.check, pathAndVersion("/full")],
        [OpCode.setData, setDataBody("/full/0", "")],
        [OpCode.create, sized("/first", 10)],
        [OpCode.create, sized("/second", 20_000)],
      ),
    );
    const errors = [];
    while (readMultiHeader(body) !== null) errors.push(body.int());
    expect(errors).toEqual([ok, ok, systemError, ErrorCode.runtimeInconsistency]);
    expect(refused.at(-1)).toEqual(["/first", bench.session]);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  slowTest.each(
    [
      ["Solr's queue item", OpCode.create, sized("/full/qn-", 300, CreateFlag.persistentSequential)],
      ["Kafka's controller epoch", OpCode.setData, setDataBody("/full", "10")],
      ["Curator's parent", OpCode.createContainer, sized("/latch", 0, CreateFlag.container)],
      ["an ephemeral", OpCode.create, sized("/lock", 10, ephemeral)],
      ["an ACL", OpCode.setACL, setAclBody("/full", aclOf(2))],
    ] as const,
  )("%s is refused only to the session that leaks", (_name, code, body) => {
    const bench = fullBench();
    expect([bench.run(code, body).error, bench.run(code, body, other).error]).toEqual([systemError, ok]);
  });

  slowTest("a session can take and release a lock for ever, but cannot add much", () => {
    const bench = fullBench();
    for (let round = 0; round < 1000; round++) {
      expect(bench.run(OpCode.create, sized("/lock", 100, ephemeral), other).error).toBe(ok);
      bench.run(OpCode.delete, pathAndVersion("/lock"), other);
    }
    expect(bench.run(OpCode.create, sized("/large", 70_000), other).error).toBe(systemError);
    expect(bench.run(OpCode.setACL, setAclBody("/full", aclOf(1000)), other).error).toBe(systemError);
  });

  slowTest("a leak that opens new sessions ends within the reserve, also under the next leader", () => {
    const bench = fullBench();
    untilRefused((index) =>
      bench.prepare(OpCode.create, sized(`/${index}`, 1000, ephemeral), { sessionId: BigInt(index + 1000) })
    );
    expect(bench.run(OpCode.create, sized("/lock", 10, ephemeral), other).error).toBe(ok);
    expect(bench.tree.bytes).toBeLessThan(treeBytesMax + computeReserveBytes(treeBytesMax));
    const next = new PipelineBench({ treeBytesMax }, bench.tree);
    expect(next.prepare(OpCode.create, sized("/more", 1000, ephemeral))).toBe(systemError);
  });

  slowTest("a new leader with a far lower limit still has a reserve", () => {
    const before = new PipelineBench();
    for (const path of ["/a", "/b", "/c", "/d"]) before.run(OpCode.create, sized(path, 900_000));
    const bench = new PipelineBench({ treeBytesMax }, before.tree);
    bench.preparation.forgetAfter(before.tree.lastProcessedZxid);
    expect(bench.run(OpCode.delete, pathAndVersion("/a")).error).toBe(ok);
    expect(bench.run(OpCode.create, sized("/a", 40_000)).error).toBe(systemError);
    expect(bench.run(OpCode.create, sized("/lock", 10, ephemeral)).error).toBe(ok);
  });
});

test("a tree without a limit still stops before its store is full", () => {
  const exceeded = [limits.znodesMax - 1, limits.znodesMax].map((size) => {
    const limit = new TreeLimit({ bytes: 1e10, store: { size } }, Infinity);
    limit.growth = 100;
    return limit.shouldRefuse(1n);
  });
  expect(exceeded).toEqual([false, true]);
});
