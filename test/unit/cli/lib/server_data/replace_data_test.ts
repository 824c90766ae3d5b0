import { expect, test } from "bun:test";
import { findDiscardedTxns } from "../../../../../cli/lib/server_data/replace_data.ts";
import { makeZxid } from "../../../../../src/protocol/zxid.ts";

test("the jump of a repair is not among the txns that a restore gives up", () => {
  const [from, begins] = [makeZxid(1, 6), makeZxid(1002, 0)];
  const decision = { kind: "repair", from, begins } as const;
  const history = [{ epoch: 1002, fingerprint: 1, follows: from, decision }];
  const givenUp = (kept: number, zxid: number) =>
    findDiscardedTxns(kept, [{ files: [], epoch: 1002, zxid, history }]);
  expect(givenUp(makeZxid(1, 4), begins)).toEqual({ after: "0x100000004", upTo: "0x100000006" });
  expect(givenUp(from, begins)).toBeUndefined();
  expect(givenUp(from, begins + 2)).toEqual({ after: "0x100000006", upTo: "0x3ea00000002" });
});
