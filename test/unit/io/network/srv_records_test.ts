import { afterEach, expect, test } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import dns from "node:dns";
import { listFullNames, parseResolverSettings } from "../../../../src/io/network/resolver_settings.ts";
import { resolveSrv } from "../../../../src/io/network/srv_records.ts";
import { startNameServer } from "../../../kit/network/name_server.ts";

const systemServers = dns.getServers();
afterEach(() => dns.setServers(systemServers));

const pod = "search ns.svc.test svc.test\nnameserver 10.0.0.10\noptions ndots:5\n";
const inside = [{ host: "zk-0.test", port: 2181 }];
const outside = [{ host: "other.example", port: 2181 }];

test.each([
  ["_zk._tcp", pod, "_zk._tcp.ns.svc.test. _zk._tcp.svc.test. _zk._tcp."],
  ["a.b.c.d.e.f", pod, "a.b.c.d.e.f. a.b.c.d.e.f.ns.svc.test. a.b.c.d.e.f.svc.test."],
  ["_zk._tcp.", pod, "_zk._tcp."],
  ["_zk._tcp", "search one.test. .", "_zk._tcp. _zk._tcp.one.test."],
  ["zk", "search one.test\r\ndomain two.test # old\r\n#search three.test", "zk.two.test. zk."],
  ["zk", "search one.test\noptions ndots:0", "zk. zk.one.test."],
  ["zk", "", "zk.home.test. zk."],
  ["zk", "search .", "zk."],
])("%s with %j is looked up as %s", (name, resolvConf, names) => {
  const settings = parseResolverSettings({ resolvConf, hostName: "machine.home.test" });
  expect(listFullNames(name, settings).join(" ")).toBe(names);
});

test("options have glibc's defaults and limits, and the environment beats the file", () => {
  expect(parseResolverSettings({})).toEqual({ searchDomains: [], ndots: 1, timeoutMs: 5000, attempts: 2 });
  expect(
    parseResolverSettings({ resolvConf: "options ndots:99 timeout:99\noptions rotate attempts:99 ndots:x" }),
  )
    .toMatchObject({ ndots: 15, timeoutMs: 30_000, attempts: 5 });
  expect(parseResolverSettings({ resolvConf: pod, localDomain: "a b", resOptions: "ndots:2 timeout:0" }))
    .toEqual({ searchDomains: ["a", "b"], ndots: 2, timeoutMs: 1000, attempts: 2 });
});

async function setUp(timeoutMs: number, attempts = 2) {
  const server = await startNameServer();
  dns.setServers([server.address]);
  const settings = { ...parseResolverSettings({ resolvConf: pod }), timeoutMs, attempts };
  return { ...server, lookUp: (signal?: AbortSignal) => resolveSrv("_zk._tcp", signal, settings) };
}

test("in a pod, the name is not asked outside if a search domain has it", async () => {
  using server = await setUp(30_000);
  server.records.set("_zk._tcp", outside).set("_zk._tcp.svc.test", inside);
  expect(await server.lookUp()).toEqual(inside);
  expect([...new Set(server.asked)]).toEqual(["_zk._tcp.ns.svc.test", "_zk._tcp.svc.test"]);
});

test.each(["fails", "is silent"])("the search goes on in its order after a domain that %s", async (fault) => {
  using server = await setUp(fault === "fails" ? 30_000 : 200, 5);
  server.records.set("_zk._tcp", outside).set("_zk._tcp.svc.test", inside);
  if (fault === "fails") server.failing.add("_zk._tcp.ns.svc.test");
  else server.losses.set("_zk._tcp.ns.svc.test", Infinity);
  expect(await server.lookUp()).toEqual(inside);
});

test("a query without an answer is repeated as often as the settings say, and then named", async () => {
  using server = await setUp(50, 3);
  server.losses.set("_zk._tcp.ns.svc.test", Infinity);
  expect(await server.lookUp().catch(String)).toEndWith(
    `_zk._tcp.ns.svc.test. failed (ETIMEOUT); the name servers are ${server.address}`,
  );
  expect(server.asked.filter((name) => name === "_zk._tcp.ns.svc.test")).toHaveLength(3);
});

test("the next name server is asked if one fails", async () => {
  using server = await setUp(30_000);
  using second = await startNameServer();
  dns.setServers([server.address, second.address]);
  server.failing.add("_zk._tcp.ns.svc.test");
  second.records.set("_zk._tcp.ns.svc.test", inside);
  expect(await server.lookUp()).toEqual(inside);
});

slowTest("the next name server is asked long before a silent one times out", async () => {
  using server = await setUp(3_600_000);
  using second = await startNameServer();
  dns.setServers([server.address, second.address]);
  server.losses.set("_zk._tcp.ns.svc.test", Infinity);
  second.records.set("_zk._tcp.ns.svc.test", inside);
  expect(await server.lookUp()).toEqual(inside);
});

test("an abort ends a lookup that waits", async () => {
  using server = await setUp(3_600_000);
  server.losses.set("_zk._tcp.ns.svc.test", Infinity);
  expect(await server.lookUp(AbortSignal.timeout(1)).catch(String)).toContain("failed");
});
