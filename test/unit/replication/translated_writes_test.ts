import { describe, expect, test } from "bun:test";
import { type Random, randomBelow, seededRandom } from "../../../src/base/random.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { openAcl, Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat, type Stat, statBytes } from "../../../src/protocol/stat.ts";
import type { BenchClient } from "../../kit/serving/hub_bench.ts";
import { multiResults } from "../../kit/serving/multi_results.ts";
import { pathsIn } from "../../kit/serving/pipeline.ts";
import {
  createBody,
  encodeCheckStat,
  multiBody,
  pathAndVersion,
  readBody,
  setDataBody,
} from "../../kit/serving/request_bodies.ts";
import { leaderBench, LearnerBench } from "../../kit/replication/learner_bench.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

type Request = [code: number, write: (body: JuteWriter) => void];

/** A follower with a client. Its leader knows only ZooKeeper's requests, as Apache's do. */
class OldLeaderBench extends LearnerBench {
  readonly client: BenchClient;

  constructor(settings: readonly string[] = []) {
    super(settings);
    this.answersSyncs = true;
    this.client = this.follower.session();
    this.settle();
    this.client.takeFrames();
  }

  /** The codes of the writes that the leader got since this was last asked. */
  takeCodes(): number[] {
    return this.takeSent().filter((one) => one.startsWith("REQUEST")).map((one) => Number(one.split(" ")[1]))
      .filter((code) => code !== OpCode.sync);
  }
}

/**
 * @returns The error of the oldest reply; without one, the path that a create returns, or the results of a
 *   multi.
 */
function outcomeOf(client: BenchClient, code: number): unknown {
  const [{ error, body }] = client.take();
  if (error !== ErrorCode.ok) return error;
  return code === OpCode.multi
    ? multiResults(body)
    : code === OpCode.createIfNotExists
    ? body.string()
    : null;
}

describe("a write of Keeper at a follower of an older leader", () => {
  test("has the same effect as at a leader that supports it, and the leader gets only ZooKeeper requests", () => {
    for (let seed = 1; seed <= countCases(20); seed++) {
      const random = seededRandom(seed);
      const old = new OldLeaderBench();
      const known = leaderBench();
      const client = known.session();
      for (let step = 0; step < 60; step++) {
        const [code, write] = drawRequest(random);
        old.client.request(step, code, write);
        old.settle();
        client.request(step, code, write);
        known.settle();
        const where = `seed ${seed}, step ${step}`;
        expect(outcomeOf(old.client, code), where).toEqual(outcomeOf(client, code));
        expect(pathsIn(old.follower.tree), where).toEqual(pathsIn(known.tree));
        expect(old.takeCodes().filter((one) => one > OpCode.multi), where).toEqual([]);
      }
    }
  });

  test.each(
    [
      ["read", "createIfNotExists", createBody("/a")],
      ["create", "tryRemove", pathAndVersion("/a/none")],
      ["delete", "checkNotExists", pathAndVersion("/a/none")],
    ] as const,
  )("needs no further permission, such as %s for %s", (lacking, op, body) => {
    const old = new OldLeaderBench();
    old.client.request(
      1,
      OpCode.create,
      createBody("/a", 0, [{ ...openAcl[0], perms: Perms.all & ~Perms[lacking] }]),
    );
    old.client.request(2, OpCode.multi, multiBody([OpCode[op], body], [OpCode.create, createBody("/b")]));
    old.settle();
    expect(pathsIn(old.follower.tree)).toEqual(["/a", "/b"]);
  });

  test("ends the connection if a write that waited is too large for the leader, and cannot be answered in its turn", () => {
    const old = new OldLeaderBench(["jute.maxbuffer=4000000"]);
    old.takeCodes();
    old.client.request(1, OpCode.tryRemove, pathAndVersion("/none"));
    old.client.request(2, OpCode.create, createBody("/a"));
    old.client.request(3, OpCode.setData, setDataBody("/a", "x".repeat(3_000_000)));
    old.settle();
    expect([old.takeCodes(), old.client.ended || old.client.destroyed]).toEqual([[OpCode.create], true]);
  });

  test("is translated anew if another client changes its znodes meanwhile", () => {
    const old = new OldLeaderBench();
    const rival = old.leader.session();
    const atLeader = (code: number, write: (body: JuteWriter) => void) => {
      rival.request(1, code, write);
      old.leader.settle();
    };
    for (const path of ["/a", "/a/b"]) atLeader(OpCode.create, createBody(path));
    old.settle();
    old.client.request(1, OpCode.removeRecursive, pathAndVersion("/a"));
    old.client.request(2, OpCode.create, createBody("/a"));
    // The sync is answered, and the deletes leave for the leader.
    old.deliver();
    atLeader(OpCode.create, createBody("/a/c"));
    old.settle();
    expect(old.client.take().map(({ xid, error }) => [xid, error])).toEqual([[1, 0], [2, 0]]);
    expect(old.takeCodes().slice(-3)).toEqual([OpCode.multi, OpCode.multi, OpCode.create]);
    expect(pathsIn(old.follower.tree)).toEqual(["/a"]);
  });

  test("that is a no-op inside a multi notices if its znode changes before the multi reaches the leader", () => {
    const created: Request = [OpCode.create, createBody("/a")];
    const deleted: Request = [OpCode.delete, pathAndVersion("/a")];
    const { nodeExists } = ErrorCode;
    const cases: { part: Request; changes: Request[]; result: string | number | null; paths: string[] }[] = [
      {
        part: [OpCode.createIfNotExists, createBody("/a")],
        changes: [created, deleted],
        result: "/a",
        paths: ["/a", "/b"],
      },
      {
        part: [OpCode.checkNotExists, pathAndVersion("/a")],
        changes: [created],
        result: nodeExists,
        paths: ["/a"],
      },
      {
        part: [OpCode.removeRecursive, pathAndVersion("/a")],
        changes: [created],
        result: null,
        paths: ["/b"],
      },
    ];
    for (const { part, changes, result, paths } of cases) {
      const old = new OldLeaderBench();
      const rival = old.leader.session();
      for (const change of changes.slice(0, -1)) rival.request(1, ...change);
      old.settle();
      old.client.request(1, OpCode.multi, multiBody(part, [OpCode.create, createBody("/b")]));
      // The sync is answered, and the multi leaves for the leader.
      old.deliver();
      rival.request(1, ...changes.at(-1)!);
      old.leader.settle();
      old.settle();
      expect(multiResults(old.client.take()[0].body)[0]).toBe(result);
      expect(pathsIn(old.follower.tree)).toEqual(paths);
    }
  });

  test("fails with the leader's last error if another client changes them each time", () => {
    const old = new OldLeaderBench();
    const rival = old.leader.session();
    rival.request(1, OpCode.create, createBody("/a"));
    old.settle();
    const { role } = old.leader;
    const submit = role.submitForwarded.bind(role);
    let changes = 0;
    role.submitForwarded = (request) => {
      if (request.code === OpCode.multi) rival.request(1, OpCode.create, createBody(`/a/${++changes}`));
      submit(request);
    };
    old.client.request(1, OpCode.removeRecursive, pathAndVersion("/a"));
    old.client.request(2, OpCode.exists, readBody("/a"));
    old.settle();
    const replies = old.client.take().map(({ xid, error }) => [xid, error]);
    expect(replies).toEqual([[1, ErrorCode.notEmpty], [2, ErrorCode.ok]]);
    expect(changes).toBe(5);
  });

  test("ends the connection if ZooKeeper cannot express it", () => {
    const old = new OldLeaderBench();
    const stat: Stat = decodeStat(new JuteReader(new Uint8Array(statBytes).fill(0xff)));
    const check: Request = [OpCode.checkStat, (body) => encodeCheckStat(body, "/", -1, stat)];
    old.client.request(1, ...check);
    old.settle();
    expect(old.client.take()[0].error).toBe(ErrorCode.ok);
    old.client.request(2, OpCode.multi, multiBody(check));
    old.settle();
    expect(old.client.take()[0].error).toBe(ErrorCode.unimplemented);
    expect([old.client.ended, old.takeCodes()]).toEqual([true, [OpCode.createSession]]);
  });
});

function drawRequest(random: Random): Request {
  const path = () =>
    `/${"ab"[randomBelow(random, 2)]}${["", "", "/x", "/y", "/x/z"][randomBelow(random, 5)]}`;
  const version = () => randomBelow(random, 3) - 1;
  const draws: (() => Request)[] = [
    () => [OpCode.createIfNotExists, createBody(path())],
    () => [OpCode.tryRemove, pathAndVersion(path(), version())],
    () => [OpCode.removeRecursive, pathAndVersion(path(), randomBelow(random, 6))],
    // Only in a multi.
    () => [OpCode.checkNotExists, pathAndVersion(path(), version())],
    () => [OpCode.create, createBody(path())],
    () => [OpCode.setData, setDataBody(path(), "x", version())],
  ];
  const draw = (kinds: number) => draws[randomBelow(random, kinds)]();
  if (randomBelow(random, 2) === 0) return draw(3);
  return [
    OpCode.multi,
    multiBody(...Array.from({ length: 1 + randomBelow(random, 3) }, () => draw(draws.length))),
  ];
}
