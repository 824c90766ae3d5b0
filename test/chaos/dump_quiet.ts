/** Stops the load and reads the trees of all servers, for the checkers. */
import { within } from "../kit/wait.ts";
import type { Znodes } from "../simulation/checkers/equal_trees.ts";
import { dumpTree } from "./dump.ts";
import { insist } from "./insist.ts";
import type { LoadClient } from "./load_client.ts";
import { outliveSessions } from "./outlive_sessions.ts";
import type { Recording } from "./recording.ts";

/** What {@link dumpQuiet} needs. */
export interface QuietOptions {
  /** `host:port` of each server; the first is server 1. */
  readonly addresses: readonly string[];
  readonly clients: readonly LoadClient[];
  readonly recording: Recording;
  /** Parent of the ephemerals. */
  readonly ephemerals: string;
  /** Time limit for each step, in ms. */
  readonly stepMsMax: number;
}

/** Attempts to read the trees while sessions still expire. */
const attemptsMax = 5;

/** Reads every server's tree while no session ends: on a busy machine one may still expire. */
export async function dumpQuiet(options: QuietOptions): Promise<ReadonlyMap<number, Znodes>> {
  const { addresses, clients, recording, ephemerals, stepMsMax } = options;
  await within("the answers to all requests", Promise.all(clients.map((one) => one.stop())), stepMsMax);
  const liveCount = async () => {
    await Promise.all(
      clients.map((one) => insist(stepMsMax, "a round trip of every live session", () => one.settle())),
    );
    return recording.live.length;
  };
  for (let attempt = 1;; attempt++) {
    const before = await liveCount();
    await outliveSessions({
      servers: addresses.join(","),
      folder: ephemerals,
      recording,
      waitMsMax: stepMsMax,
    });
    const trees = new Map<number, Znodes>();
    for (const [index, address] of addresses.entries()) {
      const server = index + 1;
      trees.set(server, await insist(stepMsMax * 2, `a dump of server ${server}`, () => dumpTree(address)));
    }
    if (await liveCount() === before || attempt === attemptsMax) return trees;
  }
}
