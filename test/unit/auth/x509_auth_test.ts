import { describe, expect, test } from "bun:test";
import { Access } from "../../../src/auth/access.ts";
import { IpAuth } from "../../../src/auth/ip_auth.ts";
import { X509Auth } from "../../../src/auth/x509_auth.ts";
import { Perms } from "../../../src/protocol/acl.ts";
import { ErrorCode } from "../../../src/protocol/error_code.ts";
import { locateStore, readPeerFrom } from "../../kit/tls/tls_stores.ts";

const certificate = readPeerFrom(locateStore("client.pem"));
const subject = "CN=cli,O=Zoon";
const access = new Access([new IpAuth(), new X509Auth(undefined)], false);
const aclFor = (id: string) => [{ perms: Perms.read, scheme: "x509", id }];

describe("scheme x509", () => {
  test("gives a client the subject of its certificate as an id, beside its address", () => {
    const address = { scheme: "ip", id: "10.0.0.1" };
    expect(access.makeInitialIds("10.0.0.1", certificate)).toEqual([address, {
      scheme: "x509",
      id: subject,
    }]);
    expect(access.makeInitialIds("10.0.0.1", undefined)).toEqual([address]);
  });

  test("gives access to a client that an ACL names, and to no other", () => {
    const ids = access.makeInitialIds("10.0.0.1", certificate);
    expect(access.allows(aclFor(subject), Perms.read, ids)).toBe(true);
    expect(access.allows(aclFor("CN=other,O=Zoon"), Perms.read, ids)).toBe(false);
  });

  test("makes one subject the super user", () => {
    const provider = new X509Auth(subject);
    expect(provider.authenticate(new Uint8Array(), "", certificate)?.[0].scheme).toBe("super");
    expect(provider.authenticate(new Uint8Array(), "", undefined)).toBeNull();
  });

  test("refuses ACLs that could never match: Java writes subjects in one way", () => {
    for (const id of [subject, "CN=a\\, b+UID=u1,C=DE", "1.2.840.113549.1.9.1=#1603616263,C=DE"]) {
      expect(access.resolveAcl(aclFor(id), [])).toEqual(aclFor(id));
    }
    for (const id of ["nonsense", "", "cn=a,o=b", "CN=a, O=b", "CN=a,", ",CN=a", "E=a@b"]) {
      expect(access.resolveAcl(aclFor(id), [])).toBe(ErrorCode.invalidACL);
    }
  });
});
