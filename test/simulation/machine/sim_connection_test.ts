import { expect, test } from "bun:test";
import { Chance } from "../../kit/memory/chance.ts";
import { Scheduler } from "./scheduler.ts";
import { type Endpoint, Pipe } from "./sim_connection.ts";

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
  reader.outgoing = new Pipe({ ...parts, link: { ...parts.link, waiting: new Set() } }, reader, writer);
  return { scheduler, sentTimes, back: reader.outgoing, pipe: new Pipe(parts, writer, reader) };
}

test("bytes that wait for a reader keep the time at which they were written", () => {
  const { scheduler, sentTimes, pipe } = makePipe();
  pipe.write(new Uint8Array(25), 0);
  scheduler.at(300, () => pipe.retry(0));
  scheduler.run(1000);
  expect(sentTimes).toEqual([0, 0, 0]);
});

test.each(["bytes", "acks"])(
  "a pipe counts the time for which a cut holds up its %s, and no longer",
  (held) => {
    const { scheduler, pipe, back } = makePipe();
    const { link } = held === "bytes" ? pipe : back;
    scheduler.at(400, () => {
      link.isCut = true;
      pipe.write(new Uint8Array(25), 400);
    });
    scheduler.at(421, () => {
      expect(pipe.cutMs).toBe(20);
      link.isCut = false;
      pipe.retry(0);
    });
    scheduler.at(900, () => pipe.write(new Uint8Array(1), 900));
    scheduler.run(1000);
    expect([pipe.isEmpty, pipe.cutMs]).toEqual([true, 20]);
  },
);
