import { expect, test } from "bun:test";
import { computeNextXid } from "../../../src/client/request_pipe.ts";

test("after the last xid comes 1", () => {
  expect([0, 0x7ffffffe, 0x7fffffff].map(computeNextXid)).toEqual([1, 0x7fffffff, 1]);
});
