import { expect, test } from "bun:test";
import { Chance } from "../../kit/chance.ts";
import { Scheduler } from "../../kit/scheduler.ts";
import { type Endpoint, Pipe } from "../../kit/sim_connection.ts";

/** Makes a pipe whose reader begins to read after 300 ms. */
function makePipe() {
  const scheduler = new Scheduler();
  const parts = {
    scheduler,
    chance: new Chance(1),
    settings: { windowBytes: 10, splitChance: 0, dripChance: 0 },
    link: { isCut: false, latencyMs: 1, usualLatencyMs: 1, jitterMs: 0, waiting: new Set<Pipe>() },
  };
  const sentTimes: number[] = [];
  const writer = { onAllSent() {} } as Endpoint;
  const reader = {
    mayArrive: (_: Pipe) => scheduler.nowMs >= 300,
    onBytes: (_: Uint8Array, sentMs: number) => void sentTimes.push(sentMs),
  } as Endpoint;
  reader.outgoing = new Pipe(parts, reader, writer);
  return { scheduler, sentTimes, pipe: new Pipe(parts, writer, reader) };
}

test("bytes that wait for a reader keep the time at which they were written", () => {
  const { scheduler, sentTimes, pipe } = makePipe();
  pipe.write(new Uint8Array(25), 0);
  scheduler.at(300, () => pipe.retry(0));
  scheduler.run(1000);
  expect(sentTimes).toEqual([0, 0, 0]);
});

test("a pipe notices a cut although its window is full", () => {
  const { scheduler, pipe } = makePipe();
  pipe.write(new Uint8Array(25), 0);
  scheduler.run(100);
  expect(pipe.wasCut).toBe(false);
  pipe.link.isCut = true;
  pipe.write(new Uint8Array(1), 100);
  expect(pipe.wasCut).toBe(true);
});
