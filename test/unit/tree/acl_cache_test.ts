import { expect, test } from "bun:test";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { type Acl, encodeAcl, openAcl, readAcl } from "../../../src/protocol/acl.ts";
import { AclCache, openAclKey } from "../../../src/tree/acl_cache.ts";

const ipAcl = [{ perms: 31, scheme: "ip", id: "127.0.0.1" }];

/** The list as it lies in a txn, with other bytes around it. */
function encoded(list: readonly Acl[] | null): { bytes: Uint8Array; start: number; end: number } {
  const writer = new JuteWriter();
  writer.int(0x01010101);
  writer.vector(list, encodeAcl);
  const end = writer.length;
  writer.int(0x01010101);
  return { bytes: writer.copy(), start: 4, end };
}

test("the open ACL has key -1 and is not stored; others get keys from 1, and equal ones the same", () => {
  const acls = new AclCache();
  expect(acls.intern(openAcl)).toBe(openAclKey);
  expect(acls.size).toBe(0);
  expect(acls.get(-1)).toEqual(openAcl);
  expect(acls.intern(readAcl)).toBe(1);
  expect(acls.intern(ipAcl)).toBe(2);
  expect(acls.intern([...readAcl])).toBe(1);
  expect(acls.intern([])).toBe(3);
  expect(acls.get(2)).toEqual(ipAcl);
  expect(acls.get(3)).toEqual([]);
  expect(acls.size).toBe(3);
});

test("a list's bytes and the list itself lead to one key", () => {
  const acls = new AclCache();
  const key = acls.intern(ipAcl);
  const { bytes, start, end } = encoded(ipAcl);
  expect(acls.internBytes(bytes, start, end)).toBe(key);
  const open = encoded(openAcl);
  expect(acls.internBytes(open.bytes, open.start, open.end)).toBe(openAclKey);
  const none = encoded(null);
  expect(acls.internBytes(none.bytes, none.start, none.end)).toBe(openAclKey);
});

test("an ACL is decoded once, and again after very many others were read", () => {
  const acls = new AclCache();
  const key = acls.intern(ipAcl);
  const first = acls.get(key);
  expect(acls.get(key)).toBe(first);
  for (let index = 0; index < 500; index++) {
    acls.get(acls.intern([{ perms: 1, scheme: "digest", id: `${index}:`.padEnd(10_000, "x") }]));
  }
  expect(acls.get(key)).not.toBe(first);
  expect(acls.get(key)).toEqual(ipAcl);
  const second = acls.get(key);
  // ACLs that no znode has any more take no room.
  for (let index = 0; index < 50; index++) {
    const passing = acls.intern([{ perms: 1, scheme: "sasl", id: "x".repeat(100_000) }]);
    acls.get(passing);
    acls.release(passing);
  }
  expect(acls.get(key)).toBe(second);
});

test("ACLs with the same checksum stay apart, and each lives as long as a znode has it", () => {
  // These two words have the same CRC-32.
  const [one, other] = ["plumless", "buckeroo"].map((id) => [{ perms: 31, scheme: "sasl", id }]);
  const acls = new AclCache();
  const { bytes, start, end } = encoded(one);
  const growth = acls.computeGrowth(bytes, start, end);
  expect([one, other, one].map((acl) => acls.intern(acl))).toEqual([1, 2, 1]);
  expect([acls.bytes, acls.computeGrowth(bytes, start, end)]).toEqual([2 * growth, 0]);
  acls.release(1);
  expect([acls.get(1), acls.get(2)]).toEqual([one, other]);
  acls.release(1);
  expect([acls.size, acls.bytes]).toEqual([1, growth]);
  expect([one, other].map((acl) => acls.intern(acl))).toEqual([3, 2]);
  acls.clear();
  expect(acls.bytes).toBe(0);
  expect(() => acls.get(2)).toThrow("is in the cache");
});
