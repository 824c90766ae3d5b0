import { expect, test } from "bun:test";
import type { JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import type { ReadContext } from "../../../src/pipeline/op.ts";
import { mayRead } from "../../../src/pipeline/ops/_read.ts";
import { type Acl, decodeAcl, openAcl, Perms, readAcl } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { statBytes } from "../../../src/protocol/stat.ts";
import { HubBench } from "../../kit/serving/hub_bench.ts";
import { authBody, readBody } from "../../kit/serving/request_bodies.ts";
import {
  createBody,
  multiBody,
  pathAndVersion,
  PipelineBench,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";

const every = Perms.read | Perms.write | Perms.create | Perms.delete | Perms.admin;

/** @returns A bench with /a, whose clients have only these permissions, and /a/b, where they have all. */
function benchWith(perms: number): PipelineBench {
  const bench = new PipelineBench();
  bench.create("/a");
  bench.create("/a/b");
  const acl: Acl[] = [{ perms, scheme: "ip", id: "127.0.0.1" }];
  bench.run(OpCode.setACL, setAclBody("/a", acl));
  return bench;
}

const needs: [what: string, perms: number, code: number, body: (body: JuteWriter) => void][] = [
  ["create", Perms.create, OpCode.create, createBody("/a/c")],
  ["delete", Perms.delete, OpCode.delete, pathAndVersion("/a/b")],
  ["setData", Perms.write, OpCode.setData, setDataBody("/a", "x")],
  ["setACL", Perms.admin, OpCode.setACL, setAclBody("/a", [{ perms: 1, scheme: "world", id: "anyone" }])],
  ["check", Perms.read, OpCode.multi, multiBody([OpCode.check, pathAndVersion("/a")])],
  ["createIfNotExists", Perms.create, OpCode.createIfNotExists, createBody("/a/b")],
  ["tryRemove", Perms.delete, OpCode.tryRemove, pathAndVersion("/a/none")],
  ["removeRecursive", Perms.delete, OpCode.removeRecursive, pathAndVersion("/a/b")],
  ["checkNotExists", Perms.read, OpCode.multi, multiBody([OpCode.checkNotExists, pathAndVersion("/a", 5)])],
];

for (const [what, perms, code, body] of needs) {
  test(`${what} needs its own permission, and no other`, () => {
    expect(benchWith(perms).prepare(code, body)).toBe(ErrorCode.ok);
    const without = benchWith(every & ~perms);
    without.prepare(code, body);
    const outcome = without.applyAll().at(-1)!;
    // A multi has its errors in its body.
    expect(code === OpCode.multi ? firstErrorOf(outcome.body) : outcome.error).toBe(ErrorCode.noAuth);
  });
}

test("reading needs a permission, unless everybody may do everything", () => {
  const bench = benchWith(Perms.write);
  const { tree, preparation: { access }, authIds } = bench;
  const context = { tree, access, authIds } as unknown as ReadContext;
  expect(mayRead(context, tree.store.findPath("/a"), Perms.read)).toBe(false);
  expect(mayRead(context, tree.store.findPath("/a"), Perms.read | Perms.write)).toBe(true);
  expect(mayRead(context, tree.store.findPath("/a/b"), Perms.read)).toBe(true);
});

test.each(
  [
    ["create", createBody("/b", 0, readAcl), "/b"],
    ["setACL", setAclBody("/", readAcl), "/"],
  ] as const,
)("the ACL of a pending %s already counts", (op, body, path) => {
  const bench = new PipelineBench();
  bench.prepare(OpCode[op], body);
  expect(bench.prepare(OpCode.setData, setDataBody(path, "x"))).toBe(ErrorCode.noAuth);
});

test.each(["/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "a", "/a\0"])(
  "nobody may delete %j",
  (path) => {
    expect(new PipelineBench().prepare(OpCode.delete, pathAndVersion(path))).toBe(ErrorCode.badArguments);
  },
);

test.each([[null, openAcl], ["/b", null]])("a multi cannot create %p with the ACL %j", (path, acl) => {
  const { error } = serveWith(every)(OpCode.multi, multiBody([OpCode.create, createBody(path, 0, acl)]));
  expect(error).toBe(ErrorCode.marshallingError);
});

test("removeRecursive obeys a pending ACL inside the subtree", () => {
  const bench = benchWith(every);
  bench.create("/a/b/c");
  bench.prepare(OpCode.setACL, setAclBody("/a/b", readAcl));
  expect(bench.prepare(OpCode.removeRecursive, pathAndVersion("/a", 10))).toBe(ErrorCode.noAuth);
});

test("a multi that fails leaves a pending ACL in force", () => {
  const bench = new PipelineBench();
  bench.prepare(OpCode.create, createBody("/b", 0, readAcl));
  const replace = multiBody(
    [OpCode.delete, pathAndVersion("/b")],
    [OpCode.create, createBody("/b")],
    [OpCode.check, pathAndVersion("/none")],
  );
  bench.prepare(OpCode.multi, replace);
  expect(bench.prepare(OpCode.setData, setDataBody("/b", "x"))).toBe(ErrorCode.noAuth);
});

test("a pending znode has the permissions that it was created with", () => {
  const bench = new PipelineBench();
  bench.prepare(OpCode.create, createBody("/b", 0, [{ ...readAcl[0], perms: Perms.write }]));
  expect(bench.prepare(OpCode.setData, setDataBody("/b", "x"))).toBe(ErrorCode.ok);
});

test.each(
  [
    ["/a", readAcl, 1, "ok"],
    ["/a", readAcl, 0, "badVersion"],
    ["/a", [], -1, "invalidACL"],
    ["/a/", readAcl, -1, "badArguments"],
  ] as const,
)("setACL of %s to %j at version %d is answered %s", (path, acl, version, error) => {
  expect(benchWith(every).prepare(OpCode.setACL, setAclBody(path, acl, version))).toBe(ErrorCode[error]);
});

/** @returns A function that sends a request about /a, where everybody has only these permissions. */
function serveWith(perms: number, more: readonly Acl[] = []) {
  const bench = new HubBench();
  const client = bench.session();
  const ask = (code: number, body: (writer: JuteWriter) => void = readBody("/a")) => {
    client.request(1, code, body);
    bench.settle();
    return client.take()[0];
  };
  ask(OpCode.create, createBody("/a", 0, [{ ...readAcl[0], perms }, ...more]));
  return ask;
}

test.each(
  [
    ["exists", Perms.read],
    ["getData", Perms.read],
    ["getChildren", Perms.read],
    ["getChildren2", Perms.read],
    ["getAllChildrenNumber", Perms.read],
    ["getACL", Perms.read | Perms.admin],
  ] as const,
)("%s needs its own permission, and no other", (op, perms) => {
  expect(serveWith(perms)(OpCode[op]).error).toBe(ErrorCode.ok);
  const ask = serveWith(every & ~perms);
  expect(ask(OpCode[op])).toMatchObject({ error: ErrorCode.noAuth, body: { remaining: 0 } });
  expect(ask(OpCode[op], readBody("/none")).error).toBe(ErrorCode.noNode);
});

test.each([["admin", "bob:hash"], ["read", "bob:x"]] as const)(
  "with the permission %s, getACL shows %s",
  (name, id) => {
    const others = [
      { perms: every, scheme: "digest", id: "bob:hash" },
      { perms: every, scheme: "ip", id: "::2" },
    ];
    const { body } = serveWith(Perms[name], others)(OpCode.getACL);
    expect(body.vector(decodeAcl)!.map((entry) => entry.id)).toEqual(["anyone", id, "::2"]);
    expect(body.remaining).toBe(statBytes);
  },
);

test.each(
  [
    ["/a", "read", "ok"],
    ["/a", "write", "noNode"],
    ["/none", "read", "noNode"],
  ] as const,
)("a read of the kind of %s with the permission %s is answered %s", (path, name, error) => {
  expect(serveWith(Perms[name])(OpCode.getData, readBody(`/zookeeper/kind${path}`)).error).toBe(
    ErrorCode[error],
  );
});

test("whoAmI names the user, without the hash", () => {
  const ask = serveWith(every);
  ask(OpCode.auth, authBody("digest", "bob:secret"));
  expect(ask(OpCode.whoAmI).body.vector((id) => `${id.string()} ${id.string()}`)).toEqual([
    "ip 127.0.0.1",
    "digest bob",
  ]);
});

const limitsPath = "/zookeeper/quota/q/zookeeper_limits";

test.each(
  [
    ["create", "/q/a", "", "quotaExceeded"],
    ["create", "/other", "", "ok"],
    ["setData", "/q", "12", "ok"],
    ["setData", "/q", "123", "quotaExceeded"],
    ["setData", limitsPath, "count=5", "ok"],
    ["setData", limitsPath, "", "ok"],
    ["setData", limitsPath, "junk", "badArguments"],
    ["setData", limitsPath, null, "badArguments"],
    ["setData", "/zookeeper/quota/q", "junk", "ok"],
    ["create", "/zookeeper/quota/zookeeper_limits", "count=5", "badArguments"],
  ] as const,
)("with a quota of 1 znode and 2 bytes on /q, %s %s %p is answered %s", (op, path, data, error) => {
  for (const enforceQuota of [true, false]) {
    const bench = new PipelineBench({ enforceQuota });
    bench.create("/q");
    bench.create("/zookeeper/quota/q");
    for (const each of [limitsPath, "/zookeeper/quota/q/zookeeper_stats"]) {
      bench.run(OpCode.create, createBody(each, 0, openAcl, "countHardLimit=1,byteHardLimit=2"));
    }
    const expected = error === "quotaExceeded" && !enforceQuota ? "ok" : error;
    const body = op === "create" ? createBody(path, 0, openAcl, data!) : setDataBody(path, data);
    expect(bench.prepare(OpCode[op], body)).toBe(ErrorCode[expected]);
    expect(bench.preparation.quotaExceededAt).toBe(expected === "quotaExceeded" ? path : null);
    bench.create("/next");
    expect(bench.preparation.quotaExceededAt).toBeNull();
  }
});

function firstErrorOf(body: JuteReader): number {
  body.int();
  body.bool();
  return body.int();
}

test("only an ACL that no znode has yet makes the tree grow", () => {
  const bench = new PipelineBench();
  expect(bench.preparation.writeAcl([{ perms: 1, scheme: "ip", id: "127.0.0.1" }])).toBeGreaterThan(0);
  expect(bench.preparation.writeAcl(openAcl)).toBe(0);
});
