/** The figures of a lock with many connections, in virtual time. */
import { expect, test } from "bun:test";
import { pickCases } from "../../../kit/runner/quick_run.ts";
import { serverA, serverB } from "./_modelled_run.ts";
import { runVirtually } from "./_virtual_run.ts";

/** A hand-over is a delete, a list and a read: 50 ms. So each of 20 connections waits for about 1 s. */
const server = { serviceMs: 0, readMs: 5, writeMs: 40 };

async function run(flags: string) {
  const { code, report } = await runVirtually(`--mix lock --connections 20 ${flags}`, [server]);
  expect(code).toBe(0);
  const advice = /measure with (--warmup \d+s)/.exec(report.answer.join())?.[1];
  return { result: report.results.at(-1)!, advice, answer: report.answer };
}

test.each(pickCases<[string, RegExp]>([
  ["--warmup 100ms --duration 400ms", /^Only 11 of 20 connections got the lock, so the waits are too low\.$/],
  ["--warmup 0 --ops 5", /^Only 5 of 20 connections got the lock/],
  ["--warmup 0 --duration 1200ms", /^Most waits were measured before .* so the waits are too low\.$/],
  ["--warmup 0 --duration 1200ms --connections 15,20", /^Only \d+ of 20 connections got the lock/],
]))(
  "%s says that the waits are too low, and advises a warm-up that gives the true ones",
  async (flags, remark) => {
    const short = await run(flags);
    expect(short.result.remarks).toContainEqual(expect.stringMatching(remark));
    expect(short.result.all.p50Ms).toBeLessThan(800);

    const { result, advice } = await run(`${flags} ${short.advice}`);
    expect([result.remarks.filter((text) => text.includes("waits")), advice]).toEqual([[], undefined]);
    expect(result.all.p50Ms).toBeWithin(900, 1000);
  },
);

test.each([
  "--warmup 0 --duration 3s",
  "--warmup 0 --ops 1 --connections 1",
])("%s has true waits, and no remark on them", async (flags) => {
  const { result, advice } = await run(flags);
  expect([result.remarks.filter((text) => text.includes("waits")), advice]).toEqual([[], undefined]);
});

test("herd-lock gets the remark, but no warm-up is advised, since none makes that lock fair", async () => {
  const { result, advice, answer } = await run("--mix herd-lock --warmup 0 --duration 500ms");
  expect(result.remarks).toContainEqual(expect.stringMatching(/^Only \d+ of 20 connections got the lock/));
  expect(advice).toBeUndefined();
  expect(answer).toContainEqual(expect.stringContaining("herd-lock has no queue"));
});

test("--ops has the rate and the watch events of a hand-over, though the queue of the warm-up goes first", async () => {
  const { result } = await run("--warmup 200ms --ops 5");
  expect(result.all.count).toBe(5);
  expect(result.all.opsPerSecond).toBeWithin(19, 21);
  expect(result.watchEventsPerHandOver).toBeWithin(0.9, 1.1);
  expect(result.longestSilenceMs).toBeLessThan(60);
});

test("no warm-up is advised if a connection missed the lock in one that was long enough", async () => {
  const { report } = await runVirtually(
    `-s ${serverA},${serverB} --mix lock --connections 10 --warmup 1s --duration 500ms`,
    [server, { ...server, hangsMs: [0, 5000] }],
  );
  expect(report.results[0].remarks).toContain(
    "Only 5 of 10 connections got the lock, so the waits are too low.",
  );
  expect(report.answer.join()).not.toContain("--warmup");
});
