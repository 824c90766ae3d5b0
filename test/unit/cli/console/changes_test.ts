/** How changes are written down before they are sent. */
import { expect, test } from "bun:test";
import { groupBySubtree } from "../../../../cli/console/znode_history.ts";
import { writeRequest } from "../../../../cli/console/write_requests.ts";
import {
  formatAclEntry,
  formatPermissions,
  mergeAcl,
  readAclText,
} from "../../../../cli/console/web/changes/acl_entries.ts";
import {
  formatCounter,
  formatHex,
  parseCounter,
  parseHex,
} from "../../../../cli/console/web/changes/hex_text.ts";
import { pack, unpack } from "../../../../cli/console/web/gzip.ts";
import { dropNestedPaths } from "../../../../cli/lib/subtrees/nested_paths.ts";

test("bytes can be edited as hex, with or without blanks", () => {
  const bytes = Uint8Array.from({ length: 20 }, (_, i) => i * 13 % 256);
  expect(formatHex(bytes).split("\n")).toHaveLength(2);
  expect(parseHex(formatHex(bytes))).toEqual(bytes);
  expect(parseHex("00FF 1\n2")).toEqual(Uint8Array.of(0, 255, 0x12));
  expect(() => parseHex("0g")).toThrow("“g” is not a hexadecimal digit");
  expect(() => parseHex("012")).toThrow("one digit is missing");
});

test("counters keep their length", () => {
  for (const [text, length] of [["42", 4], ["-1", 8]] as const) {
    expect(formatCounter(parseCounter(text, length))).toBe(text);
    expect(parseCounter(text, length)).toHaveLength(length);
  }
  expect(formatCounter(Uint8Array.of(1, 2, 3))).toBe(null);
  expect(() => parseCounter("2147483648", 4)).toThrow("does not fit into 4 bytes");
  expect(() => parseCounter("1.5", 4)).toThrow("not a whole number");
});

test("data that was unpacked for editing is packed again", async () => {
  const data = new TextEncoder().encode("hello");
  expect(await unpack(await pack(data))).toEqual({ bytes: data, packing: "gzip", isCut: false });
});

test("an entry of an ACL may have colons in its id", () => {
  const entry = { scheme: "digest", id: "super:hash=", perms: "rw" };
  expect(readAclText("digest:super:hash=:rw")).toEqual(entry);
  expect(formatAclEntry(entry)).toBe("digest:super:hash=:rw");
  expect(["cdrwa", "r", "", "rw"].map(formatPermissions)).toEqual([
    "everything",
    "read",
    "nothing",
    "read, write",
  ]);
});

test.each([
  ["all:r old:r", "all:r bob:r", "all:r old:r ann:r", "all:r ann:r bob:r"],
  ["all:r", "all:r bob:r", "bob:r", "bob:r"],
  ["bob:drw", "bob:rw", "bob:dr", "bob:r"],
  ["bob:r", "bob:rw", "bob:cr", "bob:crw"],
  ["all:r bob:drw", "all:r bob:rw", "all:r", "all:r"],
  ["all:r bob:drw", "all:r", "all:r bob:r", "all:r"],
  ["all:r bob:r", "all:r", "all:r bob:rw", "all:r"],
  ["all:r bob:r", "all:r bob:rw", "all:r", "all:r"],
])("the ACL %s, changed to %s and to %s, is merged to %s", (old, own, other, both) => {
  const [before, mine, theirs, merged] = [old, own, other, both].map((text) =>
    text.split(" ").map((entry) => readAclText(`sasl:${entry}`))
  );
  expect(mergeAcl(before, mine, theirs)).toEqual(merged);
});

test("a znode below another one is deleted with it, not twice", () => {
  expect(dropNestedPaths(["/a/b", "/a", "/ab", "/a/c/d", "/a"])).toEqual(["/a", "/ab"]);
  expect(dropNestedPaths(["/a", "/"])).toEqual(["/"]);
});

test("changes that make no sense are refused", () => {
  expect(() => writeRequest.parse({ op: "create", path: "/a//b", data: "" })).toThrow("two slashes in a row");
  expect(writeRequest.safeParse({ op: "set", path: "/a", data: "%", czxid: "0x1", version: 0 }).success).toBe(
    false,
  );
  expect(writeRequest.safeParse({ op: "deleteAll", paths: [] }).success).toBe(false);
  expect(() => writeRequest.parse({ op: "move", path: "/a", to: "b" })).toThrow("did you mean /b?");
});

test("a deleted subtree is listed once", () => {
  const gone = new Map(
    ["/a/b/c", "/a/b", "/x", "/a/b/d"].map((path, atMs) => [path, { path, atMs, below: 0 }]),
  );
  expect(groupBySubtree(gone)).toEqual([
    { path: "/a/b", atMs: 1, below: 2 },
    { path: "/x", atMs: 2, below: 0 },
  ]);
});
