import { describe, expect, test } from "bun:test";
import { findRefusal, type GuardSettings, isLoopback } from "../../../../cli/console/guard.ts";

const settings: GuardSettings = { hostNames: ["zk.example"], token: "secret", password: null };
const statusOf = (method: string, headers: Record<string, string>, more: Partial<GuardSettings> = {}) =>
  findRefusal({ method, headers: new Headers(headers) }, { ...settings, ...more })?.status ?? null;

describe("the console answers", () => {
  test("to names of loopback and those that were configured, with any port", () => {
    for (const host of ["127.0.0.1:80", "localhost", "LOCALHOST:1234", "[::1]:80", "zk.example:8080"]) {
      expect(statusOf("GET", { host })).toBe(null);
    }
    for (const host of ["elsewhere.example", "127.0.0.1.elsewhere.example:80", "localhost.example", ""]) {
      expect(statusOf("GET", { host })).toBe(421);
    }
  });

  test("to changes from its own page with the page's token", () => {
    const page = { host: "localhost:8080", origin: "http://localhost:8080", "x-zoon-token": "secret" };
    expect(statusOf("POST", page)).toBe(null);
    expect(statusOf("POST", { ...page, "x-zoon-token": "guess" })).toBe(403);
    expect(statusOf("POST", { ...page, origin: "http://elsewhere.example" })).toBe(403);
    expect(statusOf("POST", { ...page, origin: "null" })).toBe(403);
    // Another server on this machine.
    expect(statusOf("POST", { ...page, origin: "http://localhost:9090" })).toBe(403);
    expect(statusOf("POST", { host: "localhost:8080", "x-zoon-token": "secret" })).toBe(403);
    expect(statusOf("HEAD", { host: page.host })).toBe(null);
    expect(statusOf("DELETE", page)).toBe(405);
  });

  test("to those who know the password, if there is one", () => {
    const host = "localhost";
    const basic = (text: string) => `Basic ${Buffer.from(text).toString("base64")}`;
    const withPassword = { password: "päss:word" };
    expect(statusOf("GET", { host, authorization: basic("me:päss:word") }, withPassword)).toBe(null);
    for (const authorization of [basic("me:other"), basic("päss:word"), "Basic ", "Bearer x"]) {
      expect(statusOf("GET", { host, authorization }, withPassword)).toBe(401);
    }
    for (
      const [login, status] of [[":word", null], ["a:b:word", null], ["a:sword", 401], ["word", 401]] as const
    ) {
      expect(statusOf("GET", { host, authorization: basic(login) }, { password: "word" })).toBe(status);
    }
    expect(statusOf("GET", { host }, withPassword)).toBe(401);
  });
});

test("the refusal of another origin names both headers", () => {
  const headers = new Headers({ host: "127.0.0.1:8080", origin: "https://zk.example" });
  expect(findRefusal({ method: "POST", headers }, settings)?.message)
    .toContain('The Host header "127.0.0.1:8080" does not match the Origin header "https://zk.example"');
});

test("loopback is 127.0.0.0/8, ::1 and localhost", () => {
  expect(["127.0.0.1", "127.1.2.3", "::1", "localhost"].every(isLoopback)).toBe(true);
  expect(["0.0.0.0", "::", "10.0.0.1", "127.0.0.1.example"].some(isLoopback)).toBe(false);
});
