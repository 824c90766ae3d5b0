import { expect, test } from "bun:test";
import { SystemClock } from "../../../src/io/system_clock.ts";
import { runProcess } from "../../kit/processes/process.ts";

test("monotonic time does not go back, and wall time is the machine's", () => {
  const clock = new SystemClock();
  let last = clock.monotonicMs();
  for (let count = 0; count < 1000; count++) {
    const now = clock.monotonicMs();
    expect(now).toBeGreaterThanOrEqual(last);
    last = now;
  }
  const before = Date.now();
  const wall = clock.wallMs();
  expect(wall).toBeGreaterThanOrEqual(before);
  expect(wall).toBeLessThanOrEqual(Date.now());
});

test("a timer fires once, and never before its time", async () => {
  const clock = new SystemClock();
  for (const delayMs of [-5, 0, 0.4, 1, 3.7]) {
    const start = clock.monotonicMs();
    let fired = 0;
    await new Promise<void>((resolve) =>
      clock.setTimer(delayMs, () => {
        fired++;
        resolve();
      })
    );
    expect(clock.monotonicMs() - start).toBeGreaterThanOrEqual(delayMs);
    expect(fired).toBe(1);
  }
});

test("a delay below zero gives no warning of the runtime", async () => {
  const warnings: string[] = [];
  const onWarning = (warning: Error) => void warnings.push(warning.name);
  process.on("warning", onWarning);
  await new Promise<void>((resolve) => new SystemClock().setTimer(-5, resolve));
  await new Promise((resolve) => setImmediate(resolve));
  process.off("warning", onWarning);
  expect(warnings).toEqual([]);
});

test("a cancelled timer does not fire, and cancelling late does no harm", async () => {
  const clock = new SystemClock();
  const fired: string[] = [];
  const cancelled = clock.setTimer(1, () => fired.push("cancelled"));
  cancelled.cancel();
  await new Promise<void>((resolve) => {
    const late = clock.setTimer(5, () => {
      fired.push("late");
      late.cancel();
      resolve();
    });
  });
  expect(fired).toEqual(["late"]);
});

test("a delay longer than the runtime's timers reach does not fire at once", async () => {
  const clock = new SystemClock();
  let fired = false;
  const far = clock.setTimer(2 ** 40, () => fired = true);
  await new Promise<void>((resolve) => clock.setTimer(5, resolve));
  far.cancel();
  expect(fired).toBe(false);
});

test("endOfTurn() calls run after microtasks, in order; one from within such a call runs in the next turn", async () => {
  const clock = new SystemClock();
  const seen: string[] = [];
  await new Promise<void>((resolve) => {
    clock.endOfTurn(() => {
      seen.push("first");
      clock.endOfTurn(() => {
        seen.push("next turn");
        resolve();
      });
    });
    clock.endOfTurn(() => seen.push("second"));
    queueMicrotask(() => queueMicrotask(() => seen.push("microtask")));
    seen.push("now");
  });
  expect(seen).toEqual(["now", "microtask", "first", "second", "next turn"]);
});

test("timers and clocks that a test has faked are not used", async () => {
  // In this process, timers that other test files have left would call the fakes.
  const script = `
    import { SystemClock } from ${JSON.stringify(import.meta.resolve("../../../src/io/system_clock.ts"))};
    const clock = new SystemClock();
    const fail = () => {
      throw new Error("a fake was called");
    };
    const fakes = { setTimeout: fail, clearTimeout: fail, setImmediate: fail };
    Object.assign(globalThis, fakes, { performance: { now: fail }, Date: { now: fail } });
    clock.setTimer(1, fail).cancel();
    await new Promise((resolve) => clock.setTimer(1, () => clock.endOfTurn(resolve)));
    console.log(String(clock.wallMs() > clock.monotonicMs()));`;
  expect(await runProcess([process.execPath, "-e", script])).toMatchObject({ code: 0, out: "true\n" });
});
