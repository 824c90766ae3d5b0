/** How an edit is joined with what somebody else wrote meanwhile. */
import { expect, test } from "bun:test";
import { mergeLines } from "../../../../cli/console/web/changes/merge_lines.ts";

const merged = (before: string, mine: string, theirs: string) => {
  const { lines, clashes } = mergeLines([...before], [...mine], [...theirs])!;
  return `${lines.join("")} ${clashes}`;
};

test("changes in different lines both stay, in neighbouring lines too", () => {
  expect(merged("abcd", "aBcd", "abCd")).toBe("aBCd 0");
  expect(merged("abcd", "abc", "xabcd")).toBe("xabc 0");
  expect(merged("abcd", "abcd!", "bcd")).toBe("bcd! 0");
  expect(merged("", "a", "")).toBe("a 0");
});

test("the same change by both is made once", () => {
  expect(merged("abc", "aXc", "aXc")).toBe("aXc 0");
  expect(merged("abc", "abc1", "abc1")).toBe("abc1 0");
});

test("where both changed a line in different ways, one's own stays and is counted", () => {
  expect(merged("abcd", "aXcd", "aYcD")).toBe("aXcD 1");
  expect(merged("ab", "ab1", "ab2")).toBe("ab1 1");
  expect(merged("abcde", "ae", "abCde")).toBe("ae 1");
  expect(merged("abcde", "aBCde", "abXYe")).toBe("aBCde 1");
});

test("a line that is added or removed next to the other's change is a clash, as in git", () => {
  expect(merged("abc", "abc1", "abC")).toBe("abc1 1");
  expect(merged("abcd", "acd", "abCd")).toBe("acd 1");
});

test("a text of more than 10,000 lines is not merged", () => {
  expect(mergeLines(["a"], ["b"], Array(10_001).fill("c"))).toBeNull();
});
