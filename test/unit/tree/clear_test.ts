/** A follower clears its tree before it loads the leader's snapshot. Nothing of the old tree may stay. */
import { expect, test } from "bun:test";
import { openAcl, Perms } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { describeZnodes, makeTree } from "../../kit/serving/pipeline.ts";
import { createBody, createTtlBody, PipelineBench } from "../pipeline/pipeline_bench.ts";

function describeTree(tree: DataTree) {
  const { digest, bytes, newestCzxid, lastProcessedZxid, hasTtlZnodes, ephemerals, acls } = tree;
  return {
    ...{ digest, bytes, newestCzxid, lastProcessedZxid, hasTtlZnodes },
    znodes: describeZnodes(tree),
    sessions: [...tree.sessions.keys()],
    ephemerals: [ephemerals.count, ephemerals.bytes, [...ephemerals.sessions()]],
    acls: [acls.size, acls.bytes],
    quotas: [...tree.quotas.paths],
    due: tree.findReapCandidates(Number.MAX_SAFE_INTEGER, 1).map(({ path }) => path).sort(),
  };
}

test("a tree that was cleared equals a new one", () => {
  const bench = new PipelineBench();
  const { tree } = bench;
  tree.sessions.set(bench.session, 10_000);
  bench.create("/a", 0, [{ scheme: "world", id: "anyone", perms: Perms.read | Perms.create }]);
  bench.create("/a/ephemeral", CreateFlag.ephemeral);
  bench.run(OpCode.createContainer, createBody("/container", CreateFlag.container));
  bench.run(OpCode.createTTL, createTtlBody("/ttl", CreateFlag.persistentWithTtl, 1));
  for (const name of ["", "/zookeeper_limits", "/zookeeper_stats"]) {
    bench.run(OpCode.create, createBody(`/zookeeper/quota/a${name}`, 0, openAcl, "count=5,bytes=-1"));
  }
  expect(describeTree(tree)).toMatchObject({ quotas: ["/a"], due: ["/container", "/ttl"] });
  tree.clear();
  expect(describeTree(tree)).toEqual(describeTree(makeTree()));
});
