/** A write is checked against the txns before it, also if they are not in the tree yet. */
import { describe, expect, test } from "bun:test";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { openAcl, Perms } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";

type Write = [code: number, body: (body: JuteWriter) => void];

const readOnly = [{ perms: Perms.read | Perms.admin, scheme: "world", id: "anyone" }];
const create = (...args: Parameters<typeof createBody>): Write => [OpCode.create, createBody(...args)];
const set = (path: string, version = -1): Write => [OpCode.setData, setDataBody(path, "new", version)];
const remove = (path: string, version = -1): Write => [OpCode.delete, pathAndVersion(path, version)];
const setAcl = (...args: Parameters<typeof setAclBody>): Write => [OpCode.setACL, setAclBody(...args)];
const removeAll = (path: string): Write => [OpCode.removeRecursive, pathAndVersion(path, 10)];
const failingMulti = (...parts: Write[]): Write => [OpCode.multi, multiBody(...parts, set("/missing"))];
const close: Write = [OpCode.closeSession, () => {}];

/** The earlier writes, the last write, and its result. At first there are /a, /a/b and the ephemeral /e/e. */
const cases: [string, Write[], Write, keyof typeof ErrorCode][] = [
  ["a new ACL forbids a set", [setAcl("/a", readOnly)], set("/a"), "noAuth"],
  ["a new ACL forbids a create", [setAcl("/a", readOnly)], create("/a/c"), "noAuth"],
  ["a new ACL forbids a delete", [setAcl("/a", readOnly)], remove("/a/b"), "noAuth"],
  ["a new ACL allows a set", [setAcl("/a", readOnly), setAcl("/a", openAcl)], set("/a"), "ok"],
  ["the ACL of a new znode forbids a set", [create("/n", 0, readOnly)], set("/n"), "noAuth"],
  [
    "a deleted znode leaves no ACL",
    [setAcl("/a/b", readOnly), remove("/a/b"), create("/a/b")],
    set("/a/b"),
    "ok",
  ],
  ["the aversion rises", [setAcl("/a", openAcl)], setAcl("/a", openAcl, 1), "ok"],
  ["the version rises", [set("/a")], set("/a", 1), "ok"],
  ["a deleted znode leaves no version", [set("/a/b"), remove("/a/b"), create("/a/b")], set("/a/b", 0), "ok"],
  ["a new znode exists", [create("/n")], create("/n"), "nodeExists"],
  ["a deleted znode is missing", [remove("/a/b")], set("/a/b"), "noNode"],
  ["a removed subtree is missing", [removeAll("/a")], set("/a/b"), "noNode"],
  [
    "a failed multi leaves the ACL",
    [setAcl("/a/b", readOnly), failingMulti(remove("/a/b"), create("/a/b"))],
    set("/a/b"),
    "noAuth",
  ],
  ["a new child counts", [create("/a/b/c")], remove("/a/b"), "notEmpty"],
  ["a deleted child does not count", [remove("/a/b")], remove("/a"), "ok"],
  [
    "the sequence number rises",
    [create("/a/c"), create("/a/", CreateFlag.persistentSequential)],
    set("/a/0000000002"),
    "ok",
  ],
  [
    "a new ephemeral has no children",
    [create("/n", CreateFlag.ephemeral)],
    create("/n/c"),
    "noChildrenForEphemerals",
  ],
  ["a deleted ephemeral leaves no owner", [remove("/e/e"), create("/e/e"), close], create("/e/e/c"), "ok"],
  ["a closed session loses its ephemerals", [close], set("/e/e"), "noNode"],
  [
    "a closed session loses its new ephemerals",
    [create("/n", CreateFlag.ephemeral), close],
    set("/n"),
    "noNode",
  ],
  ["the ephemeral of a closed session does not count", [close], remove("/e"), "ok"],
];

describe.each(["pending", "applied"])("if the earlier txns are %s,", (state) => {
  test.each(cases)("%s", (_, earlier, last, result) => {
    const bench = new PipelineBench();
    for (const path of ["/a", "/a/b", "/e"]) bench.create(path);
    bench.create("/e/e", CreateFlag.ephemeral);
    for (const [code, body] of earlier) {
      const error = bench.prepare(code, body);
      if (code !== OpCode.multi) expect(error).toBe(ErrorCode.ok);
    }
    if (state === "applied") bench.applyAll();
    expect(bench.prepare(...last, { sessionId: bench.session + 1n })).toBe(ErrorCode[result]);
    bench.applyAll();
    expect(bench.tree.digestMismatches).toBe(0);
  });
});
