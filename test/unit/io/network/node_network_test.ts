import { expect, test } from "bun:test";
import type { Network } from "../../../../src/base/network.ts";
import { BunNetwork } from "../../../../src/io/network/bun_network.ts";
import { nodeDialer } from "../../../../src/io/network/node_network.ts";
import { networkSuite } from "./network_suite.ts";

networkSuite("node:net dialling a BunNetwork", (): Network => {
  const server = new BunNetwork();
  return {
    listen: (host, port, accept) => server.listen(host, port, accept),
    dial: (host, port, timeoutMs, open) => nodeDialer.dial(host, port, timeoutMs, open),
  };
});

test("a name resolves to numeric addresses, and an address to itself", async () => {
  expect(await nodeDialer.resolve("localhost")).toContain("127.0.0.1");
  expect(await nodeDialer.resolve("::1")).toEqual(["::1"]);
});
