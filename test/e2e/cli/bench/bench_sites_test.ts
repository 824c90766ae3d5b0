/** Calibrates the sites of `zoon bench` with real servers. A round trip is far above any other wait. */
import { expect, test } from "bun:test";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import { patientFlags, startZoon } from "../../../kit/processes/zoon.ts";

const roundTripMs = 300;

async function bench(words: string): Promise<JsonReport["results"][number]> {
  const load =
    `--network-delay ${roundTripMs}ms --mix set --connections 5 --keys 1 --warmup 0 --ops 15 --json`;
  const run = startZoon([...`bench ${words} ${load}`.split(" "), ...patientFlags]);
  expect((await run.ended).code, run.err).toBe(0);
  return JSON.parse(run.out).results[0];
}

test.concurrent.each([
  ["--servers 3+2", [0, 0, 0, 1, 1]],
  ["--servers 2+3", [1, 1, 2, 2, 2]],
  ["--servers 2+2+1", [1, 1, 2, 2, 2]],
])("with %s, a write at each server takes %j round trips", async (words, roundTrips) => {
  const { servers, remarks } = await bench(words);
  expect(servers.map(({ writes }) => Math.floor(writes.p50Ms! / roundTripMs))).toEqual(roundTrips);
  expect(remarks.join()).not.toContain("The leader");
});

test("the user's preferredLeaders places the leader, and the report says where", async () => {
  const { remarks } = await bench("--servers 1+2 --set preferredLeaders=2");
  expect(remarks).toContain("The leader was not in site 1: server 2 in site 2 led.");
});
