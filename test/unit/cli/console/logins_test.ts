import { expect, test } from "bun:test";
import type { ConsoleSite } from "../../../../cli/console/console_site.ts";
import { checkAccessAndReadPassword } from "../../../../cli/console/flags.ts";
import { Logins } from "../../../../cli/console/logins.ts";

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
  expect(() => checkAccessAndReadPassword({ ...flags, login: "/ops", auth: ["digest:a:b"] })).toThrow(
    "leave out --auth",
  );
  expect(() => checkAccessAndReadPassword({ ...flags, login: "ops" })).toThrow("did you mean /ops?");
  expect(() => checkAccessAndReadPassword({ ...flags, logDir: "/none" })).toThrow(
    "--log-dir /none: there is no such file",
  );
});
