import { expect, test } from "bun:test";
import { moveMarkCxid } from "../../../src/protocol/session_move.ts";
import { RequestNumbers } from "../../../src/replication/request_numbers.ts";

test("request numbers differ between processes, and never equal a client's xid", () => {
  const makers = [[1, 0], [2, 0], [255, 0], [1, 1], [1, 63], [2, 63]].map(([server, process]) =>
    new RequestNumbers(server, process, 1_700_000_000_000)
  );
  const given = makers.flatMap((numbers) => Array.from({ length: 1000 }, () => numbers.next()));
  expect(new Set(given).size).toBe(given.length);
  for (const number of given) expect(number).toBeLessThan(-8);
});

test("the counter wraps around within a process's own range", () => {
  const numbers = new RequestNumbers(1, 5, 0);
  const given = new Set(Array.from({ length: 2 ** 17 }, () => numbers.next()));
  expect(given.size).toBe(2 ** 17 - 1);
  expect(given.has(numbers.next())).toBe(true);
  expect(given.has(new RequestNumbers(1, 6, 0).next())).toBe(false);
});

test("no request number equals the cxid of a move mark", () => {
  const numbers = new RequestNumbers(255, 63, 0);
  expect(Array.from({ length: 2 ** 17 }, () => numbers.next())).not.toContain(moveMarkCxid);
});
