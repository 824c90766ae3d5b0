import { expect, test } from "bun:test";
import { expandServerNames } from "../../../../../cli/lib/connect/server_addresses.ts";

const names: Readonly<Record<string, readonly string[]>> = {
  "tasks.zk": ["10.0.0.2", "10.0.0.1"],
  "zk-headless": ["10.0.0.1", "fd00::3", "fd00::1", "fd00::2"],
  localhost: ["::1", "127.0.0.1"],
};

async function hosts(...list: string[]): Promise<string[]> {
  const resolve = (host: string) =>
    host in names ? Promise.resolve(names[host]) : Promise.reject(new Error("no such host"));
  const servers = await expandServerNames(list.map((host) => ({ host, port: 2182 })), resolve);
  expect(servers.every(({ port }) => port === 2182)).toBe(true);
  return servers.map(({ host }) => host);
}

test("a name with several addresses of one family stands for one server per address", async () => {
  expect(await hosts("a", "tasks.zk", "b")).toEqual(["a", "10.0.0.1", "10.0.0.2", "b"]);
  expect(await hosts("zk-headless")).toEqual(["fd00::1", "fd00::2", "fd00::3"]);
});

test("a name with an IPv4 and an IPv6 address is one server, and so is one without an address", async () => {
  expect(await hosts("localhost", "nowhere")).toEqual(["localhost", "nowhere"]);
});

test("numeric addresses and localhost stay as they are on this machine", async () => {
  const servers = [{ host: "127.0.0.1", port: 1 }, { host: "::1", port: 1 }, { host: "localhost", port: 1 }];
  expect(await expandServerNames(servers)).toEqual(servers);
});
