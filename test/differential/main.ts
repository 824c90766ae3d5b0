#!/usr/bin/env bun
/**
 * Sends one seeded random stream of requests to two ZooKeeper servers and compares every answer and event.
 */
import { parseArgs } from "node:util";
import { buildHere } from "../../packaging/executable/build.ts";
import { startPrepared } from "../conformance/settings.ts";
import type { Flavor, RunningServer } from "../kit/processes/server.ts";
import { compare, describe, type Side } from "./compare.ts";
import { askFlavor, flavors } from "../interop/target.ts";
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";

const help = `Usage: npm run test:differential -- [--seed N] [--requests N] [--a SERVER] [--b SERVER]

SERVER is ${flavors.join(", ")} (started here, empty),
or the HOST:PORT of an empty server that has extendedTypesEnabled, enforceQuota and the superDigest of super:test.

  --seed N       seed of the requests (default: random, and printed)
  --requests N   number of requests (default: 100000)
  --a SERVER     default apache-3.10
  --b SERVER     default zoon

Ends with exit code 1 at the first difference. test/differential/known.ts lists what is left out on purpose.

Example: npm run test:differential -- --seed 42 --requests 100000 --a apache-3.10 --b zoon`;

const { values } = parseArgs({
  options: {
    seed: { type: "string" },
    requests: { type: "string", default: "100000" },
    a: { type: "string", default: "apache-3.10" },
    b: { type: "string", default: "zoon" },
    help: { type: "boolean", short: "h", default: false },
  },
});
if (values.help) {
  console.log(help);
  process.exit(0);
}

const seed = values.seed === undefined ? Math.floor(Math.random() * 2 ** 31) : Number(values.seed);
const requests = Number(values.requests);
if (!Number.isSafeInteger(seed) || !Number.isSafeInteger(requests) || requests < 1) {
  console.error("--seed and --requests are whole numbers");
  process.exit(2);
}

/** Keeps servers from deleting containers and TTL znodes during a run. */
const calm = { "znode.container.checkIntervalMs": "86400000" };
/** Zoon checks each znode in memory before it enters a snapshot. */
const frequentSnapshots = { snapCount: "1000" };

// exit() also stops the servers that were started here.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => process.exit(130));

const started: RunningServer[] = [];

async function sideOf(spec: string): Promise<Side> {
  if (flavors.includes(spec as Flavor)) {
    if (spec === "zoon") buildHere();
    const server = await startPrepared(spec as Flavor, { properties: calm, cfg: frequentSnapshots });
    started.push(server);
    return server;
  }
  const at = spec.lastIndexOf(":");
  const target = { host: spec.slice(0, at), port: Number(spec.slice(at + 1)) };
  if (at < 1 || !Number.isInteger(target.port)) {
    throw new Error(`"${spec}" is neither ${flavors.join(", ")} nor HOST:PORT`);
  }
  return { ...target, flavor: await askFlavor(target) };
}

let code = 1;
try {
  const names: [string, string] = [values.a, values.b];
  const sides: [Side, Side] = [await sideOf(names[0]), await sideOf(names[1])];
  console.log(`seed ${seed}, ${requests} requests, a ${names[0]}, b ${names[1]}`);
  const began = performance.now();
  let told = 0;
  const outcome = await compare(sides, {
    seed,
    requests,
    tell: (done) => {
      if (done - told < 10_000) return;
      told = done;
      console.log(`${done} requests, no difference`);
    },
  });
  for (const [reason, times] of outcome.forgiven) console.log(`forgiven ${times} times: ${reason}`);
  for (const server of started.filter(({ flavor }) => flavor === "zoon")) {
    const mismatches = /digest_mismatches_count\t(\d+)/.exec(await fourLetterWord(server, "mntr"))?.[1];
    if (mismatches !== "0") throw new Error(`Zoon counts ${mismatches} digest mismatches`);
  }
  if (outcome.difference === undefined) {
    const seconds = ((performance.now() - began) / 1_000).toFixed(1);
    console.log(`equal: ${outcome.requests} requests in ${outcome.windows} windows, ${seconds} s`);
    code = 0;
  } else console.log(describe(outcome.difference, seed, requests, names));
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  for (const server of started) {
    const ended = await Promise.race([
      server.ended.then(({ code }) => `ended with ${code}`),
      Bun.sleep(500),
    ]);
    if (ended !== undefined) {
      console.error(`${server.flavor} ${ended}; its log ends:\n${server.log().slice(-3000)}`);
    }
  }
}
await Promise.all(started.map((server) => server.kill()));
process.exit(code);
