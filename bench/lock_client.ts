#!/usr/bin/env bun
/**
 * Zoon's side of `npm run bench:locks`, a process of its own as Curator's is
 * (test/interop/java/LockBench.java). For each line `MEASURE MILLISECONDS` on standard input it prints a line
 * `COUNT MILLISECONDS`.
 */
import { createInterface } from "node:readline";
import { connect, type ZooKeeper } from "../mod.ts";
import { Election } from "../src/recipes/election.ts";
import { Mutex } from "../src/recipes/mutex.ts";

const waiters = 50;
const address = process.argv[2];
const zk = await connect(address);
/** One for each waiter. They stay connected for later rounds. */
let clients: Promise<ZooKeeper[]> | null = null;

/** The lock goes from one waiter to the next. They share the clients. */
async function handovers(clients: readonly ZooKeeper[], path: string, endMs: number): Promise<number> {
  let count = 0;
  await Promise.all(Array.from({ length: waiters }, async (_, index) => {
    const mutex = new Mutex(clients[index % clients.length], path);
    while (performance.now() < endMs) {
      const lock = await mutex.acquire();
      count++;
      void lock.release();
    }
  }));
  return count;
}

const measures: Record<string, (endMs: number) => Promise<number>> = {
  async cycles(endMs) {
    const mutex = new Mutex(zk, "/bench/free");
    let count = 0;
    // A program need not wait for the release: what it asks for next comes after it. Curator's always waits.
    for (; performance.now() < endMs; count++) void (await mutex.acquire()).release();
    return count;
  },

  threads: (endMs) => handovers([zk], "/bench/threads", endMs),

  async clients(endMs) {
    clients ??= Promise.all(Array.from({ length: waiters }, () => connect(address)));
    return await handovers(await clients, "/bench/clients", endMs);
  },

  /**
   * The leader closes its session, and the next in line takes over: each time with a new session in the line.
   */
  async successions(endMs) {
    let leader = await connect(address);
    await new Election(leader, "/bench/leader", { layout: "latch" }).campaign();
    let count = 0;
    for (; performance.now() < endMs; count++) {
      const next = await connect(address);
      const election = new Election(next, "/bench/leader", { layout: "latch" });
      const elected = election.campaign();
      while ((await next.getChildren("/bench/leader")).children.length < 2) await Bun.sleep(1);
      await leader.close();
      await elected;
      leader = next;
    }
    await leader.close();
    return count;
  },
};

console.log("ready");
for await (const line of createInterface({ input: process.stdin })) {
  const [measure, ms] = line.split(" ");
  const startMs = performance.now();
  const count = await measures[measure](startMs + Number(ms));
  console.log(`${count} ${performance.now() - startMs}`);
}
for (const each of [zk, ...await clients ?? []]) await each.close();
