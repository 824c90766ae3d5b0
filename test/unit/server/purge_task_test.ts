import { expect, test } from "bun:test";
import { makePurgeTask } from "../../../src/server/periodic/server_tasks.ts";
import type { Role } from "../../../src/serving/role.ts";

/** @returns The minutes of three hours at which a server purges, if it serves from this minute on. */
function purgesOf(servesFrom: number): number[] {
  const hub = { role: null as Role | null };
  const minutes: number[] = [];
  let minute = 0;
  const snapshots = {
    planFirstPurge: (_: unknown, done: (inMs: number) => void) => done(2000),
    purge: () => minutes.push(minute),
  };
  const chore = makePurgeTask(
    { keepSnapshots: 3, everyMs: 3_600_000 },
    { clock: { monotonicMs: () => 0 }, hub, snapshots },
  );
  for (; minute < 180; minute++) {
    if (minute >= servesFrom) hub.role = {} as Role;
    chore.run(minute * 60_000);
  }
  return minutes;
}

test("the first purge waits until the server serves, but no longer than an hour", () => {
  expect([0, 10, Infinity].map((minute) => purgesOf(minute))).toEqual([
    [1, 61, 121],
    [10, 70, 130],
    [60, 120],
  ]);
});
