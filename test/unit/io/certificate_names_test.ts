import "reflect-metadata/lite";
import { expect, test } from "bun:test";
import { X509Certificate } from "node:crypto";
import {
  allowsKeyUsage,
  hasNameResolvingTo,
  matchesHost,
  Usage,
} from "../../../src/io/tls/certificate_names.ts";

// Loaded last, as it needs the first import.
const { Authority } = await import("../../../cli/lib/server_files/authority.ts");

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
