/** The table of pending changes when it grows, is applied in part, is rolled back, or is forgotten. */
import { expect, test } from "bun:test";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { describeZnodes } from "../../kit/serving/pipeline.ts";
import { createBody, multiBody, pathAndVersion, PipelineBench, setDataBody } from "./pipeline_bench.ts";
import { pickCases } from "../../kit/runner/quick_run.ts";

type Write = [code: number, body: (body: JuteWriter) => void];

const create = (path: string, flags = 0): Write => [OpCode.create, createBody(path, flags)];
const set = (
  path: string,
  data = "new",
  version = -1,
): Write => [OpCode.setData, setDataBody(path, data, version)];
const remove = (path: string): Write => [OpCode.delete, pathAndVersion(path)];
const removeAll = (path: string): Write => [OpCode.removeRecursive, pathAndVersion(path, 10)];
const failingMulti = (...parts: Write[]): Write => [OpCode.multi, multiBody(...parts, set("/missing"))];
const close: Write = [OpCode.closeSession, () => {}];
const { ephemeral } = CreateFlag;

/** At first there are /a, /a/b and the ephemeral /e/e. */
function makeBench(): PipelineBench {
  const bench = new PipelineBench();
  for (const path of ["/a", "/a/b", "/e"]) bench.create(path);
  bench.create("/e/e", ephemeral);
  return bench;
}

/** More than the table's first 1,024 buckets. */
const many = Array.from(
  { length: 1100 },
  (_, at) => `/a/${String(at).padEnd(at % 100 === 0 ? 400 : 0, "x")}`,
);

/** A number stands for applying that many of the pending txns. */
test.each(pickCases<[string, (Write | number)[]]>([
  ["many znodes, some with long paths", [...many.map((path) => create(path)), 700, ...many.map(remove)]],
  ["a znode that changes again before it is applied", [
    set("/a"),
    set("/a"),
    1,
    set("/e"),
    1,
    1,
    set("/a", "x", 2),
  ]],
  ["a failed multi that added a child", [set("/a/b"), failingMulti(create("/a/b/c")), remove("/a/b")]],
  ["a failed multi that deleted a child", [set("/a"), failingMulti(remove("/a/b")), remove("/a")]],
  ["a failed multi that set data", [set("/a/b"), failingMulti(set("/a/b", "other")), create("/a/b/c")]],
  ["a failed multi on a znode with two txns", [
    set("/a"),
    set("/a"),
    failingMulti(set("/a")),
    1,
    set("/a", "x", 2),
  ]],
  ["a failed multi behind a removed subtree", [removeAll("/a"), failingMulti(set("/e")), create("/a/b/c")]],
  ["a failed multi that removed a subtree", [failingMulti(removeAll("/a")), set("/a/b")]],
  ["an ephemeral that changes before its session ends", [set("/e/e"), close, remove("/e")]],
  ["a znode that is created again", [set("/a/b"), remove("/a/b"), create("/a/b"), create("/a/b/c")]],
]))("gives the same results and the same tree as txns that are applied at once: %s", (_, steps) => {
  const [atOnce, later] = [makeBench(), makeBench()];
  const errors: number[][] = [[], []];
  for (const step of steps) {
    if (typeof step === "number") later.applyAll(step);
    else [atOnce, later].forEach((bench, at) => errors[at].push(bench.prepare(...step)));
    atOnce.applyAll();
  }
  later.applyAll();
  expect(errors[1]).toEqual(errors[0]);
  expect([describeZnodes(later.tree), later.tree.digestMismatches]).toEqual([describeZnodes(atOnce.tree), 0]);
});

test.each<[string, Write[], Write]>([
  ["a removed subtree", [removeAll("/a")], set("/a/b")],
  ["a closed session", [close], set("/e/e")],
  ["a new znode", [create("/n", ephemeral)], create("/n")],
])("%s is forgotten if the disk refuses its txn", (_, refused, next) => {
  const bench = makeBench();
  const { zxid } = bench.preparation;
  for (const write of refused) bench.prepare(...write);
  bench.preparation.forgetAfter(zxid);
  expect(bench.prepare(...next)).toBe(ErrorCode.ok);
});
