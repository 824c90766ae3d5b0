/** Txns and forwarded requests take the oldest form that does the job, so that each Apache applies them. */
import { describe, expect, spyOn, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { listOpCodes, multi } from "../../../src/pipeline/ops/multi.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { readMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat } from "../../../src/protocol/stat.ts";
import { decodeTxnBody, decodeTxnHeader } from "../../../src/protocol/txn.ts";
import { decodeForwardedRequest } from "../../../src/replication/leader/forwarded_request.ts";
import { LearnerBench } from "../../kit/replication/learner_bench.ts";
import { multiResults } from "../../kit/serving/multi_results.ts";
import {
  createBody,
  createTtlBody,
  multiBody,
  pathAndVersion,
  setDataBody,
} from "../../kit/serving/request_bodies.ts";
import { entryOf, PipelineBench, reapBody } from "../pipeline/pipeline_bench.ts";

type Write = [code: number, write: (body: JuteWriter) => void];

/** @returns The type of the last txn, or those of its parts. */
function readLastTypes({ preparation }: PipelineBench): number[] {
  const reader = new JuteReader(entryOf(preparation));
  const body = decodeTxnBody(decodeTxnHeader(reader).type, reader);
  return body.type === OpCode.multi ? body.txns.map(({ type }) => type) : [body.type];
}

describe("create2", () => {
  const parts: Write[] = [
    [OpCode.create, createBody("/a")],
    [OpCode.create2, createBody("/a/b")],
    [OpCode.setData, setDataBody("/a/b", "longer")],
  ];

  test("is a plain create in a txn, alone and in a multi", () => {
    const bench = new PipelineBench();
    bench.run(OpCode.create2, createBody("/lone"));
    expect(readLastTypes(bench)).toEqual([OpCode.create]);
    bench.run(OpCode.multi, multiBody(...parts));
    expect(readLastTypes(bench)).toEqual([OpCode.create, OpCode.create, OpCode.setData]);
  });

  test("keeps its type only if an Apache learner has forwarded it", () => {
    const typeOfTxn = (isFromApache: boolean) => {
      const request = new JuteWriter();
      for (const value of [0, 1, 1, OpCode.create2]) request.int(value);
      createBody("/a")(request);
      const packet = { zxid: -1, data: () => new JuteReader(request.copy()), authIds: () => [] };
      const forwarded = decodeForwardedRequest(2, packet as never, { find() {} } as never, isFromApache);
      const bench = new PipelineBench();
      bench.preparation.prepare(forwarded.op!, forwarded, 1, forwarded.body, 0);
      return readLastTypes(bench)[0];
    };
    expect([true, false].map(typeOfTxn)).toEqual([OpCode.create2, OpCode.create]);
  });

  test("is a plain create in a multi that a follower forwards", () => {
    const bench = new LearnerBench();
    const client = bench.follower.session();
    bench.settle();
    let codes: number[] = [];
    spyOn(bench.leader.role, "submitForwarded")
      .mockImplementation(({ body }) => void (codes = listOpCodes(multi, body)));
    client.request(1, OpCode.multi, multiBody(...parts));
    bench.deliver();
    expect(codes).toEqual([OpCode.create, OpCode.create, OpCode.setData]);
  });

  test.each(["leader", "follower"] as const)("gets the Stat as of its operation from a %s", (server) => {
    const bench = new LearnerBench();
    const client = bench[server].session();
    bench.settle();
    client.takeFrames();
    bench.takeSent();
    client.request(1, OpCode.create2, createBody("/lone"));
    client.request(2, OpCode.multi, multiBody(...parts));
    bench.settle();
    expect(bench.takeSent()).not.toContain(`REQUEST ${OpCode.create2}`);
    const [{ body: lone }, { body: results }] = client.take();
    expect([lone.string(), decodeStat(lone).dataLength]).toEqual(["/lone", 1]);
    expect([readMultiHeader(results), results.string()]).toEqual([OpCode.create, "/a"]);
    expect([readMultiHeader(results), results.string()]).toEqual([OpCode.create2, "/a/b"]);
    expect(decodeStat(results)).toMatchObject({ version: 0, dataLength: 1 });
  });
});

test("a lone removeRecursive becomes plain deletes", () => {
  const bench = new PipelineBench();
  for (const path of ["/a", "/a/b"]) bench.create(path);
  bench.run(OpCode.removeRecursive, pathAndVersion("/a"));
  expect(readLastTypes(bench)).toEqual([OpCode.delete, OpCode.delete]);
});

describe("while a learner runs Apache 3.4", () => {
  function makeBench(): PipelineBench {
    const bench = new PipelineBench();
    bench.run(OpCode.createContainer, createBody("/c"));
    bench.create("/c/child");
    bench.preparation.hasApache34Learner = true;
    return bench;
  }

  test("a write whose txn it cannot read is refused", () => {
    const bench = makeBench();
    const creates: Write[] = [
      [OpCode.createContainer, createBody("/new")],
      [OpCode.createTTL, createTtlBody("/new", 5, 1000)],
    ];
    for (const write of creates) expect(bench.run(...write).error).toBe(ErrorCode.unimplemented);
    for (const part of [...creates, [OpCode.removeRecursive, pathAndVersion("/c")] as Write]) {
      expect(multiResults(bench.run(OpCode.multi, multiBody(part)).body)).toEqual([ErrorCode.unimplemented]);
    }
    const leaf = multiBody([OpCode.removeRecursive, pathAndVersion("/c/child")]);
    expect(multiResults(bench.run(OpCode.multi, leaf).body)).toEqual([null]);
  });

  test("an empty container is removed by a plain delete", () => {
    const bench = makeBench();
    bench.run(OpCode.delete, pathAndVersion("/c/child"));
    expect(bench.run(OpCode.deleteContainer, reapBody(bench, "/c")).error).toBe(ErrorCode.ok);
    expect(readLastTypes(bench)).toEqual([OpCode.delete]);
  });
});
