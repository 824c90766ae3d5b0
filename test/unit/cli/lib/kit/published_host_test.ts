import { expect, test } from "bun:test";
import { canPublishHost } from "../../../../../cli/lib/kit/published_host.ts";

test("names and IP addresses can be published", () => {
  const hosts = ["10.0.0.7", "::1", "fe80::1%eth0", "localhost", "api_1", "zk-1.example.", "bücher.example"];
  expect(hosts.filter(canPublishHost)).toEqual(hosts);
});

test("other text, and wildcards, cannot be published", () => {
  const hosts = [
    "",
    "127.0.0.1 ",
    "a\r",
    "http://a",
    "a:1,b",
    "a，b",
    "$HOST",
    ".example",
    "10.0.0",
    "10.0.0.256",
    "0.0.0.0",
    "::",
  ];
  expect(hosts.filter(canPublishHost)).toEqual([]);
});
