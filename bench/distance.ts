/** Three servers with distance between them. The packets of both sides pass through the same proxies. */
import { medianOf } from "../cli/bench/statistics.ts";
import { connect, type ZooKeeper } from "../mod.ts";
import { Mutex } from "../recipes.ts";
import { link } from "../src/local_ensemble/links.ts";
import { alternate, roundsOf, warmUp, warmUpLoad } from "./load.ts";
import { tableText } from "./markdown.ts";
import { rateRow, ratioCells, type Row } from "./ratio_table.ts";
import type { Rig } from "./rig.ts";
import { apacheVersion, loadedHeapMb, startEnsemble } from "./servers.ts";

const roundTripsMs = [2, 30];
const writers = "--mix set --connections 48";
/** A round takes the median of the samples that fit into this time, and of at least `samplesMin`. */
const roundMs = 500;
const samplesMin = 7;

type Servers = Awaited<ReturnType<typeof startEnsemble>>;

async function timeMs(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now();
  await work();
  return performance.now() - beganMs;
}

/** Each takes one sample, in ms. At followers, `other` is a client of the second follower. */
const latencies: Record<string, (client: ZooKeeper, other: ZooKeeper) => Promise<number>> = {
  "a write": (client) => timeMs(() => client.setData("/", "x")),
  "a `sync`": (client) => timeMs(() => client.sync("/")),
  "a lock's hand-over": async (client, other) => {
    const held = await new Mutex(client, "/lock").acquire();
    const next = new Mutex(other, "/lock").acquire();
    // Two reads after the waiter's znode is there, it has set its watch.
    while ((await other.getChildren("/lock")).children.length < 2) await other.sync("/");
    for (let reads = 0; reads < 2; reads++) await other.exists("/");
    const [ms] = await Promise.all([timeMs(() => next), held.release()]);
    await (await next).release();
    return ms;
  },
};

async function measureRound(
  { ensemble }: Servers,
  place: "a follower" | "the leader",
  takeSample: typeof latencies[string],
  lengthMs: number,
): Promise<number> {
  const leader = await ensemble.settled();
  const [one, two] = place === "the leader"
    ? [leader, leader]
    : ensemble.members.filter((each) => each !== leader);
  // Clients stay next to their server.
  await using client = await connect(`${one.host}:${one.port}`);
  await using other = await connect(`${two.host}:${two.port}`);
  const samples: number[] = [];
  for (
    const endMs = performance.now() + lengthMs;
    samples.length < samplesMin || performance.now() < endMs;
  ) {
    samples.push(await takeSample(client, other));
  }
  return medianOf(samples);
}

async function measureRows(rig: Rig, sides: [Servers, Servers], rounds: number): Promise<Row[]> {
  const rows: Row[] = [];
  for (const [name, takeSample] of Object.entries(latencies)) {
    for (const place of ["a follower", "the leader"] as const) {
      const measure = (side: Servers) => measureRound(side, place, takeSample, rig.quick ? 0 : roundMs);
      rows.push({ measure: `${name} at ${place}, ms`, values: await alternate(sides, rounds, measure) });
    }
  }
  const { values } = rateRow(writers, await roundsOf(rig, sides, writers, rounds));
  return [...rows, { measure: "writes per second, 48 clients", values }];
}

/** @returns The rows for each round trip, and their table in Markdown. */
export async function measureDistance(rig: Rig, rounds: number): Promise<{ rows: Row[][]; table: string }> {
  const options = { hasProxies: true, heapMb: loadedHeapMb, version: apacheVersion };
  await using zoon = await startEnsemble(rig, "zoon", options);
  await using apache = await startEnsemble(rig, "apache", options);
  rig.say("servers apart: warming up");
  await warmUp(rig, zoon, warmUpLoad, { secondsMin: 15, stepSeconds: 1 });
  await warmUp(rig, apache, warmUpLoad, { secondsMin: 60, stepSeconds: 6 });
  // The JVM has not yet compiled the code for syncs and watches.
  if (!rig.quick) await measureRows(rig, [zoon, apache], 2);
  const rows: Row[][] = [];
  for (const roundTripMs of roundTripsMs) {
    rig.say(`servers ${roundTripMs} ms apart`);
    for (const { ensemble: { ids, network } } of [zoon, apache]) {
      network.setDelay(new Set(ids.flatMap((from) => ids.map((to) => link(from, to)))), roundTripMs / 2);
    }
    rows.push(await measureRows(rig, [zoon, apache], rig.quick ? 2 : rounds));
  }
  const table = tableText(
    [
      `servers ${roundTripsMs.map((ms) => `${ms} ms`).join(" and ")} apart`,
      ...roundTripsMs.flatMap((ms) => [`${ms} ms: Zoon`, "Apache", "ratio"]),
    ],
    rows[0].map(({ measure }, at) => [measure, ...rows.flatMap((each) => ratioCells(each[at]))]),
  );
  return { rows, table };
}
