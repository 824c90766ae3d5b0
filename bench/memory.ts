#!/usr/bin/env bun
/** `npm run bench:memory`: the peak memory of three servers under leaks, floods and faults. Linux only. */
import { readFileSync, rmSync } from "node:fs";
import { sampleCfg } from "../test/kit/processes/ensemble.ts";
import { LocalEnsemble } from "../src/local_ensemble/local_ensemble.ts";
import { LocalServer, type ServerPlace } from "../src/local_ensemble/local_server.ts";
import { benchCommand, runBench } from "./command.ts";
import { tableText } from "./markdown.ts";
import { Clients } from "./memory/clients.ts";
import { type Load, loads } from "./memory/loads.ts";
import type { Rig } from "./rig.ts";

const sampleMs = 5;
const samplesPerQueueSample = 20;

/** @returns The memory of a server that the kernel cannot reclaim, in MiB; 0 if it does not run. */
function anonymousMib({ pid }: LocalServer): number {
  try {
    return Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}

/**
 * @returns Bytes in the kernel's queues of TCP connections, by local port. A container is charged for them.
 */
function readSocketQueues(): Map<number, number> {
  const queues = new Map<number, number>();
  const text = ["tcp", "tcp6"].map((name) => readFileSync(`/proc/net/${name}`, "utf8")).join("");
  for (const [, ...fields] of text.matchAll(/^ *\d+: \w+:(\w+) \w+:\w+ 01 (\w+):(\w+)/gm)) {
    const [port, unsent, unread] = fields.map((hex) => parseInt(hex, 16));
    queues.set(port, (queues.get(port) ?? 0) + unsent + unread);
  }
  return queues;
}

/** @returns The highest memory of any server, in MiB. @throws {Error} Not all servers serve afterwards. */
async function peakOf(rig: Rig, load: Load, memoryMib: number): Promise<number> {
  const command = (zooCfg: string) => [rig.binary, "server", zooCfg, "--faults-by-stdin"];
  const plan = { make: (place: ServerPlace) => new LocalServer(place, { command, hasInput: true }) };
  const dir = rig.directory("memory");
  // Long timeouts, so that only the memory budget ends a fault.
  const cfg = { ...sampleCfg(), silentLeaderMs: "0", maxClientCnxns: "0", maxMemoryBytes: `${memoryMib}m` };
  const ensemble = await LocalEnsemble.create([plan, plan, plan], { dir, cfg });
  const { members } = ensemble;
  let peaks = [0, 0, 0];
  let queues = new Map<number, number>();
  let samples = 0;
  const memoryOf = (member: LocalServer) => anonymousMib(member) + (queues.get(member.port) ?? 0) / 2 ** 20;
  const sampler = setInterval(() => {
    if (samples++ % samplesPerQueueSample === 0) queues = readSocketQueues();
    peaks = peaks.map((peak, at) => Math.max(peak, Math.round(memoryOf(members[at]))));
  }, sampleMs);
  try {
    const leader = await ensemble.start();
    const follower = members.find((member) => member !== leader)!;
    {
      using clients = new Clients(leader);
      await load.run({ clients, leader, follower });
    }
    await ensemble.settled(60_000, members);
    rig.say(`${load.about}, ${memoryMib} MiB: ${peaks.join(", ")} MiB; server ${leader.id} led`);
    return Math.max(...peaks);
  } catch (error) {
    throw new Error(`${load.about}: ${error}\n${await ensemble.describe()}`);
  } finally {
    clearInterval(sampler);
    await ensemble.destroy();
    rmSync(dir, { recursive: true, force: true });
  }
}

const name = "bench:memory";
const options = benchCommand(name, "Peak memory of three servers under leaks and faults.", Object.keys(loads))
  .option("--memory <list>", "maxMemoryBytes of each server, in MiB (default: 256,512,1024; quick: 256)")
  .parse().opts();

await runBench(name, options, async (rig) => {
  const sizes = options.memory?.split(",").map(Number) ?? (rig.quick ? [256] : [256, 512, 1024]);
  if (!sizes.every((size) => size > 0)) throw new Error("--memory takes numbers of MiB, such as 256,512");
  const figures: { about: string; peaksMib: number[] }[] = [];
  for (const [part, load] of Object.entries(loads)) {
    if (!rig.wants(part)) continue;
    const peaksMib = [];
    for (const size of sizes) peaksMib.push(await peakOf(rig, load, size));
    figures.push({ about: load.about, peaksMib });
  }
  const table = tableText(
    [
      "peak of `RssAnon` and the clients' socket queues in MiB, with a memory of",
      ...sizes.map((size) => `${size} MiB`),
    ],
    figures.map(({ about, peaksMib }) => [about, ...peaksMib.map(String)]),
  );
  return { pages: { "measurements.md": `${table}\n\n${rig.surroundings()}` }, figures };
});
