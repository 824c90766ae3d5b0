import { describe, expect, spyOn, test } from "bun:test";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import { Access } from "../../../src/auth/access.ts";
import { DigestAuth } from "../../../src/auth/digest_auth.ts";
import { IpAuth } from "../../../src/auth/ip_auth.ts";
import { type Acl, type AuthId, findIdProblem, openAcl, Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";

const digest = new DigestAuth(systemHasher, {
  algorithm: "SHA1",
  superDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=",
});
const access = new Access([digest, new IpAuth()], false);
const bytes = (text: string) => new TextEncoder().encode(text);
const bob: AuthId = { scheme: "digest", id: "bob:hash" };
const local: AuthId = { scheme: "ip", id: "127.0.0.1" };
const acl = (scheme: string | null, id: string | null, perms: number = Perms.all): Acl => ({
  perms,
  scheme,
  id,
});

describe("digest", () => {
  test("gives the id super for the super user's password", () => {
    expect(digest.authenticate(bytes("super:test"))).toEqual([
      { scheme: "super", id: "" },
      { scheme: "digest", id: "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" },
    ]);
  });

  test.each([["a:b", true], ["a:b:", true], ["a", false], ["a:b:c", false], [":", false], ["", false]])(
    "an ACL id %p is valid: %p",
    (id, valid) => expect(digest.isValidAclId(id)).toBe(valid),
  );
});

test("an id counts only in its own scheme", () => {
  expect(access.allows([acl("ip", "127.0.0.1")], Perms.read, [local])).toBe(true);
  expect(access.allows([acl("digest", "127.0.0.1")], Perms.read, [local])).toBe(false);
  expect(access.allows([acl("ip", "127.0.0.1")], Perms.read, [{ ...local, scheme: "digest" }])).toBe(false);
});

test.each(["sasl", "digest", "ip", "x509", "auth", null])(
  "the id anyone lets nobody in by scheme %p",
  (scheme) => {
    expect(access.allows([acl(scheme, "anyone")], Perms.read, [bob, local])).toBe(false);
    expect(access.resolveAcl([acl(scheme, "anyone")], [local])).toBe(ErrorCode.invalidACL);
  },
);

describe("ip", () => {
  const ip = new IpAuth();
  test.each([
    ["127.0.0.1", "127.0.0.1", true],
    ["127.0.0.1", "127.0.0.2", false],
    ["10.1.2.3", "10.1.0.0/16", true],
    ["10.2.2.3", "10.1.0.0/16", false],
    ["10.1.2.3", "10.1.2.0/23", true],
    ["10.1.3.3", "10.1.2.0/23", true],
    ["10.1.0.3", "10.1.2.0/23", false],
    ["10.1.4.3", "10.1.2.0/23", false],
    ["10.1.2.3", "0.0.0.0/0", true],
    ["0:0:0:0:0:0:0:1", "::1", true],
    ["2001:db8:0:0:0:0:0:5", "2001:db8::/32", true],
    ["127.0.0.1", "::/0", false],
  ])(
    "client %p matches the ACL id %p: %p",
    (client, entry, meant) => expect(ip.matches(client, entry)).toBe(meant),
  );

  test.each([
    ["1.2.3.4", true],
    ["1.2.3.4/32", true],
    ["1.2.3.4/33", false],
    ["1.2.3", false],
    ["1.2.3.255", true],
    ["1.2.3.256", false],
    ["::1/128", true],
    ["::1/129", false],
    ["1::2::3", false],
    ["1:2:3:4:5:6:7", false],
    ["1:2:3::5:6:7:8", true],
    ["1:2:3:4::5:6:7:8", false],
    ["1.2.3.4/x", false],
    ["host", false],
  ])("an ACL id %p is valid: %p", (id, valid) => expect(ip.isValidAclId(id)).toBe(valid));
});

describe("checking", () => {
  test("access needs one entry that matches the client and has one of the permissions", () => {
    const list = [acl("digest", "bob:hash", Perms.read), acl("ip", "127.0.0.1", Perms.write)];
    expect(access.allows(list, Perms.read | Perms.admin, [bob])).toBe(true);
    expect(access.allows(list, Perms.write, [bob])).toBe(false);
    expect(access.allows(list, Perms.write, [local])).toBe(true);
    expect(access.allows(list, Perms.delete, [bob, local])).toBe(false);
  });

  test("a long list is searched once for each client and permission", () => {
    let compared = 0;
    class CountingIpAuth extends IpAuth {
      override matches(id: string, aclId: string): boolean {
        compared++;
        return super.matches(id, aclId);
      }
    }
    const counted = new Access([new CountingIpAuth()], false);
    const entries = 1000;
    const list: Acl[] = Array.from(
      { length: entries },
      (_, at) => ({ perms: Perms.read, scheme: "ip", id: `10.0.${at >> 8}.${at & 255}` }),
    );
    const client = (id: string): AuthId[] => [{ scheme: "ip", id }];
    for (let time = 0; time < 100; time++) {
      expect(counted.allows(list, Perms.read, client("10.0.3.231"))).toBe(true);
      expect(counted.allows(list, Perms.write, client("10.0.3.231"))).toBe(false);
      expect(counted.allows(list, Perms.read, client("10.0.3.232"))).toBe(false);
    }
    expect(compared).toBe(2 * entries);
  });

  test.each([[999, 0], [1000, 1]])(
    "after %d other clients a long list is searched %d more times",
    (others, searches) => {
      const ip = new IpAuth();
      const cached = new Access([ip], false);
      const list = Array.from({ length: 65 }, () => acl("ip", "::/0"));
      const ask = (client: number) => cached.allows(list, Perms.read, [{ scheme: "ip", id: `::${client}` }]);
      for (let client = 0; client <= others; client++) ask(client);
      const matches = spyOn(ip, "matches");
      expect(ask(0)).toBe(true);
      expect(matches).toHaveBeenCalledTimes(searches);
    },
  );

  test("an empty list and the super user are never refused", () => {
    expect(access.allows([], Perms.admin, [])).toBe(true);
    expect(access.allows([acl("digest", "x:y", 0)], Perms.admin, [{ scheme: "super", id: "" }])).toBe(true);
  });

  test("skipACL gives everybody all permissions", () => {
    expect(new Access([digest], true).allows([acl("digest", "x:y", 0)], Perms.admin, [])).toBe(true);
  });
});

describe("storing", () => {
  test("entries that differ in anything are no duplicates", () => {
    const list = [
      acl("ip", "1.1.1.1"),
      acl("ip", "1.1.1.1", Perms.read),
      acl("ip", "1.1.1.2"),
      acl("digest", "ip:1.1.1.1"),
      acl("digest", "null:x"),
    ];
    expect(access.resolveAcl([...list, ...list], [])).toEqual(list);
    expect(access.resolveAcl([...openAcl, acl("world", null)], [])).toBe(ErrorCode.marshallingError);
  });

  test("a list that fits in no txn is refused before it uses memory", () => {
    const ids = Array.from({ length: 4096 }, (_, index) => ({ scheme: "digest", id: `user${index}:hash` }));
    const list = Array.from({ length: 100_000 }, (_, index) => acl("auth", "", index));
    expect(access.resolveAcl(list, ids)).toBe(ErrorCode.marshallingError);
    expect(access.resolveAcl(list.slice(0, 50), ids.slice(0, 4000))).toHaveLength(200_000);
  });

  test("an entry of scheme auth becomes the client's own ids, but not its address", () => {
    const carol = { scheme: "digest", id: "carol:hash" };
    expect(access.resolveAcl([acl("auth", "ignored", Perms.read)], [local, bob, carol])).toEqual([
      acl("digest", "bob:hash", Perms.read),
      acl("digest", "carol:hash", Perms.read),
    ]);
    expect(access.resolveAcl([acl("auth", null)], [local])).toBe(ErrorCode.invalidACL);
  });

  test.each([
    [null, ErrorCode.invalidACL],
    [[], ErrorCode.invalidACL],
    [[acl(null, "x")], ErrorCode.invalidACL],
    [[acl("world", "somebody")], ErrorCode.invalidACL],
    [[acl("world", null)], ErrorCode.marshallingError],
    [[acl("super", "x")], ErrorCode.invalidACL],
    [[acl("digest", null)], ErrorCode.invalidACL],
    [[acl("digest", "nocolon")], ErrorCode.invalidACL],
    [[acl("ip", "nowhere")], ErrorCode.invalidACL],
  ])("%j is answered %p", (list, error) => expect(access.resolveAcl(list, [bob])).toBe(error));
});

test.each([
  ["digest", "super:D/InIHSb7yEEbrWz8b9l71RjZJU=", true],
  ["digest", "super:test", false],
  ["x509", "CN=bob", true],
  ["x509", "bob", false],
  ["sasl", "bob", true],
])("a client can have the id %s:%s: %p", (scheme, id, isPossible) => {
  expect(findIdProblem({ scheme, id }) === undefined).toBe(isPossible);
});
