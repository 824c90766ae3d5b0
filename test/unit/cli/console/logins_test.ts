import { afterEach, expect, jest, mock, spyOn, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { ConsoleSite } from "../../../../cli/console/console_site.ts";
import { checkAccessAndReadPassword } from "../../../../cli/console/flags.ts";
import { checkLoginPath, Logins, mayLogIn } from "../../../../cli/console/logins.ts";
import { Perms } from "../../../../mod.ts";
import { failure } from "../../../kit/failure.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { MemoryServer } from "../memory_server.ts";

test("each login sees a site of its own, and is checked once for all requests of a page", async () => {
  let checks = 0;
  const closed: string[] = [];
  const logins = new Logins(
    async ({ password }) => {
      checks++;
      await Promise.resolve();
      return password === "right";
    },
    ({ user }) => ({ user, close: () => Promise.resolve(void closed.push(user)) }) as unknown as ConsoleSite,
  );
  const ann = { user: "ann", password: "right" };
  const [one, other] = await Promise.all([logins.findSite(ann), logins.findSite(ann)]);
  expect(one).not.toBe(null);
  expect(other).toBe(one);
  expect(await logins.findSite(ann)).toBe(one);
  expect(checks).toBe(2);
  expect(await logins.findSite({ user: "ann", password: "wrong" })).toBe(null);
  expect(await logins.findSite({ user: "bob", password: "right" })).not.toBe(one);
  await logins.close();
  expect(closed).toEqual(["ann", "bob"]);
});

test("a login is checked again while its page is open, and closed once it is refused", async () => {
  const closed = Promise.withResolvers<void>();
  let checks = 0;
  const site = { isOpen: true, close: () => Promise.resolve(closed.resolve()) } as unknown as ConsoleSite;
  const logins = new Logins(() => Promise.resolve(++checks < 3), () => site, 1);
  expect(await logins.findSite({ user: "ann", password: "" })).toBe(site);
  await closed.promise;
  expect(await logins.findSite({ user: "ann", password: "" })).toBe(null);
  await logins.close();
});

test("no more than eight logins are checked at once", async () => {
  const check = Promise.withResolvers<boolean>();
  const site = { close: () => Promise.resolve() } as unknown as ConsoleSite;
  const logins = new Logins(() => check.promise, () => site);
  const tries = Array.from({ length: 9 }, (_, i) => logins.findSite({ user: String(i), password: "" }));
  expect(await tries[8]).toBe(null);
  check.resolve(true);
  expect(await tries[7]).toBe(site);
  await Promise.all(tries);
  await logins.close();
});

/** Logins in virtual time, which is real again after the test. Each is trusted for 30 s. */
function makeLogins() {
  jest.useFakeTimers();
  const closed: string[] = [];
  const mayEnter = mock(() => Promise.resolve(true));
  const logins = new Logins(
    mayEnter,
    ({ user }) =>
      ({
        isOpen: user !== "idle",
        close: () => Promise.resolve(void closed.push(user)),
      }) as unknown as ConsoleSite,
  );
  const pass = async (ms: number) => {
    jest.advanceTimersByTime(ms);
    await nextTurn();
  };
  return { logins, closed, mayEnter, pass, find: (user: string) => logins.findSite({ user, password: "" }) };
}

afterEach(() => void jest.useRealTimers());

test("a login that could not be checked for 30 s is checked with its next request", async () => {
  const { closed, mayEnter, pass, find } = makeLogins();
  await pass(5_000);
  const site = await find("ann");
  mayEnter.mockRejectedValueOnce(new Error("no server")).mockResolvedValueOnce(false);
  await pass(29_999);
  expect(await find("ann")).toBe(site);
  await pass(1);
  expect([await find("ann"), closed]).toEqual([null, ["ann"]]);
  expect(await find("ann")).not.toBe(site);
});

test("a login with a page is renewed until the console stops, and one without is closed", async () => {
  const { logins, closed, mayEnter, pass, find } = makeLogins();
  const [ann, idle] = [await find("ann"), await find("idle")];
  await pass(30_000);
  expect([await find("ann") === ann, await find("idle") === idle, closed]).toEqual([true, false, ["idle"]]);
  await logins.close();
  await pass(30_000);
  expect(mayEnter).toHaveBeenCalledTimes(4);
});

test("the 51st login closes the oldest, and one that logs in again is the newest", async () => {
  const { closed, mayEnter, pass, find } = makeLogins();
  for (let user = 0; user <= 50; user++) await find(String(user));
  expect(closed).toEqual(["0"]);
  mayEnter.mockRejectedValueOnce(new Error("no server"));
  await pass(30_000);
  await find("1");
  await find("51");
  expect(closed).toEqual(["0", "2"]);
});

test("a lost connection is not taken for a refusal or a missing znode", async () => {
  await using client = await new MemoryServer().connect();
  const lost = new Error("lost");
  spyOn(client, "getData").mockRejectedValue(lost);
  expect(await failure(mayLogIn(client, "/"))).toBe(lost);
  expect(await failure(checkLoginPath("/", client))).toBe(lost);
});

test.each([
  ["ann:right", "/ops", "auth", "", true],
  ["ann:guess", "/ops", "auth", "", false],
  ["ann:right", "/deleted", "auth", "", false],
  ["ann:guess", "/ops", "world", "anyone", false],
  ["ann:guess", "/ops", "ip", "127.0.0.0/8", false],
])("%s may log in by %s, if ann has given /ops to %s:%s: %p", async (login, path, scheme, id, isAllowed) => {
  const server = new MemoryServer();
  await using ann = await server.connect({ logins: ["ann:right"] });
  await ann.create("/ops", "", { acl: [{ perms: Perms.read, scheme, id }] });
  await using client = await server.connect({ logins: [login] });
  const sync = spyOn(client, "sync");
  expect(await mayLogIn(client, path)).toBe(isAllowed);
  expect(sync).toHaveBeenCalled();
});

test("an empty password is refused", () => {
  const passwordFile = join(makeTempDir(), "password");
  writeFileSync(passwordFile, " \n");
  expect(() => checkAccessAndReadPassword({ port: 0, host: "127.0.0.1", sessionTimeout: 1, passwordFile }))
    .toThrow("is empty");
});

test("an address that others reach needs a login or a password", () => {
  const flags = { port: 0, host: "127.0.0.1", sessionTimeout: 1 };
  expect(checkAccessAndReadPassword(flags)).toBe(null);
  expect(checkAccessAndReadPassword({ ...flags, host: "10.0.0.1", login: "/ops" })).toBe(null);
  expect(() => checkAccessAndReadPassword({ ...flags, host: "10.0.0.1" })).toThrow(
    "--login or --password-file is needed",
  );
  expect(() => checkAccessAndReadPassword({ ...flags, login: "/ops", passwordFile: "x" })).toThrow(
    "cannot be combined",
  );
  for (const own of [{ auth: ["digest:a:b"] }, { authFile: "x" }, { jaas: "x" }]) {
    expect(checkAccessAndReadPassword({ ...flags, ...own, logDir: "." })).toBe(null);
    expect(() => checkAccessAndReadPassword({ ...flags, ...own, login: "/ops" })).toThrow("leave out --auth");
  }
  expect(() => checkAccessAndReadPassword({ ...flags, login: "ops" })).toThrow("did you mean /ops?");
  expect(() => checkAccessAndReadPassword({ ...flags, logDir: "/none" })).toThrow(
    "--log-dir /none: there is no such file",
  );
});
