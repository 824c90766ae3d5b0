import { expect, test } from "bun:test";
import { Chance } from "../../kit/chance.ts";
import { Scheduler } from "../../kit/scheduler.ts";
import { type Endpoint, Pipe } from "../../kit/sim_connection.ts";

test("bytes that wait for a reader keep the time at which they were written", () => {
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
  const pipe = new Pipe(parts, writer, reader);
  pipe.write(new Uint8Array(25), 0);
  scheduler.at(300, () => pipe.retry(0));
  scheduler.run(1000);
  expect(sentTimes).toEqual([0, 0, 0]);
});
