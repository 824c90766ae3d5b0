/** What a server does around the Kerberos library. test/interop/kerberos_*_test.ts use the real one. */
import { afterEach, beforeEach, describe, expect, mock, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { type Logger, silentLogger } from "../../../../src/base/log.ts";
import * as gssapi from "../../../../src/io/kerberos/gssapi.ts";
import { prepareKerberos } from "../../../../src/io/kerberos/kerberos_setup.ts";
import { anyServer, getTicket, KerberosTickets } from "../../../../src/io/kerberos/kerberos_tickets.ts";
import { clearKeyVersion } from "../../../../src/io/kerberos/kerberos_token.ts";
import * as libc from "../../../../src/io/process/libc.ts";
import { GssError } from "../../../../src/protocol/sasl/gssapi.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { load } from "../../../kit/config/load_config.ts";
import { ManualClock } from "../../../kit/memory/manual_clock.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

afterEach(() => mock.restore());

interface FakeThread extends EventTarget {
  readonly cache: string;
  onmessage?: (event: { data: object }) => void;
  onerror?: (event: { message: string }) => void;
}

describe("the ticket for another server", () => {
  /** Threads that wait for the KDC. */
  let threads: FakeThread[];
  let used: string[], destroyed: string[], lines: string[];
  let tickets: KerberosTickets;
  const clock = new ManualClock();
  clock.nowMs = 0;
  const startMs = clock.wallMs();

  beforeEach(() => {
    [threads, used, destroyed, lines] = [[], [], [], []];
    clock.nowMs = 0;
    spyOn(globalThis, "Worker").mockImplementation(function (_file: string, { argv }: { argv: string[] }) {
      threads.push(Object.assign(new EventTarget(), JSON.parse(argv[1]), { unref() {} }));
      return threads.at(-1);
    } as never);
    spyOn(gssapi, "destroyCache").mockImplementation((cache) => void destroyed.push(cache));
    spyOn(gssapi, "createCachedInitiator").mockImplementation((_target, cache) =>
      ({ step: () => used.push(cache) }) as never
    );
    const logger: Logger = {
      ...silentLogger,
      info: () => lines.push("info"),
      warn: () => lines.push("warn"),
    };
    tickets = new KerberosTickets({ principal: "a", keyTab: "/k" }, clock, logger);
  });

  /** @returns For each of these times, true if the server then asks the KDC. */
  async function asksAt(...times: number[]): Promise<boolean[]> {
    const asks = [];
    for (const seconds of times) {
      const before = threads.length;
      clock.nowMs = 1000 * seconds;
      void tickets.renewIfDue("b");
      await new Promise(setImmediate);
      asks.push(threads.length > before);
    }
    return asks;
  }
  async function answer(expiresAtSeconds?: number): Promise<string> {
    await new Promise(setImmediate);
    const { cache, onmessage } = threads.at(-1)!;
    const isRefused = expiresAtSeconds === undefined;
    onmessage!({
      data: isRefused ? { problem: "no KDC" } : { expiresAtMs: startMs + 1000 * expiresAtSeconds },
    });
    await new Promise(setImmediate);
    return cache;
  }
  const logIn = async () => await tickets.beginLogin("b").step(new Uint8Array(0));

  test("is renewed after half of its lifetime, and used until the next one has arrived", async () => {
    expect(await asksAt(0)).toEqual([true]);
    const first = await answer(1000);
    expect(await asksAt(499, 500, 600)).toEqual([false, true, false]);
    await logIn();
    const second = await answer(1600);
    await logIn();
    expect({ used, destroyed, lines }).toEqual({ used: [first, second], destroyed: [first], lines: [] });
    expect(second).not.toBe(first);
  });

  test("outlasts failed renewals, which are repeated and logged once", async () => {
    await asksAt(0);
    const first = await answer(1000);
    await asksAt(500);
    const failed = [await answer()];
    expect(await asksAt(529, 530)).toEqual([false, true]);
    failed.push(await answer());
    await logIn();
    expect({ used, destroyed, lines }).toEqual({ used: [first], destroyed: failed, lines: ["warn"] });
    await asksAt(1000);
    await answer();
    expect(await asksAt(1029, 1030)).toEqual([false, true]);
    await answer(2000);
    expect(lines).toEqual(["warn", "info"]);
  });

  test("is renewed once after a failed login, but not within 5 s of the last answer", async () => {
    await asksAt(0);
    await answer(1000);
    tickets.onLoginFailed("b");
    expect(await asksAt(4.999, 5)).toEqual([false, true]);
    await answer(1000);
    await logIn();
    expect(await asksAt(400)).toEqual([false]);
  });

  test("has one request at a time, and none while it is not due", async () => {
    expect(tickets.renewIfDue("b")).toBe(tickets.renewIfDue("b")!);
    await answer(1000);
    expect(tickets.renewIfDue("b")).toBeUndefined();
  });

  test("is renewed at most once a second when its end is near", async () => {
    await asksAt(0);
    await answer(1.5);
    expect(await asksAt(0.999, 1)).toEqual([false, true]);
  });

  test("is asked for at most every 5 s while logins lack it", async () => {
    await asksAt(0);
    await answer();
    await expectFailure(logIn(), "no KDC");
    expect(threads).toHaveLength(1);
    expect(await asksAt(5)).toEqual([true]);
  });

  test("is asked for again after 30 s if it has arrived expired", async () => {
    await asksAt(0);
    await answer(0);
    expect(await asksAt(29, 30)).toEqual([false, true]);
  });

  test.each([[undefined, "no KDC"], [1000, "has expired"]])(
    "never reaches the library once it has expired, which would then ask the KDC: %p",
    async (next, reason) => {
      await asksAt(0);
      await answer(1000);
      clock.nowMs = 1_000_000;
      const login = logIn().catch((error: Error) => error.message);
      await answer(next);
      expect(await login).toContain(reason);
      expect(used).toEqual([]);
    },
  );

  test.each([
    ["no memory", (thread: FakeThread) => thread.onerror!({ message: "no memory" })],
    ["has exited", (thread: FakeThread) => thread.dispatchEvent(new Event("close"))],
  ])("is asked for again after its thread has ended without an answer: %s", async (reason, end) => {
    const login = logIn().catch((error: Error) => error.message);
    await new Promise(setImmediate);
    end(threads[0]);
    expect(await login).toContain(reason);
    expect(await asksAt(30)).toEqual([true]);
    expect(threads[1]).toMatchObject({ target: "b", principal: "a", keyTab: "/k" });
  });
});

test.each([["b", 1, 100], [anyServer, 0, 1000]])(
  "a request for %p takes %d steps, and lasts as long as its ticket",
  (target, steps, seconds) => {
    const context = { step: mock(), close: mock(), lifetimeSeconds: 100 };
    spyOn(Date, "now").mockReturnValue(0);
    spyOn(gssapi, "fillCache").mockReturnValue(1000);
    spyOn(gssapi, "createCachedInitiator").mockReturnValue(context as never);
    expect(getTicket(JSON.stringify({ target, cache: "c" }))).toEqual({ expiresAtMs: 1000 * (seconds - 1) });
    expect([context.step.mock.calls.length, context.close.mock.calls.length]).toEqual([steps, steps]);
  },
);

describe("a server's start", () => {
  function prepare(lines: string, defaultRealm?: string) {
    const variables: Record<string, string> = {};
    spyOn(libc, "setLibcVariable").mockImplementation((name, value) => void (variables[name] = value));
    spyOn(gssapi, "findRealm").mockImplementation((principal) => {
      const realm = principal.split("@")[1] ?? defaultRealm;
      if (realm === undefined) throw new GssError("no default realm");
      return realm;
    });
    const files = { jaas: 'Server { Krb5LoginModule required principal="z/a@HERE"; };' };
    const notices = prepareKerberos(load({ cfg: `dataDir=/data\nclientPort=1\n${lines}\n`, files }).config);
    return { variables, notices };
  }
  const jaas = "java.security.auth.login.config=jaas\n";

  test("sets variables for the library and for workers, unless they are set or it has no Kerberos", () => {
    for (const name of ["KRB5_CONFIG", "KRB5RCACHEDIR"]) delete process.env[name];
    const file = "java.security.krb5.conf=/";
    expect(prepare(file).variables).toEqual({});
    const { variables } = prepare(jaas + file);
    expect(Object.keys(variables)).toEqual(["KRB5RCACHEDIR", "KRB5_CONFIG"]);
    expect(process.env).toMatchObject(variables);
    expect(prepare(jaas + file)).toEqual({ variables: {}, notices: [] });
    process.env.KRB5_CONFIG = "/other";
    expect(prepare(jaas + file).notices).toMatchObject([{ fields: { reason: "KRB5_CONFIG names /other" } }]);
  });

  test("warns of a krb5.conf that does not exist, and does not use it", () => {
    delete process.env.KRB5_CONFIG;
    const { variables, notices } = prepare(`${jaas}java.security.krb5.conf=/no/such/file`);
    expect(variables).not.toHaveProperty("KRB5_CONFIG");
    expect(notices).toMatchObject([{ fields: { reason: "/no/such/file does not exist" } }]);
  });

  test("puts the replay cache into memory, or into dataDir if that takes no writes", () => {
    const chooseDirectory = () => {
      const probe = fs.mkdtempDisposableSync(`${makeTempDir()}/`);
      spyOn(fs, "mkdtempDisposableSync").mockReturnValueOnce(probe);
      delete process.env.KRB5RCACHEDIR;
      return [prepare(jaas).variables.KRB5RCACHEDIR, fs.existsSync(probe.path)];
    };
    expect(chooseDirectory()).toEqual(["/dev/shm", false]);
    spyOn(fs, "writeFileSync").mockImplementation(() => {
      throw new Error("ENOSPC");
    });
    expect(chooseDirectory()).toEqual(["/data", false]);
  });

  test.each([
    ["kerberos.removeRealmFromPrincipal=true", "OTHER", 1],
    ["kerberos.removeHostFromPrincipal=true", "OTHER", 1],
    ["kerberos.removeHostFromPrincipal=true", "HERE", 0],
    ["kerberos.removeHostFromPrincipal=true", undefined, 0],
    ["kerberos.removeHostFromPrincipal=true\nsecurity.auth_to_local=RULE:[1:$1]", "OTHER", 0],
    ["", "OTHER", 0],
  ])("warns only if DEFAULT shortens other names than in Apache: %j in %p", (lines, defaultRealm, count) => {
    expect(prepare(jaas + lines, defaultRealm).notices).toHaveLength(count);
  });
});

test("clearing a ticket's key version changes nothing else, and leaves other tokens alone", () => {
  const der = (tag: string, ...parts: string[]) =>
    tag + (parts.join("").length / 2).toString(16).padStart(2, "0") + parts.join("");
  const makeToken = (version: string) => {
    const encrypted = der("30", der("a0", "020112"), der("a1", der("02", version)), der("a2", "0401ff"));
    const ticket = der("61", der("30", der("a0", "020105"), der("a1", "1b0152"), der("a3", encrypted)));
    const request = der("6e", der("30", der("a1", "02010e"), der("a3", ticket), der("a4", "0401ff")));
    return Uint8Array.fromHex(der("60", "06092a864886f712010202", "0100", request));
  };
  const token = makeToken("012c");
  expect(clearKeyVersion(token)).toEqual(makeToken("0000"));
  expect(token).toEqual(makeToken("012c"));
  for (const other of [token.subarray(0, 30), new Uint8Array(0)]) {
    expect(clearKeyVersion(other)).toEqual(other);
  }
});
