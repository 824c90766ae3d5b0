import { expect, test } from "bun:test";
import { isNumeric } from "../../../src/base/host.ts";
import { HostNames } from "../../../src/base/host_names.ts";
import { ManualClock } from "../../kit/memory/manual_clock.ts";

const settle = () => new Promise((done) => setImmediate(done));

/** The test answers the lookups. 10.0.0.1 is silent, 10.0.0.2 refuses, and other addresses connect. */
async function setUp(known: string[] = []) {
  const clock = new ManualClock();
  const lookups: PromiseWithResolvers<string[]>[] = [];
  const names = new HostNames(() => lookups[lookups.push(Promise.withResolvers()) - 1].promise, clock);
  const answer = async (result: string[] | string) => {
    await settle();
    const { resolve, reject } = lookups.shift()!;
    if (typeof result === "string") reject(Object.assign(new Error(result), { code: result }));
    else resolve(result);
    await settle();
  };
  const pass = async (ms: number) => {
    const untilMs = clock.nowMs + ms;
    do await settle(); while (clock.fireNext(untilMs));
    clock.nowMs = untilMs;
  };
  const dial = (host = "zk") =>
    names.dial(host, 2888, 5000, (address, _timeoutMs, signal) =>
      new Promise<string>((resolve, reject) => {
        if (address === "10.0.0.1") signal.onabort = reject;
        else if (address === "10.0.0.2") reject(new Error("refused"));
        else resolve(address);
      })).catch((error: Error) => error.message);
  if (known.length > 0) {
    names.refresh("zk");
    await answer(known);
  }
  return { clock, names, lookups, answer, pass, dial };
}

test("a known address is dialled at once, and all dials share one lookup", async () => {
  const { clock, dial, lookups } = await setUp(["10.0.0.2", "10.0.0.3"]);
  expect([await dial(), await dial(), await dial("10.0.0.9")]).toEqual(["10.0.0.3", "10.0.0.3", "10.0.0.9"]);
  expect([lookups.length, clock.timers.size]).toEqual([1, 0]);
});

test.each(["10.0.0.1", "10.0.0.2"])("a dial changes over from %s to the new address", async (old) => {
  const { dial, answer } = await setUp([old]);
  const dialled = dial();
  await answer(["10.0.0.3"]);
  expect(await dialled).toBe("10.0.0.3");
});

test("a name is looked up again while its old address is silent", async () => {
  const { dial, answer, pass } = await setUp(["10.0.0.1"]);
  const dialled = dial();
  await answer("ENOTFOUND");
  await pass(200);
  await answer(["10.0.0.3"]);
  expect(await dialled).toBe("10.0.0.3");
});

test("only the first refusal waits a moment for a lookup that hangs", async () => {
  const { dial, pass } = await setUp(["10.0.0.2"]);
  const first = dial();
  await pass(200);
  expect([await first, await dial()]).toEqual(["refused", "refused"]);
});

test("a dial that fails names the error of each address", async () => {
  const { names, answer } = await setUp(["10.0.0.3", "::1"]);
  const dialled = names.dial("zk", 2888, 5000, (address) => Promise.reject(new Error(`${address} fails`)))
    .catch(({ message }) => message);
  await answer(["10.0.0.3", "::1"]);
  expect(await dialled).toBe("10.0.0.3 fails; ::1 fails");
});

test("a dial without any address names the lookup as the cause", async () => {
  const { dial, answer, pass } = await setUp();
  const hanging = dial();
  await pass(5000);
  expect(await hanging).toBe("Cannot connect to zk:2888: the DNS lookup failed: no answer within 2000 ms");
  const failing = dial();
  await answer("EAI_AGAIN");
  expect(await failing).toEndWith("the DNS lookup failed: the name service failed (EAI_AGAIN)");
});

test("a certificate's name keeps its address while DNS is down, but not once DNS has dropped it", async () => {
  const { names, answer } = await setUp(["10.0.0.3"]);
  for (const [code, addresses] of [["EAI_AGAIN", ["10.0.0.3"]], ["ENOTFOUND", []]] as const) {
    const found = Promise.all([names.resolveOrEmpty("zk"), names.resolve("zk")]);
    await answer(code);
    expect(await found).toEqual([addresses, ["10.0.0.3"]]);
  }
});

test.each([["::1", true], ["127.0.0.1", true], ["127.0.0.1.example", false]])(
  "%s needs no lookup: %p",
  (host, isAddress) => expect(isNumeric(host)).toBe(isAddress),
);
