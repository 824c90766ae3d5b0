import { expect, test } from "bun:test";
import { PendingHandshakes } from "../../../../src/io/tls/pending_handshakes.ts";

const from = (address: string) => ({ address, refuse() {} });

test("the address with the most handshakes makes room for others, not for itself", () => {
  const pending = new PendingHandshakes(5, { replacesOldest: false });
  const other = from("10.0.0.9");
  const silent = [1, 2, 3].map(() => from("10.0.0.1"));
  pending.add(other);
  for (const each of silent) pending.add(each);
  expect(pending.checkLimit("10.0.0.2")).toBeNull();
  pending.add(from("10.0.0.3"));
  expect(pending.checkLimit("10.0.0.2")?.replaceable).toBe(silent[0]);
  expect(pending.checkLimit("10.0.0.1")).toEqual({
    reason: "more than 5 handshakes are pending",
    replaceable: undefined,
  });

  expect([pending.delete(silent[0]), pending.delete(silent[0])]).toEqual([true, false]);
  pending.add(from("10.0.0.2"));
  // Two are no more than this address would then have.
  expect(pending.checkLimit("10.0.0.2")?.replaceable).toBeUndefined();
  expect(pending.checkLimit("10.0.0.4")?.replaceable).toBe(silent[1]);
});

test("between servers the oldest makes room, wherever it came from", () => {
  const pending = new PendingHandshakes(2, { replacesOldest: true });
  const oldest = from("10.0.0.1");
  pending.add(oldest);
  pending.add(from("10.0.0.2"));
  expect(pending.checkLimit("10.0.0.1")?.replaceable).toBe(oldest);
});
