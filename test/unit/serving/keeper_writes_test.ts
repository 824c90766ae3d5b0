import { expect, test } from "bun:test";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat, emptyStat, type Stat } from "../../../src/protocol/stat.ts";
import { listAuditedChanges } from "../../../src/serving/audit.ts";
import { type BenchClient, HubBench } from "../../kit/serving/hub_bench.ts";
import {
  createBody,
  encodeCheckStat,
  multiBody,
  pathAndVersion,
  readBody,
  setAclBody,
} from "../../kit/serving/request_bodies.ts";

type Body = (body: JuteWriter) => void;

function ask(bench: HubBench, client: BenchClient, code: number, write: Body) {
  client.request(1, code, write);
  bench.settle();
  return client.take()[0];
}

test("a condition that stands alone is a read: it makes no txn, and waits for the client's writes", () => {
  const bench = new HubBench();
  const client = bench.session();
  client.request(1, OpCode.create, createBody("/a"));
  client.request(2, OpCode.checkNotExists, pathAndVersion("/a"));
  bench.settle();
  const zxid = bench.tree.lastProcessedZxid;
  expect(client.take().map(({ error }) => error)).toEqual([ErrorCode.ok, ErrorCode.nodeExists]);
  const error = (code: number, write: Body) => ask(bench, client, code, write).error;
  expect(error(OpCode.checkNotExists, pathAndVersion("/a", 1))).toBe(ErrorCode.ok);
  expect(error(OpCode.checkNotExists, pathAndVersion("/b"))).toBe(ErrorCode.ok);
  expect(error(OpCode.checkNotExists, pathAndVersion("/keeper/feature_flags"))).toBe(ErrorCode.nodeExists);
  const stat = decodeStat(ask(bench, client, OpCode.exists, readBody("/a")).body);
  const checkStat = (path: string, expected: Stat): Body => (body) =>
    encodeCheckStat(body, path, -1, expected);
  expect(error(OpCode.checkStat, checkStat("/a", stat))).toBe(ErrorCode.ok);
  expect(error(OpCode.checkStat, checkStat("/a", { ...stat, czxid: stat.czxid + 1 }))).toBe(
    ErrorCode.badVersion,
  );
  expect(error(OpCode.checkStat, checkStat("/b", emptyStat))).toBe(ErrorCode.noNode);
  expect(bench.tree.lastProcessedZxid).toBe(zxid);

  const writeOnly = [{ perms: Perms.write, scheme: "world", id: "anyone" }];
  expect(error(OpCode.setACL, setAclBody("/a", writeOnly))).toBe(ErrorCode.ok);
  expect(error(OpCode.checkNotExists, pathAndVersion("/a", 7))).toBe(ErrorCode.noAuth);
});

test("the audit log names what a client asked to create and delete", () => {
  const bench = new HubBench();
  const client = bench.session();
  const parts = multiBody(
    [OpCode.checkNotExists, pathAndVersion("/b")],
    [OpCode.createIfNotExists, createBody("/a")],
    [OpCode.checkStat, (body) => encodeCheckStat(body, "/a", 0, { ...emptyStat, czxid: -1, mzxid: -1 })],
    [OpCode.removeRecursive, pathAndVersion("/b", 5)],
    [OpCode.tryRemove, pathAndVersion("/c")],
  );
  const request = new JuteWriter();
  parts(request);
  const { body } = ask(bench, client, OpCode.multi, parts);
  const reply = body.bytes.subarray(body.position);
  expect(listAuditedChanges(OpCode.multi, request.copy(), true, reply)).toEqual([
    { operation: "create", znode: "/a", znode_type: "persistent" },
    { operation: "delete", znode: "/b" },
    { operation: "delete", znode: "/c" },
  ]);
});
