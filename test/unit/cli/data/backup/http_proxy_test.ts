import { expect, test } from "bun:test";
import { findProxy } from "../../../../../cli/data/backup/http_proxy.ts";

const find = (host: string, env: NodeJS.ProcessEnv, scheme = "http") =>
  findProxy(new URL(`${scheme}://${host}:8080`), env);

test.each([
  "127.0.0.1",
  "127.1",
  "127.8.9.1",
  "LocalHost",
  "localhost.",
  "a.localhost",
  "[::1]",
  "[::ffff:127.0.0.1]",
  "0.0.0.0",
])(
  "%s never gets a proxy",
  (host) => expect(find(host, { http_proxy: "p", ALL_PROXY: "p" })).toBeNull(),
);

test.each([
  ["http", { http_proxy: "a", HTTP_PROXY: "b" }, "http://a"],
  ["http", { http_proxy: "", HTTP_PROXY: "b", all_proxy: "c" }, "http://b"],
  ["http", { https_proxy: "a", ALL_PROXY: "https://c" }, "https://c"],
  ["https", { http_proxy: "a", https_proxy: "b" }, "http://b"],
  ["http", { ALL_PROXY: "socks5://c" }, undefined],
])("%s with %j uses %p", (scheme, env, url) => {
  expect(find("zk1", env, scheme)?.url).toBe(url);
});

test.each([
  ["a.zk.test", ["*", "x, ZK.test", ".zk.test", "*.zk.test", "a.zk.test:8080"], ["", "k.test", "zk.test:1"]],
  ["192.0.2.1", ["192.0.2.1", "192.0.2.0/24"], ["2.1", "192.0.3.0/24", "192.0.2.0/99", "192.0.2.0/x"]],
  ["[2001:db8::1]", ["2001:db8::1", "[2001:db8::1]:8080", "2001:db8::/32"], ["2001:db8::2"]],
])("no_proxy exempts %s by %j, and not by %j", (host, matching, others) => {
  const isDirect = (list: string) => find(host, { http_proxy: "p", NO_PROXY: list }) === null;
  expect([...matching, ...others].filter(isDirect)).toEqual([...matching]);
});

test("the notice has the proxy without its login", () => {
  expect(find("zk1", { http_proxy: "ann:se@c/ret@p:3128" })?.notice)
    .toBe(
      "request goes through the proxy http://p:3128 (http_proxy). For a direct connection, add zk1 to no_proxy",
    );
});

test.each([
  ["corp\\bob:pw", "corp\\bob:pw"],
  ["corp%5Cbob:pw", "corp\\bob:pw"],
  ["bob:a/b?c#d@e%", "bob:a/b?c#d@e%"],
])("the login %s is read as %s", (typed, login) => {
  const { host, username, password } = new URL(find("zk1", { http_proxy: `http://${typed}@p:3128/` })!.url);
  expect([host, decodeURIComponent(`${username}:${password}`)]).toEqual(["p:3128", login]);
});
