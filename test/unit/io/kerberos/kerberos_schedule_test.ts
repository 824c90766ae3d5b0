/** A server with four other members asks a simulated KDC for tickets, in virtual time. */
import { afterEach, beforeEach, expect, mock, spyOn, test } from "bun:test";
import { statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { silentLogger } from "../../../../src/base/log.ts";
import * as gssapi from "../../../../src/io/kerberos/gssapi.ts";
import { KerberosTickets } from "../../../../src/io/kerberos/kerberos_tickets.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { stillClock } from "../../../kit/memory/manual_clock.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

const members = ["b", "c", "d", "e"];
const [minute, lifetime] = [60, 3600];

/** Its times are in seconds. */
class Server {
  now = 0;
  /** How far this server's wall clock is ahead. */
  clockError = 0;
  isKdcUp = true;
  /** False if the KDC refuses a clock that is wrong. Otherwise the library keeps the error in the cache. */
  toleratesClock = true;
  /** The version of each principal's key. This server is `a`. */
  readonly keys: Record<string, number> = { a: 1, b: 1, c: 1, d: 1, e: 1 };
  /** The times at which the KDC has refused this server's key. */
  readonly refusals: number[] = [];
  readonly warnings: unknown[] = [];
  readonly #keyTab = join(makeTempDir(), "keytab");
  #ownKey = 0;
  readonly #caches = new Map<string, { key: number; clockError: number; endsAt: number }>();
  readonly tickets = new KerberosTickets(
    { principal: "a", keyTab: this.#keyTab },
    { ...stillClock, monotonicMs: () => 1000 * this.now, wallMs: () => this.#wallMs },
    { ...silentLogger, warn: (_, fields) => this.warnings.push(fields!.reason) },
    async (order) => await this.#answer(JSON.parse(order)),
  );

  constructor() {
    this.writeKeyTab(1);
    spyOn(gssapi, "destroyCache").mockImplementation((cache) => void this.#caches.delete(cache));
    spyOn(gssapi, "createCachedInitiator").mockImplementation((target, cache) => {
      const { key, clockError, endsAt } = this.#caches.get(cache)!;
      const isAccepted = key === this.keys[target] && clockError === this.clockError && this.now < endsAt;
      return { step() {}, isEstablished: isAccepted } as never;
    });
  }

  get #wallMs(): number {
    return stillClock.wallMs() + 1000 * (this.now + this.clockError);
  }

  /** Each keytab has the same modification time, as from Nix or an archive. */
  writeKeyTab(key: number): void {
    this.#ownKey = key;
    const readTime = () => statSync(this.#keyTab, { throwIfNoEntry: false })?.ctimeMs;
    // Virtual time passes within one tick of the file system's clock.
    for (const before = readTime(); readTime() === before;) {
      writeFileSync(this.#keyTab, "");
      utimesSync(this.#keyTab, 0, 0);
    }
  }

  #answer({ target, cache }: { target: string; cache: string }) {
    if (!this.isKdcUp) return { problem: "no KDC" };
    if (this.clockError !== 0 && !this.toleratesClock) return { problem: "clock skew" };
    if (this.#ownKey !== this.keys.a) {
      this.refusals.push(this.now);
      return { problem: "wrong key", isKeyWrong: true };
    }
    const { clockError, now } = this;
    this.#caches.set(cache, { key: this.keys[target], clockError, endsAt: now + lifetime });
    return { expiresAtMs: this.#wallMs + 1000 * lifetime };
  }

  /** Logs in to all members at once. @returns True if all accept this server. */
  async elects(): Promise<boolean> {
    const results = await Promise.all(members.map(async (member) => {
      const login = this.tickets.beginLogin(member);
      await Promise.resolve(login.step(new Uint8Array(0))).catch(() => {});
      if (!login.isEstablished) this.tickets.onLoginFailed(member);
      return login.isEstablished;
    }));
    return results.every(Boolean);
  }

  async pass(seconds: number, { triesLogins = false } = {}): Promise<void> {
    for (const end = this.now + seconds; this.now < end; this.now += 5) {
      const renewals = members.map((member) => this.tickets.renewIfDue(member));
      await Promise.all([...renewals, triesLogins && this.elects()]);
    }
  }

  async expectHealing(): Promise<void> {
    await this.pass(minute, { triesLogins: true });
    expect(await this.elects()).toBe(true);
  }
}

let server: Server;
beforeEach(() => void (server = new Server()));
afterEach(() => mock.restore());

test.each([5, lifetime / 2, lifetime - minute])(
  "with the KDC down from second %d on, an election works for half a lifetime, also after failed logins",
  async (seconds) => {
    await server.pass(seconds);
    server.isKdcUp = false;
    members.forEach((member) => server.tickets.onLoginFailed(member));
    await server.pass(lifetime / 2 - 5);
    expect(await server.elects()).toBe(true);
  },
);

test("an election works with the old tickets after the KDC has changed this server's key", async () => {
  await server.pass(5);
  server.keys.a = 2;
  await server.pass(lifetime - minute);
  expect([server.refusals, await server.elects()]).toEqual([[30 * minute, 45 * minute], true]);
});

test("a member's new key heals within a minute", async () => {
  await server.pass(5);
  server.keys.d = 2;
  expect(await server.elects()).toBe(false);
  await server.expectHealing();
});

test("a corrected keytab heals within a minute, also after a second wrong one", async () => {
  server.keys.a = 3;
  for (const key of [2, 3]) {
    await server.pass(minute, { triesLogins: true });
    server.writeKeyTab(key);
  }
  await server.expectHealing();
  expect(server.refusals).toEqual([0, minute]);
});

test("a key that has worked since its refusal is not held back", async () => {
  server.keys.a = 2;
  await server.pass(minute);
  server.writeKeyTab(2);
  await server.expectHealing();
  [server.keys.a, server.keys.b] = [1, 2];
  server.writeKeyTab(1);
  await server.expectHealing();
});

test.each([-86_400, -600, 600, 86_400].flatMap((error) => [[error, true], [error, false]] as const))(
  "a clock that was %d s ahead heals within a minute of its correction; the KDC has tolerated it: %p",
  async (clockError, toleratesClock) => {
    Object.assign(server, { clockError, toleratesClock });
    await server.pass(minute, { triesLogins: true });
    server.clockError = 0;
    await server.expectHealing();
  },
);

test.each([true, false])(
  "a wrong key costs one failed login in 15 minutes, whatever the wall clock does; in an election: %p",
  async (triesLogins) => {
    server.keys.a = 2;
    for (const clockError of [0, 86_400, -86_400, 0]) {
      server.clockError = clockError;
      await server.pass(10 * minute, { triesLogins });
    }
    expect(server.refusals).toEqual([0, 15 * minute, 30 * minute]);
  },
);

test("a wrong key is named in the log also after an outage, and by each login until it works", async () => {
  const explain = async (member: string) => await server.tickets.beginLogin(member).step(new Uint8Array(0));
  [server.isKdcUp, server.keys.a] = [false, 2];
  await server.pass(minute);
  server.isKdcUp = true;
  await server.pass(minute);
  expect(server.warnings).toEqual([...members.map(() => "no KDC"), "wrong key"]);
  for (const member of members) await expectFailure(explain(member), "wrong key");
  server.isKdcUp = false;
  server.writeKeyTab(2);
  await expectFailure(explain("b"), "no KDC");
});
