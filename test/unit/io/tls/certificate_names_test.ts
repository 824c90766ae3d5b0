import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import { Authority } from "../../../../cli/lib/certificates/authority.ts";
import {
  allowsKeyUsage,
  formatIssuer,
  formatNames,
  formatSubject,
  hasNameResolvingTo,
  listDnsNames,
  matchesHost,
  Usage,
} from "../../../../src/io/tls/certificate_names.ts";
import {
  alternativeNames,
  buildCertificate,
  dnsName,
  ipAddress,
  sequence,
  uri,
} from "../../../kit/tls/raw_certificate.ts";

const until = new Date(Date.now() + 86_400_000);
const { authority } = await Authority.make("CA", until);
const issue = async (hosts: readonly string[] | undefined) =>
  new X509Certificate((await authority.issue({ name: "common.test", hosts }, until)).certificate);

test.each([
  [undefined, "common.test", true],
  [["zk1.test"], "common.test", false],
  [["zk1.test"], "", false],
  [["*.zk.test"], "one.zk.test", true],
  [["o*.zk.test"], "one.zk.test", false],
])("a certificate with the alternative names %j is for the host %p: %p", async (hosts, host, isMatch) => {
  expect(matchesHost(await issue(hosts), host)).toBe(isMatch);
});

test.each([
  [undefined, ["common.test"]],
  [["zk1.test", "*.zk.test", "10.0.0.1"], ["zk1.test"]],
  [[..."abcdefghi"], [..."abcdefgh"]],
])("for the alternative names %j, %j are looked up", async (hosts, expected) => {
  const asked: string[] = [];
  const resolve = (name: string) => {
    asked.push(name);
    return Promise.resolve(["10.0.0.2"]);
  };
  expect(await hasNameResolvingTo(await issue(hosts), "10.0.0.3", resolve)).toBe(false);
  expect(asked).toEqual(expected);
});

test.each([
  ["none", undefined, true],
  ["both", [Usage.clientAuth, Usage.serverAuth], true],
  ["any", ["2.5.29.37.0"], true],
  ["client", [Usage.clientAuth], false],
])("a certificate with the usage %s (%j) is for servers: %p", (_, keyUsage, isAllowed) => {
  expect(allowsKeyUsage({ keyUsage } as X509Certificate, Usage.serverAuth)).toBe(isAllowed);
});

const withoutSubject = (...extensions: Uint8Array[]) =>
  new X509Certificate(buildCertificate({ subject: sequence(), extensions }).raw);

test("a certificate without a subject is named by its alternative names, if it has any", () => {
  const read = (certificate: X509Certificate) =>
    [formatSubject, formatNames, formatIssuer, listDnsNames].map((format) => format(certificate));
  expect(read(withoutSubject())).toEqual(["(no name)", "(no name)", "(no name)", []]);
  const names = "URI:spiffe://test/pod, pod.test";
  expect(read(withoutSubject(alternativeNames(uri("spiffe://test/pod"), dnsName("pod.test")))))
    .toEqual([names, names, "(no name)", ["pod.test"]]);
});

test("the zone of an IPv6 address is no part of the comparison", () => {
  const certificate = withoutSubject(alternativeNames(ipAddress(0xfe, 0x80, ...Array(13).fill(0), 1)));
  expect(["fe80::1%eth0", "fe80::2%eth0"].map((host) => matchesHost(certificate, host))).toEqual([
    true,
    false,
  ]);
});
