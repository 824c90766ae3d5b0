import { describe, expect, test } from "bun:test";
import {
  type Answer,
  compareHistories,
  cutHistoryAt,
  findLostTxns,
  lacksDecision,
  withEntries,
} from "../../../src/consensus/history.ts";
import type { DataSummary, HistoryEntry } from "../../../src/protocol/data_summary.ts";
import { dataOf, zxidOf } from "../../kit/replication/histories.ts";

const knows = (committed: string) => ({ committed: zxidOf(committed) });
const damaged = { state: "damaged" } as const;

const questions: [what: string, own: DataSummary, other: DataSummary, answer: Answer][] = [
  ["the same data", dataOf("1a5"), dataOf("1a5"), "contains"],
  ["newer data", dataOf("1a5"), dataOf("1a7 2b1"), "contains"],
  ["any data, for an empty server", dataOf(""), dataOf("1a5"), "contains"],
  ["older data", dataOf("1a5"), dataOf("1a4"), "lacks"],
  ["an empty server", dataOf("1a5"), dataOf(""), "lacks"],
  [
    "a later epoch without a txn that was never committed",
    dataOf("1a5", knows("1.4")),
    dataOf("1a4 2b9"),
    "contains",
  ],
  ["a later epoch without a committed txn", dataOf("1a5"), dataOf("1a4 2b9"), "lacks"],
  ["a later epoch without a whole epoch", dataOf("1a5 2b1"), dataOf("1a5 3c9"), "lacks"],
  ["another ensemble with the same epochs", dataOf("1a5", knows("0")), dataOf("1x9"), "lacks"],
  ["a new ensemble whose first epoch had no txn", dataOf("1a5"), dataOf("2x9"), "lacks"],
  ["the same epoch after other old files", dataOf("1a5 9c1"), dataOf("1x5 9c2"), "contains"],
  ["a server that sends no history", dataOf("1a5"), dataOf("3c1", { history: [] }), "contains"],
  ["a restore that has replaced these txns", dataOf("1a5"), dataOf("1a5 1001r0:restore:1.2"), "replaces"],
  ["a restore of a backup with these txns", dataOf("1a2"), dataOf("1001r0:restore:1.2 1002s5"), "replaces"],
  ["a restore that has not seen a txn", dataOf("1a6"), dataOf("1a5 1001r0:restore:1.2"), "lacks"],
  [
    "a restore that has not seen a txn of unknown fate",
    dataOf("1a6", knows("1.5")),
    dataOf("1a5 1001r0:restore:1.2"),
    "lacks",
  ],
  ["the data that a restore here has replaced", dataOf("1a5 1001r0:restore:1.2"), dataOf("1a9"), "lacks"],
  ["the same restore", dataOf("1001r0:restore:1.2"), dataOf("1001r0:restore:1.2 1002s1"), "contains"],
  [
    "the same backup in another epoch",
    dataOf("1a5 3c1 1003r0:restore:1.2"),
    dataOf("1001r0:restore:1.2 1002s1"),
    "replaces",
  ],
  [
    "the same backup, after writes here",
    dataOf("1001r0:restore:1.2 1002s1"),
    dataOf("1a5 3c1 1003r0:restore:1.2"),
    "lacks",
  ],
  [
    "an earlier restore of the same backup",
    dataOf("1001r0:restore:1.2 1002s1 2002r0:restore:1.2"),
    dataOf("1001r0:restore:1.2 1002s1"),
    "lacks",
  ],
  ["another backup", dataOf("1001r0:restore:1.2"), dataOf("1001q0:restore:1.3"), "lacks"],
  ["all that was damaged before a repair here", dataOf("1a5 1001r0:repair:1.5"), dataOf("1a5"), "replaces"],
  ["less than a repair here has", dataOf("1a5 1001r0:repair:1.5"), dataOf("1a4"), "lacks"],
  ["a repair of what is whole here", dataOf("1a5"), dataOf("1a5 1001r0:repair:1.5"), "lacks"],
  ["a repair of what is damaged here", dataOf("1a5", damaged), dataOf("1a5 1001r0:repair:1.5"), "replaces"],
  ["a repair of more than is here", dataOf("1a4"), dataOf("1a5 1001r0:repair:1.5"), "replaces"],
  ["a repair with writes after it", dataOf("1a5"), dataOf("1a5 1001r0:repair:1.5 1002s1"), "replaces"],
];

test.each(questions)("the answer for %s", (_what, own, other, answer) => {
  expect(compareHistories(own, other)).toBe(answer);
});

test("the lost txns range from the end of the data that a decision kept to this server's newest txn", () => {
  const range = (after: string, upTo: string) => ({ after: zxidOf(after), upTo: zxidOf(upTo) });
  expect(findLostTxns(dataOf("1a5"), dataOf("1a5 1001r0:restore:1.2"))).toEqual(range("1.2", "1.5"));
  expect(findLostTxns(dataOf("1a5"), dataOf("1a3 2b1"))).toEqual(range("1.3", "1.5"));
  expect(findLostTxns(dataOf("1a5"), dataOf("1a5 2b1"))).toBeNull();
  expect(findLostTxns(dataOf("1a5 1001r0:repair:1.5"), dataOf("1a9"))).toBeNull();
});

test("a history lacks a decision only if the other history contains that decision", () => {
  const [old, decided] = [dataOf("1a5 2b1").history, dataOf("1a5 1001r0:restore:1.5").history];
  expect([lacksDecision(old, decided), lacksDecision(decided, decided), lacksDecision(decided, old)]).toEqual(
    [true, false, false],
  );
});

describe("a history", () => {
  const begun: HistoryEntry = { epoch: 2, fingerprint: null, follows: zxidOf("1.5") };
  const history = [...dataOf("1a5").history, begun];

  test("that is cut at the start of an epoch ends with the last txn before that epoch", () => {
    expect(cutHistoryAt(history, zxidOf("2.0"))).toEqual({ history, zxid: zxidOf("1.5") });
    expect(cutHistoryAt(dataOf("1001r0:restore:1.5").history, zxidOf("1001.0")).zxid).toBe(zxidOf("1001.0"));
  });

  test("that is cut at a zxid drops later epochs, and earlier epochs without a txn", () => {
    for (const zxid of ["1.7", "3.1"]) {
      expect(cutHistoryAt(history, zxidOf(zxid)).history).toEqual([history[0]]);
    }
    expect(cutHistoryAt(dataOf("1a5 2b1").history, zxidOf("1.5")).history).toEqual([history[0]]);
  });

  test("keeps a fingerprint that a leader did not know yet", () => {
    const known = dataOf("1a5 2b1").history;
    expect([withEntries(known, history), withEntries(history, known)]).toEqual([known, known]);
  });

  test("keeps its oldest and newest epochs, and the decisions between them", () => {
    const words = Array.from({ length: 60 }, (_, at) => at === 19 ? "20r0:restore:1.1" : `${at + 1}a1`);
    const epochs = withEntries([], dataOf(words.join(" ")).history).map(({ epoch }) => epoch);
    expect([epochs.length, epochs.slice(7, 10), epochs.at(-1)]).toEqual([33, [8, 20, 37], 60]);
  });
});
