/** Who waits for whom, by the names that Zoon, Curator, kazoo and go-zookeeper give their znodes. */
import { expect, test } from "bun:test";
import { findBlockersAhead, isFree, parseLine, parseParticipant } from "../../../src/recipes/_line.ts";

const uuid = "47a90b44-dac5-449b-aaef-b162168c91dd";
const nobody = { count: 0, last: null, secondLast: null };
const hex = "64846f3d854b49b98ebe60d67e998108";

test("participants of all libraries stand in one line, by number", () => {
  const names = [
    `${hex}__lock__0000000003`,
    `_c_${uuid}-lock-0000000001`,
    `_c_${hex}-lock-0000000000`,
    `_c_${uuid}-latch-0000000002`,
    "something-else",
    `${hex}-0000000000`,
  ];
  expect(parseLine(names).map(({ number }) => number)).toEqual([0, 1, 2, 3]);
  expect(findBlockersAhead(names, names[0])).toEqual({ count: 3, last: names[3], secondLast: names[1] });
  expect(findBlockersAhead(names, names[2])).toEqual(nobody);
});

test("a participant that is not in the list has no place", () => {
  expect(findBlockersAhead([`_c_${uuid}-lock-0000000001`], `_c_${uuid}-lock-0000000002`)).toBeNull();
  expect(findBlockersAhead([], "")).toBeNull();
});

test("a reader waits for the writers before it, a writer for all before it", () => {
  const names = [
    "a-__READ__0000000000",
    "b__rlock__0000000001",
    "c-__WRIT__0000000002",
    "d-__READ__0000000003",
  ];
  expect(findBlockersAhead(names, names[1])).toEqual(nobody);
  expect(findBlockersAhead(names, names[2])).toEqual({ count: 2, last: names[1], secondLast: names[0] });
  expect(findBlockersAhead(names, names[3])).toEqual({ count: 1, last: names[2], secondLast: null });
  expect(isFree(names.slice(0, 2), "shared")).toBe(true);
  expect(isFree(names.slice(0, 2), "exclusive")).toBe(false);
});

test("a reader that Curator gave its own writer's number comes right after the writer", () => {
  const names = ["r-__READ__0000000002", "w-__WRIT__0000000002", "x-__WRIT__0000000005"];
  expect(findBlockersAhead(names, names[1])).toEqual(nobody);
  expect(findBlockersAhead(names, names[0])).toEqual({ count: 1, last: names[1], secondLast: null });
  expect(findBlockersAhead(names, names[2])).toEqual({ count: 2, last: names[0], secondLast: names[1] });
});

test("after 2147483647 the numbers continue with -2147483648", () => {
  expect(parseParticipant("_c_x-lock--2147483648")?.number).toBe(-2147483648);
  expect(parseParticipant("_c_x-lock--000000001")?.number).toBe(-1);
  const names = ["a-lock--2147483647", "b-lock-2147483647", "c-lock--2147483648", "d-lock-2147483646"];
  expect(parseLine(names).map(({ name }) => name[0]).join("")).toBe("dbca");
});
