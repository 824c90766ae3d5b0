import { expect, test } from "bun:test";
import { seededRandom } from "../../../src/base/random.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { createBody, multiBody, pathAndVersion, PipelineBench, setDataBody } from "./pipeline_bench.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

test("the end of a session needs no pending znode for its ephemerals or their parents", () => {
  const bench = new PipelineBench({ entryBytesMax: 500 });
  for (let index = 0; index < 100; index++) {
    bench.create(`/${index}`);
    bench.create(`/${index}/e`, CreateFlag.ephemeral);
  }
  bench.prepare(OpCode.closeSession, () => {});
  expect([...bench.preparation.pending.listChangedZnodes()]).toEqual([]);
  expect(bench.prepare(OpCode.delete, pathAndVersion("/99"), { sessionId: 7n })).toBe(ErrorCode.ok);
  bench.applyAll();
  expect([bench.tree.ephemerals.count, bench.tree.digestMismatches]).toEqual([0, 0]);
});

slowTest("requests get the same results whether the ends of sessions are pending or applied", () => {
  const random = seededRandom(1);
  const pick = <T>(...choices: T[]) => choices[random.uint32() % choices.length];
  const path = () => pick("/a", "/b") + pick("", "/x", "/y", "/x/1", "/x/2");
  type Request = [code: number, write: (body: JuteWriter) => void];
  const write = () =>
    pick<Request>(
      [OpCode.create, createBody(pick("/a", "/b", "/a/x", "/b/x"))],
      [OpCode.create, createBody(path(), CreateFlag.ephemeral)],
      [OpCode.create, createBody(path(), CreateFlag.ephemeral)],
      [OpCode.setData, setDataBody(path(), pick("", "new"))],
      [pick(OpCode.delete, OpCode.delete, OpCode.removeRecursive), pathAndVersion(path())],
    );
  const [prompt, late] = [new PipelineBench(), new PipelineBench()];
  for (let step = 0; step < 5000; step++) {
    const origin = { sessionId: pick(1n, 2n, 3n) };
    const multi: Request = [OpCode.multi, multiBody(write(), write())];
    const request = pick<Request>(write(), write(), write(), multi, [OpCode.closeSession, () => {}]);
    expect(late.prepare(...request, origin)).toBe(prompt.prepare(...request, origin));
    expect(late.preparation.pending.digestLow).toBe(prompt.preparation.pending.digestLow);
    prompt.applyAll();
    late.applyAll(pick(0, 0, 0, 0, 1, 8));
  }
  expect([prompt.tree.digestMismatches, late.tree.digestMismatches]).toEqual([0, 0]);
});
