import { expect, test } from "bun:test";
import { CommittedLog, type LoggedEntry } from "../../../src/consensus/committed_log.ts";
import { TxnCopies } from "../../../src/pipeline/txn_copies.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

/** Copies 3,000 txns, and checks each one as long as it is needed. @returns The number of buffers. */
function copyAll(sizes: readonly number[], unappliedMax: number, keptMax: number): number {
  const [copies, kept] = [new TxnCopies(), new CommittedLog(keptMax, Infinity)];
  const unapplied: LoggedEntry[] = [];
  const buffers = new Set<Uint8Array>();
  const isIntact = ({ zxid, bytes, start, end }: LoggedEntry) =>
    bytes[start] === zxid % 251 && bytes[end - 1] === zxid % 251;
  for (let zxid = 1; zxid <= 3000; zxid++) {
    const txn = new Uint8Array(sizes[zxid % sizes.length]).fill(zxid % 251);
    copies.copy(zxid, txn, new DataView(txn.buffer), 0, txn.length);
    unapplied.push({ zxid, bytes: copies.bytes, start: copies.start, end: copies.end });
    buffers.add(copies.bytes);
    const needed = [...unapplied, ...Array.from({ length: kept.length }, (_, at) => kept.at(at))];
    expect(needed.every(isIntact), `after txn ${zxid}`).toBe(true);
    if (unapplied.length <= unappliedMax) continue;
    const applied = unapplied.shift()!;
    kept.appendWithoutCopy(applied);
    copies.onApplied(applied.zxid, kept);
  }
  return buffers.size;
}

slowTest.each([[0, 0], [40, 0], [0, 40], [7, 9], [200, 200]])(
  "with %d txns that are not applied and %d that are kept, none of them changes",
  (unappliedMax, keptMax) => {
    expect(copyAll([9000, 100, 60_000, 131_072, 1, 200_000, 7000], unappliedMax, keptMax)).toBeGreaterThan(1);
  },
);

test("a steady stream of txns needs few buffers", () => {
  expect(copyAll([1000], 100, 100)).toBe(3);
});
