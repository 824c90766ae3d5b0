import { describe, expect, test } from "bun:test";
import { limits } from "../../../src/base/limits.ts";
import { reserveEphemeralsMax, TreeLimit } from "../../../src/pipeline/tree_limit.ts";
import { type Acl, openAcl, Perms } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { readMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { pathsIn } from "../../kit/pipeline.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";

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

/** A tree that is at its limit to the byte, with the znodes /full/0, /full/1 … of 10 kB, and /rest. */
function fullBench(): PipelineBench {
  const bench = new PipelineBench({ treeBytesMax });
  bench.create("/full");
  bench.run(OpCode.create, sized("/rest", 0));
  untilRefused((index) => bench.run(OpCode.create, sized(`/full/${index}`, 10_000)).error);
  bench.run(OpCode.setData, setDataBody("/rest", "x".repeat(treeBytesMax - bench.tree.bytes)));
  expect(bench.tree.bytes).toBe(treeBytesMax);
  return bench;
}

test("pending writes count, those that add and those that free", () => {
  const refused: string[] = [];
  const bench = new PipelineBench({ treeBytesMax, onTreeFull: (path) => refused.push(path) });
  expect(untilRefused((index) => bench.prepare(OpCode.create, sized(`/${index}`, 10_000)))).toBe(99);
  bench.applyAll(50);
  expect(bench.prepare(OpCode.create, sized("/new", 10_000))).toBe(systemError);
  bench.prepare(OpCode.delete, pathAndVersion("/98"));
  expect(bench.prepare(OpCode.create, sized("/new", 10_000))).toBe(ok);
  bench.applyAll();
  expect(bench.tree.bytes).toBeLessThanOrEqual(treeBytesMax);
  expect(refused).toEqual(["/99", "/new"]);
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

  test("a pending removeRecursive or end of a session makes room", () => {
    const bench = fullBench();
    bench.prepare(OpCode.removeRecursive, pathAndVersion("/full", 1000));
    expect(bench.prepare(OpCode.create, sized("/large", 900_000, ephemeral))).toBe(ok);
    bench.prepare(OpCode.closeSession, () => {});
    expect(bench.prepare(OpCode.create, sized("/large", 900_000), { sessionId: 7n })).toBe(ok);
  });

  test("a small ACL fits, and a large one does not", () => {
    const bench = fullBench();
    expect(bench.run(OpCode.setACL, setAclBody("/full", aclOf(2))).error).toBe(ok);
    expect(bench.run(OpCode.setACL, setAclBody("/full", aclOf(100))).error).toBe(systemError);
    expect(bench.run(OpCode.create, createBody("/e", ephemeral, aclOf(100), "")).error).toBe(systemError);
  });

  test("clients that leak empty znodes and ephemerals leave room for the locks of others", () => {
    const bench = fullBench();
    untilRefused((index) => bench.prepare(OpCode.create, sized(`/empty${index}`, 0)));
    expect(untilRefused((index) => bench.prepare(OpCode.create, sized(`/own${index}`, 100, ephemeral))))
      .toBe(reserveEphemeralsMax);
    bench.applyAll();
    const other = { sessionId: 7n };
    expect(bench.run(OpCode.create, sized("/large", 3000, ephemeral), other).error).toBe(systemError);
    expect(bench.run(OpCode.create, sized("/lock", 10, ephemeral), other).error).toBe(ok);
    expect(bench.run(OpCode.setData, setDataBody("/lock", "x".repeat(1000)), other).error).toBe(ok);
    expect(bench.run(OpCode.setData, setDataBody("/lock", "x".repeat(3000)), other).error).toBe(systemError);
  });

  test("the reserve ends, however many sessions use it", () => {
    const bench = fullBench();
    untilRefused((index) =>
      bench.run(OpCode.create, sized(`/${index}`, 1000, ephemeral), { sessionId: BigInt(index + 1) }).error
    );
    expect(bench.tree.bytes / treeBytesMax).toBeCloseTo(1.1);
  });

  test("a new leader with a lower limit still takes locks and deletes", () => {
    const { tree } = fullBench();
    const bench = new PipelineBench({ treeBytesMax: treeBytesMax / 2 }, tree);
    bench.preparation.forgetAfter(tree.lastProcessedZxid);
    expect(bench.run(OpCode.delete, pathAndVersion("/full/0")).error).toBe(ok);
    expect(bench.run(OpCode.create, sized("/full/0", 1)).error).toBe(systemError);
    expect(bench.run(OpCode.create, sized("/lock", 10, ephemeral)).error).toBe(ok);
  });
});

test("a tree without a limit still stops before its store is full", () => {
  const exceeded = [limits.znodesMax - 1, limits.znodesMax].map((size) => {
    const limit = new TreeLimit({ bytes: 1e10, store: { size } }, Infinity);
    limit.add(100);
    return limit.isExceeded;
  });
  expect(exceeded).toEqual([false, true]);
});
