/** Sequence counters and versions at their end. */
import { describe, expect, test } from "bun:test";
import { openAcl } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { type Age, agedTree } from "../../kit/storage/aged_data.ts";
import { RecordedLogger } from "../../kit/storage/log_files.ts";
import { pathsIn } from "../../kit/serving/pipeline.ts";
import { create, entryOf, setData } from "../../kit/storage/txns.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";

const end = 0x7fffffff;
const numbered = createBody("/old/n", CreateFlag.persistentSequential);

function benchOf(age: Age, log = new RecordedLogger()): PipelineBench {
  const bench = new PipelineBench({ log }, agedTree(age));
  bench.preparation.forgetAfter(bench.tree.lastProcessedZxid);
  return bench;
}

describe("the sequence counter", () => {
  test("gives each number once, also to pending creates, and then refuses", () => {
    const log = new RecordedLogger();
    const bench = benchOf({ counter: end - 2 }, log);
    expect([1, 2, 3, 4].map(() => bench.prepare(OpCode.create, numbered)))
      .toEqual([0, 0, ErrorCode.systemError, ErrorCode.systemError]);
    bench.applyAll();
    expect(pathsIn(bench.tree)).toEqual(["/old", "/old/n2147483645", "/old/n2147483646"]);
    expect(log.lines[0]).toContain("no sequence numbers left");
    expect(bench.tree.digestAudit.agreedZxid).toBe(bench.tree.lastProcessedZxid);
  });

  test("fails a whole multi that needs more numbers than are left, and keeps them", () => {
    const bench = benchOf({ counter: end - 1 });
    bench.run(OpCode.multi, multiBody([OpCode.create, createBody("/old/plain")], [OpCode.create, numbered]));
    expect(pathsIn(bench.tree)).toEqual(["/old"]);
    expect(bench.run(OpCode.create, numbered).body.string()).toBe("/old/n2147483646");
  });

  for (const counter of [end, -0x80000000, -2, -1]) {
    test(`at ${counter} it stays ended, while plain creates and deletes go on with right digests`, () => {
      const bench = benchOf({ counter });
      for (const name of ["a", "b", "c"]) {
        expect(bench.prepare(OpCode.create, createBody(`/old/${name}`))).toBe(ErrorCode.ok);
        expect(bench.prepare(OpCode.create, numbered)).toBe(ErrorCode.systemError);
      }
      bench.applyAll();
      expect(bench.run(OpCode.delete, pathAndVersion("/old/a")).error).toBe(ErrorCode.ok);
      expect(bench.run(OpCode.create, numbered).error).toBe(ErrorCode.systemError);
      expect(bench.tree.digestMismatches).toBe(0);
      expect(bench.tree.digestAudit.agreedZxid).toBe(bench.tree.lastProcessedZxid);
    });
  }

  test("is reported from 2^30 on, until the znode is deleted", () => {
    const bench = benchOf({ counter: 2 ** 30 - 1 });
    expect(bench.tree.highestCounter).toBeUndefined();
    bench.create("/old/a");
    expect(bench.tree.highestCounter).toEqual({ path: "/old", numbersLeft: 2 ** 30 - 1 });
    for (const path of ["/old/a", "/old"]) bench.run(OpCode.delete, pathAndVersion(path));
    bench.create("/old");
    expect(bench.tree.highestCounter).toBeUndefined();
    expect(bench.run(OpCode.create, numbered).body.string()).toBe("/old/n0000000000");
  });

  test("the wrong digests of a leader whose counter wraps are no damage, but those after a right one are", () => {
    const tree = agedTree({ counter: end, zxid: 100 });
    const apply = (entry: Uint8Array) => tree.apply(entry, 0, entry.length, null, null);
    apply(entryOf(create("/old/a", { parentCVersion: -0x80000000 }), { zxid: 101 }, 7n));
    apply(entryOf(setData("/old", "y", 1), { zxid: 102 }, 7n));
    expect([tree.digestMismatches, tree.digestAudit.contradiction]).toEqual([0, null]);
    apply(entryOf({ type: OpCode.error, code: ErrorCode.noNode }, { zxid: 103 }, tree.digest));
    apply(entryOf(setData("/old", "z", 2), { zxid: 104 }, 7n));
    expect(tree.digestMismatches).toBe(1);
  });
});

describe("the versions of data and ACL", () => {
  for (const [version, next] of [[end, -0x80000000], [-2, 0]]) {
    test(`go from ${version} to ${next}`, () => {
      const bench = benchOf({ version });
      const { store } = bench.tree;
      for (const error of [ErrorCode.ok, ErrorCode.badVersion]) {
        expect(bench.run(OpCode.setData, setDataBody("/old", "y", version)).error).toBe(error);
        expect(bench.run(OpCode.setACL, setAclBody("/old", openAcl, version)).error).toBe(error);
      }
      const ref = store.findPath("/old");
      expect([store.versionOf(ref), store.aversionOf(ref)]).toEqual([next, next]);
      expect(bench.tree.digestMismatches).toBe(0);
    });
  }
});
