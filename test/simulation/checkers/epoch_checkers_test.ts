import { describe, expect, test } from "bun:test";
import { Written, z } from "./_written.ts";
import { EpochAckedOnce } from "./epoch_acked_once.ts";
import { EpochHasHistory } from "./epoch_has_history.ts";
import { EpochHasQuorum } from "./epoch_has_quorum.ts";
import { LeaderHasNewestData } from "./leader_has_newest_data.ts";
import { OnlyDamageIsDistrusted } from "./only_damage_is_distrusted.ts";

const twoOfThree = { isQuorum: (servers: ReadonlySet<number>) => servers.size >= 2 };

describe("EpochHasHistory", () => {
  /** Server 1 has one txn and begins epoch 2; server 2 follows it. */
  const judged = () =>
    new Written().judge((_history, fail) => new EpochHasHistory(fail)).log(1, z(1, 1)).durable(1, z(1, 1))
      .trace(1, { kind: "state", state: "LEADING" }).trace(1, { kind: "currentEpoch", epoch: 2 })
      .trace(2, { kind: "state", state: "FOLLOWING" });

  test("finds a follower that makes an epoch current before its history is fsynced", () => {
    const written = judged().log(2, z(1, 1)).trace(2, { kind: "currentEpoch", epoch: 2 });
    expect(written.failures).toEqual([
      "server 2 is in epoch 2, which began with 0x100000001, and has only 0x0 on its disk",
    ]);
  });

  test("accepts one that fsynced it before", () => {
    const written = judged().log(2, z(1, 1)).durable(2, z(1, 1)).trace(2, { kind: "currentEpoch", epoch: 2 });
    expect(written.failures).toEqual([]);
  });

  test("knows that a leader's snapshot replaces the txns of the log", () => {
    const written = judged().log(3, z(1, 2)).durable(3, z(1, 2))
      .trace(3, { kind: "load", zxid: z(1, 1), from: "leader", digest: 0n }).durable(3, z(1, 1))
      .trace(3, { kind: "state", state: "LEADING" }).trace(3, { kind: "currentEpoch", epoch: 3 })
      .log(2, z(1, 1)).durable(2, z(1, 1)).trace(2, { kind: "currentEpoch", epoch: 3 });
    expect(written.failures).toEqual([]);
  });
});

describe("EpochAckedOnce", () => {
  const judged = () =>
    new Written().judge((_history, fail) => new EpochAckedOnce(fail))
      .trace(2, { kind: "state", state: "FOLLOWING" }).trace(2, { kind: "acceptedEpoch", epoch: 3 })
      .trace(2, { kind: "ackEpoch", peer: 1, zxid: 0, epoch: 2 });

  test("finds a second ack that counts", () => {
    expect(judged().trace(2, { kind: "ackEpoch", peer: 1, zxid: 0, epoch: 2 }).failures)
      .toEqual(["server 2 acks epoch 3 a second time, and the ack counts"]);
  });

  test("accepts a second ack only if the disk was emptied, whatever epoch the server reports", () => {
    const ackAgain = (written: Written) =>
      written.trace(2, { kind: "acceptedEpoch", epoch: 0 }).trace(2, { kind: "acceptedEpoch", epoch: 3 })
        .trace(2, { kind: "ackEpoch", peer: 1, zxid: 0, epoch: 0 }).failures;
    expect(ackAgain(judged())).toHaveLength(1);
    expect(ackAgain(judged().empty(2))).toEqual([]);
  });

  test("accepts a second ack that does not count, and one of the next epoch", () => {
    const written = judged().trace(2, { kind: "ackEpoch", peer: 1, zxid: 0, epoch: -1 });
    written.trace(2, { kind: "acceptedEpoch", epoch: 4 }).trace(2, {
      kind: "ackEpoch",
      peer: 1,
      zxid: 0,
      epoch: 2,
    });
    expect(written.failures).toEqual([]);
  });
});

describe("EpochHasQuorum", () => {
  /** Server 1 is elected with a txn of epoch 1, and servers 2 and 3 connect. */
  const judged = (accepted: number) =>
    new Written().judge((_history, fail) => new EpochHasQuorum(twoOfThree, fail))
      .trace(1, { kind: "currentEpoch", epoch: 1 }).load(1, z(1, 1)).trace(1, {
        kind: "state",
        state: "LEADING",
      })
      .trace(1, { kind: "learnerInfo", peer: 2, link: 1, epoch: accepted })
      .trace(1, { kind: "acceptedEpoch", epoch: 2 })
      .trace(1, { kind: "send", peer: 2, packet: "LEADERINFO", zxid: z(2, 0) });

  test("finds an epoch that is no later than those of the followers", () => {
    expect(judged(2).failures).toEqual(["server 1 chooses epoch 2, and only [] had accepted no later one"]);
    expect(judged(1).failures).toEqual([]);
  });

  test("asks for less during a change of the membership, until the leader has put it in force", () => {
    const voters = { ...twoOfThree, sufficeDuringChange: (_: unknown, version: number) => version < 7 };
    const beginAlone = (version: number) =>
      new Written().judge((_history, fail) => new EpochHasQuorum(voters, fail))
        .trace(1, { kind: "config", version, text: "" }).lead(1, 2).failures;
    expect(beginAlone(6)).toEqual([]);
    expect(beginAlone(7)).toEqual(["server 1 begins epoch 2, acked only by []"]);
  });

  test("finds an epoch that begins before a quorum has acked it", () => {
    const acked = (epoch: number) =>
      judged(1).trace(1, { kind: "ackEpoch", peer: 2, zxid: z(1, 1), epoch }).trace(1, {
        kind: "currentEpoch",
        epoch: 2,
      });
    expect(acked(-1).failures).toEqual(["server 1 begins epoch 2, acked only by []"]);
    expect(acked(1).failures).toEqual([]);
  });
});

describe("LeaderHasNewestData", () => {
  /** Server 1 is elected with a txn of epoch 1, and server 2 acks its epoch. */
  const judged = (zxid: number, epoch: number) =>
    new Written().judge((_history, fail) => new LeaderHasNewestData(fail))
      .trace(1, { kind: "currentEpoch", epoch: 1 }).load(1, z(1, 1))
      .trace(1, { kind: "state", state: "LEADING" }).trace(1, { kind: "ackEpoch", peer: 2, zxid, epoch });

  test("finds a leader that begins its epoch beside a learner with newer data", () => {
    const begun = (zxid: number, epoch: number) =>
      judged(zxid, epoch).trace(1, { kind: "currentEpoch", epoch: 3 }).failures;
    expect(begun(z(1, 2), 1)).toEqual([
      "server 1 begins epoch 3 with 0x100000001, and server 2 acked it with 0x100000002 of epoch 1",
    ]);
    expect(begun(z(1, 1), 2)).toHaveLength(1);
    expect(begun(z(1, 1), 1)).toEqual([]);
    expect(begun(z(2, 0), 1)).toEqual([]);
  });

  test("judges at the first synchronization, so an ack during a snapshot comes too late", () => {
    const sendSnapshot = (written: Written) =>
      written.trace(1, { kind: "acceptedEpoch", epoch: 3 })
        .trace(1, { kind: "sync", how: "SNAP", zxid: z(1, 1), peer: 2 });
    expect(sendSnapshot(judged(z(1, 2), 1)).failures).toHaveLength(1);
    const late = sendSnapshot(judged(z(1, 1), 1)).trace(1, {
      kind: "ackEpoch",
      peer: 3,
      zxid: z(1, 2),
      epoch: 1,
    });
    expect(late.trace(1, { kind: "currentEpoch", epoch: 3 }).failures).toEqual([]);
  });

  test("counts txns that the leader has applied without logging them", () => {
    const applied = judged(z(1, 1), 1)
      .propose(2, z(1, 2)).apply(1, z(1, 2))
      .trace(1, { kind: "ackEpoch", peer: 3, zxid: z(1, 2), epoch: 1 });
    expect(applied.trace(1, { kind: "currentEpoch", epoch: 3 }).failures).toEqual([]);
  });

  test("accepts a leader that has disconnected such a learner", () => {
    const left = judged(z(1, 2), 1).trace(1, { kind: "learnerLeft", peer: 2, link: 1 });
    expect(left.trace(1, { kind: "currentEpoch", epoch: 3 }).failures).toEqual([]);
  });
});

describe("OnlyDamageIsDistrusted", () => {
  const failures = (prepare: (checker: OnlyDamageIsDistrusted) => void) => {
    const found: string[] = [];
    const disks = { mayBeDamaged: () => false };
    const checker = new OnlyDamageIsDistrusted(disks, (message) => found.push(message));
    prepare(checker);
    checker.onTrace(1, { kind: "load", zxid: -1, from: "disk", digest: 0n });
    return found;
  };

  test("finds a server that does not trust what it has written itself", () => {
    expect(failures(() => {})).toEqual(["server 1 does not trust its data, and its disk is whole"]);
  });

  test("accepts it after damage", () => {
    expect(failures((checker) => checker.onDamaged(1))).toEqual([]);
  });
});

test("EpochHasHistory lets a later leader cut off what an epoch began with, unless that epoch was established", () => {
  const failuresIf = (isEstablished: boolean) => {
    const failures: string[] = [];
    const checker = new EpochHasHistory((message) => failures.push(message));
    for (const [server, zxid, epoch] of [[1, 5, 2], [2, 4, 3]]) {
      checker.onTrace(server, { kind: "durable", zxid });
      checker.onTrace(server, { kind: "state", state: "LEADING" });
      checker.onTrace(server, { kind: "currentEpoch", epoch });
      if (isEstablished) checker.onTrace(server, { kind: "established", epoch });
    }
    checker.onEnded(1, "power cut");
    checker.onTrace(1, { kind: "durable", zxid: 4 });
    checker.onTrace(1, { kind: "currentEpoch", epoch: 2 });
    return failures;
  };
  expect([failuresIf(false).length, failuresIf(true).length]).toEqual([0, 1]);
});
