import { describe, expect, test } from "bun:test";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import { JuteError, JuteReader } from "../../../src/jute/reader.ts";
import { openAcl } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { PendingZnode } from "../../../src/pipeline/pending_znode.ts";
import { noZnode } from "../../../src/tree/znode_store.ts";
import {
  createBody,
  createTtlBody,
  entryOf,
  multiBody,
  pathAndVersion,
  PipelineBench,
  reapBody,
  setAclBody,
  setDataBody,
} from "./pipeline_bench.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

const emptyBody = () => {};

describe("the deletion of a container or TTL znode", () => {
  /** A container that had a child, found by the search for due znodes. */
  function withDueContainer() {
    const bench = new PipelineBench();
    bench.run(OpCode.createContainer, createBody("/c"));
    bench.create("/c/child");
    bench.run(OpCode.delete, pathAndVersion("/c/child"));
    return { bench, reap: reapBody(bench, "/c") };
  }

  test("deletes what is still due", () => {
    const { bench, reap } = withDueContainer();
    expect(bench.run(OpCode.deleteContainer, reap).error).toBe(ErrorCode.ok);
    expect(bench.tree.store.findPath("/c")).toBe(noZnode);
  });

  test("spares a container that a pending txn has used again", () => {
    const { bench, reap } = withDueContainer();
    bench.prepare(OpCode.create, createBody("/c/new"));
    expect(bench.prepare(OpCode.deleteContainer, reap)).toBe(ErrorCode.notEmpty);
  });

  test("spares every kind of znode that a client has created in its place", () => {
    const successors = [
      [OpCode.create, createBody("/c")],
      [OpCode.create, createBody("/c", 1)],
      [OpCode.createContainer, createBody("/c")],
      [OpCode.createTTL, createTtlBody("/c", 5, 1_000_000)],
    ] as const;
    for (const [code, body] of successors) {
      const { bench, reap } = withDueContainer();
      bench.prepare(OpCode.delete, pathAndVersion("/c"));
      expect(bench.prepare(code, body)).toBe(ErrorCode.ok);
      expect(bench.prepare(OpCode.deleteContainer, reap)).toBe(ErrorCode.badVersion);
      bench.applyAll();
      expect(bench.tree.store.findPath("/c")).not.toBe(noZnode);
    }
  });

  test("spares a TTL znode that was renewed in the last moment", () => {
    const bench = new PipelineBench();
    bench.timeMs = 1000;
    bench.run(OpCode.createTTL, createTtlBody("/t", 5, 500));
    const reap = reapBody(bench, "/t");
    bench.timeMs = 1501;
    bench.prepare(OpCode.setData, setDataBody("/t", "again"));
    expect(bench.prepare(OpCode.deleteContainer, reap)).toBe(ErrorCode.badVersion);
    bench.timeMs = 2002;
    expect(bench.prepare(OpCode.deleteContainer, reap)).toBe(ErrorCode.ok);
  });
});

describe("create", () => {
  test("a failed request uses up a zxid and leaves an error txn", () => {
    const bench = new PipelineBench();
    expect(bench.create("/a/b").error).toBe(ErrorCode.noNode);
    expect(bench.tree.lastProcessedZxid).toBe(1);
    expect(bench.create("/a").error).toBe(ErrorCode.ok);
    expect(bench.tree.lastProcessedZxid).toBe(2);
  });

  test("a body that cannot be decoded uses no zxid and changes nothing", () => {
    const bench = new PipelineBench();
    expect(() => bench.prepare(OpCode.create, (body) => body.int(100))).toThrow(JuteError);
    expect(bench.preparation.zxid).toBe(0);
  });
});

describe("pending changes", () => {
  test("a failed multi undoes its own changes and no others", () => {
    const bench = new PipelineBench();
    bench.prepare(OpCode.create, createBody("/keep"));
    bench.prepare(
      OpCode.multi,
      multiBody(
        [OpCode.create, createBody("/gone")],
        [OpCode.setData, setDataBody("/keep", "y", 0)],
        [OpCode.check, pathAndVersion("/keep", 7)],
        [OpCode.delete, pathAndVersion("/keep")],
      ),
    );
    expect(bench.prepare(OpCode.setData, setDataBody("/keep", "z", 0))).toBe(ErrorCode.ok);
    expect(bench.prepare(OpCode.create, createBody("/gone"))).toBe(ErrorCode.ok);
    const [, multi] = bench.applyAll();
    expect(multi.error).toBe(ErrorCode.ok);
    const codes: number[] = [];
    for (let part = 0; part < 4; part++) {
      expect(multi.body.int()).toBe(-1);
      multi.body.skip(5);
      codes.push(multi.body.int());
    }
    expect(codes).toEqual([0, 0, ErrorCode.badVersion, ErrorCode.runtimeInconsistency]);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("a multi with an operation that is not allowed in it makes no txn", () => {
    const bench = new PipelineBench();
    const bad = multiBody([OpCode.create, createBody("/a")], [OpCode.getData, pathAndVersion("/a")]);
    expect(() => bench.prepare(OpCode.multi, bad)).toThrow(JuteError);
    expect(bench.prepare(OpCode.create, createBody("/a"))).toBe(ErrorCode.ok);
    expect(bench.preparation.zxid).toBe(1);
  });

  test("the cost of closing a session depends on its own ephemerals, not on all pending changes", () => {
    const looksWith = (others: number): number => {
      const bench = new PipelineBench();
      bench.create("/applied", 1);
      bench.prepare(OpCode.create, createBody("/pending", 1));
      for (let index = 0; index < others; index++) {
        bench.prepare(OpCode.create, createBody(`/p${index}`, 1), { sessionId: 0x200n });
      }
      let looks = 0;
      const { get } = Object.getOwnPropertyDescriptor(PendingZnode.prototype, "owner")!;
      Object.defineProperty(PendingZnode.prototype, "owner", {
        configurable: true,
        get(this: PendingZnode) {
          looks++;
          return get!.call(this);
        },
      });
      bench.prepare(OpCode.closeSession, emptyBody);
      Object.defineProperty(PendingZnode.prototype, "owner", { configurable: true, get });
      bench.applyAll();
      expect(bench.tree.ephemerals.count).toBe(others);
      expect(bench.tree.digestMismatches).toBe(0);
      return looks;
    };
    expect(looksWith(200)).toBe(looksWith(1));
  });

  test("a failed multi does not change who owns an ephemeral", () => {
    const bench = new PipelineBench();
    const other = { sessionId: 0x200n };
    bench.prepare(OpCode.create, createBody("/e", 1));
    const retaken = multiBody(
      [OpCode.delete, pathAndVersion("/e")],
      [OpCode.create, createBody("/e", 1)],
      [OpCode.check, pathAndVersion("/none", 5)],
    );
    bench.prepare(OpCode.multi, retaken, other);
    bench.prepare(OpCode.closeSession, emptyBody, other);
    expect(bench.prepare(OpCode.create, createBody("/e"))).toBe(ErrorCode.nodeExists);
    bench.prepare(OpCode.closeSession, emptyBody);
    bench.applyAll();
    expect(bench.tree.store.findPath("/e")).toBe(noZnode);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("closing a session deletes its ephemerals, including pending ones", () => {
    const bench = new PipelineBench();
    bench.create("/applied", 1);
    bench.create("/deleted", 1);
    bench.prepare(OpCode.create, createBody("/pending", 1));
    bench.prepare(OpCode.delete, pathAndVersion("/deleted"));
    bench.prepare(OpCode.create, createBody("/deleted", 0));
    bench.prepare(OpCode.closeSession, emptyBody);
    bench.applyAll();
    expect(bench.tree.store.findPath("/applied")).toBe(noZnode);
    expect(bench.tree.store.findPath("/pending")).toBe(noZnode);
    expect(bench.tree.store.findPath("/deleted")).not.toBe(noZnode);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("each txn's digest is the tree's after it is applied, whatever else is pending", () => {
    for (let seed = 1; seed <= countCases(30); seed++) {
      const bench = new PipelineBench();
      // Everything is applied at once there: what is pending must make no difference.
      const prompt = new PipelineBench();
      const random = seededRandom(seed);
      for (let step = 0; step < 200; step++) {
        const request = drawRequest(random);
        const error = bench.prepare(...request);
        expect(error, `seed ${seed}, step ${step}`).toBe(prompt.prepare(...request));
        prompt.applyAll();
        if (randomBelow(random, 6) === 0) bench.applyAll(randomBelow(random, 8));
      }
      bench.applyAll();
      expect(bench.tree.digestMismatches, `seed ${seed}`).toBe(0);
      const { pending } = bench.preparation;
      const foretold = (BigInt(pending.digestHigh >>> 0) << 32n) | BigInt(pending.digestLow >>> 0);
      expect(foretold, `seed ${seed}`).toBe(BigInt.asUintN(64, bench.tree.digest));
      expect(bench.tree.digest, `seed ${seed}`).toBe(prompt.tree.digest);
    }
  });

  test("txns that the disk refused are forgotten, and their zxids are used again", () => {
    const bench = new PipelineBench();
    bench.create("/a");
    bench.preparation.prepare(
      { kind: "write", code: OpCode.delete, reply: "nothing", prepare: () => ErrorCode.noNode },
      { sessionId: 1n, authIds: [] },
      1,
      new JuteReader(new Uint8Array(0)),
      0,
    );
    bench.preparation.forgetAfter(1);
    expect(bench.create("/b").error).toBe(ErrorCode.ok);
    expect(bench.tree.lastProcessedZxid).toBe(2);
    expect(bench.tree.digestMismatches).toBe(0);
  });
});

test("the bytes of an entry do not change when later ones are prepared", () => {
  const bench = new PipelineBench();
  const held: { entry: Uint8Array; copy: Uint8Array }[] = [];
  for (let number = 1; number <= 300; number++) {
    bench.prepare(OpCode.create, createBody(`/n${number}`, 0, undefined, "x".repeat(400)));
    const { bytes, start, end } = bench.preparation.entry;
    const entry = bytes.subarray(start, end);
    held.push({ entry, copy: entry.slice() });
  }
  for (const { entry, copy } of held) expect(entry).toEqual(copy);
});

describe("a txn over the size limit of learners and logs", () => {
  const long = "x".repeat(300);

  test("is refused, whatever made it that large, and changes nothing", () => {
    const bench = new PipelineBench({ entryBytesMax: 400 });
    bench.create("/a");
    const ids = Array.from({ length: 20 }, (_, index) => ({ scheme: "digest", id: `user${index}:hash` }));
    const own = [{ perms: 31, scheme: "auth", id: "" }];
    expect(() => bench.prepare(OpCode.create, createBody("/b", 0, undefined, long + long))).toThrow(
      JuteError,
    );
    expect(() => bench.prepare(OpCode.setData, setDataBody("/a", long + long))).toThrow(JuteError);
    expect(() => bench.prepare(OpCode.create, createBody("/b", 0, own), { authIds: ids })).toThrow(JuteError);
    expect(() => bench.prepare(OpCode.setACL, setAclBody("/a", own), { authIds: ids })).toThrow(JuteError);
    expect(bench.preparation.zxid).toBe(1);
    expect(bench.create("/b").error).toBe(ErrorCode.ok);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("is refused if it is a multi whose parts are too large together", () => {
    const bench = new PipelineBench({ entryBytesMax: 400 });
    const part = (path: string): [number, ReturnType<typeof createBody>] => [
      OpCode.create,
      createBody(path, 0, undefined, "x".repeat(100)),
    ];
    bench.prepare(OpCode.create, createBody("/pending"));
    expect(() => bench.prepare(OpCode.multi, multiBody(part("/a"), part("/b"), part("/c")))).toThrow(
      JuteError,
    );
    expect(bench.prepare(OpCode.multi, multiBody(part("/a")))).toBe(ErrorCode.ok);
    bench.prepare(OpCode.create, createBody("/b"));
    expect(bench.applyAll().map(({ error }) => error)).toEqual([0, 0, 0]);
    expect(bench.tree.digestMismatches).toBe(0);
  });

  test("does not occur when a session closes: all its ephemerals are deleted anyway", () => {
    const bench = new PipelineBench({ entryBytesMax: 400 });
    for (let index = 0; index < 20; index++) bench.create(`/${"e".repeat(40)}${index}`, 1);
    bench.prepare(OpCode.closeSession, emptyBody);
    expect(entryOf(bench.preparation).length).toBeLessThan(400);
    bench.applyAll();
    expect([...bench.tree.ephemerals.of(bench.session)]).toEqual([]);
    expect(bench.tree.digestMismatches).toBe(0);
  });
});

/** Something on one of few paths, that meets what others have done there. */
function drawRequest(random: Random): [number, ReturnType<typeof createBody>] {
  const pick = () => `/${"abc"[randomBelow(random, 3)]}${["", "/x", "/y", "/x/z"][randomBelow(random, 4)]}`;
  const parts: (() => [number, ReturnType<typeof createBody>])[] = [
    () => [OpCode.create, createBody(pick(), [0, 0, 1, 2, 3][randomBelow(random, 5)])],
    () => [OpCode.create2, createBody(pick(), 0)],
    () => [OpCode.createContainer, createBody(pick(), 4)],
    () => [OpCode.createTTL, createTtlBody(pick(), 5, 1000)],
    () => [OpCode.delete, pathAndVersion(pick())],
    () => [
      OpCode.setData,
      setDataBody(pick(), randomBelow(random, 4) === 0 ? null : "v", randomBelow(random, 3) - 1),
    ],
    () => [OpCode.createIfNotExists, createBody(pick(), randomBelow(random, 2))],
    () => [OpCode.tryRemove, pathAndVersion(pick(), randomBelow(random, 3) - 1)],
    () => [OpCode.removeRecursive, pathAndVersion(pick(), randomBelow(random, 4))],
    // Only in a multi.
    () => [OpCode.check, pathAndVersion(pick(), randomBelow(random, 3) - 1)],
    () => [OpCode.checkNotExists, pathAndVersion(pick(), randomBelow(random, 3) - 1)],
  ];
  const draw = (kinds: number) => parts[randomBelow(random, kinds)]();
  const kind = randomBelow(random, 12);
  const all = parts.length;
  if (kind === 0) return [OpCode.multi, multiBody(draw(all), draw(all), draw(all))];
  if (kind === 1) return [OpCode.closeSession, emptyBody];
  if (kind === 2) return [OpCode.setACL, setAclBody(pick(), openAcl)];
  return draw(all - 2);
}
