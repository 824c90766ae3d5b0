/** How items are split among members. */
import { expect, test } from "bun:test";
import { assignItems } from "../../../src/recipes/_assignment.ts";

const items = Array.from({ length: 40 }, (_, index) => `shard-${index}`);
const members = (count: number) => Array.from({ length: count }, (_, index) => `host-${index}`);

function ownerOf(shares: Map<string, string[]>): Map<string, string> {
  return new Map([...shares].flatMap(([member, share]) => share.map((item) => [item, member] as const)));
}

test("every item has one member, and shares differ by one at most, in whatever order the lists are", () => {
  for (let count = 1; count <= 45; count++) {
    const shares = assignItems(members(count), items);
    const sizes = [...shares.values()].map(({ length }) => length);
    expect(Math.max(...sizes) - Math.min(...sizes)).toBeLessThanOrEqual(1);
    expect(ownerOf(shares).size).toBe(items.length);
    expect(assignItems(members(count).reverse(), items.toReversed())).toEqual(shares);
  }
  expect(assignItems([], items).size).toBe(0);
});

test("most items stay where they are when a member leaves", () => {
  const before = ownerOf(assignItems(members(8), items));
  const after = ownerOf(assignItems(members(7), items));
  const moved = items.filter((item) => before.get(item) !== "host-7" && before.get(item) !== after.get(item));
  // Every k-th item for the k-th member would move 30 of the 35.
  expect(moved.length).toBeLessThan(12);
});
