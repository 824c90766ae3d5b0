import { isIPv4 } from "node:net";
import { expect, test } from "bun:test";
import { formatHostAndPort } from "../../../../src/base/host.ts";
import {
  chooseListenAddress,
  isIpv4,
  normalizeAddress,
  sortAddresses,
} from "../../../../src/io/network/address.ts";

test("addresses are shown as Java shows them", () => {
  const shown = {
    "10.1.2.3": "10.1.2.3",
    "::ffff:127.0.0.1": "127.0.0.1",
    "::ffff:7f00:1": "127.0.0.1",
    "0:0:0:0:0:ffff:c0a8:0102": "192.168.1.2",
    "::1": "0:0:0:0:0:0:0:1",
    "::": "0:0:0:0:0:0:0:0",
    "2001:db8::8:800:200c:417a": "2001:db8:0:0:8:800:200c:417a",
    "2001:0DB8::": "2001:db8:0:0:0:0:0:0",
    "1:2:3:4:5:6:7:8": "1:2:3:4:5:6:7:8",
    "fe80::1%eth0": "fe80:0:0:0:0:0:0:1%eth0",
    "::ffff:0:0:1": "0:0:0:0:ffff:0:0:1",
  };
  for (const [raw, expected] of Object.entries(shown)) expect(normalizeAddress(raw)).toBe(expected);
});

test("what is no address stays as it is", () => {
  for (const text of ["", "localhost", "a:b", "1::2::3", "1:2:3:4:5:6:7:8:9", "12345::", "1:2:3"]) {
    expect(normalizeAddress(text)).toBe(text);
  }
});

test("an IPv6 address goes into brackets before its port", () => {
  expect(formatHostAndPort("10.0.0.1", 2181)).toBe("10.0.0.1:2181");
  expect(formatHostAndPort("::1", 2181)).toBe("[::1]:2181");
});

test("an IPv4 address is recognized as by node:net", () => {
  const hosts = [
    "127.0.0.1",
    "0.0.0.0",
    "255.255.255.255",
    "256.0.0.1",
    "010.0.0.1",
    "0x7f.0.0.1",
    "-1.0.0.1",
    "1e1.0.0.1",
    "127.1",
    "1.2.3.",
    "1.2.3.4.",
    "1.2.3. 4",
    "a.b.c.d",
    "::1",
    "",
  ];
  expect(hosts.filter(isIpv4)).toEqual(hosts.slice(0, 3));
  expect(hosts.filter((host) => isIPv4(host))).toEqual(hosts.slice(0, 3));
});

test.each([
  ["127.0.1.1 10.0.0.5", "10.0.0.5"],
  ["127.0.1.1 fe80::5 fd00::5", "fd00::5"],
  ["::1 fd00::5 10.0.0.5", "fd00::5"],
  ["203.0.113.9 10.0.0.5", "10.0.0.5"],
  ["203.0.113.9 127.0.1.1", "127.0.1.1"],
  ["127.0.0.1 ::1", "127.0.0.1"],
  ["203.0.113.9 203.0.113.8", "203.0.113.9"],
])("a name with the addresses %s listens on %s", (addresses, chosen) => {
  expect(chooseListenAddress(addresses.split(" "), (address) => !address.startsWith("203."))).toBe(chosen);
});

test.each(
  [
    ["IPv4 first", "10.0.0.5 fd00::5 fd00::6"],
    ["IPv6 first", "fd00::5 fd00::6 10.0.0.5"],
    ["system's order", "fd00::5 10.0.0.5 fd00::6"],
    ["IPv4 only", "10.0.0.5"],
  ] as const,
)("with %s a server tries %s", (versions, expected) => {
  expect(sortAddresses(["fd00::5", "10.0.0.5", "fd00::6"], versions).join(" ")).toBe(expected);
});
