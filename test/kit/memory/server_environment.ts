import type { Clock } from "../../../src/base/clock.ts";
import type { Disk } from "../../../src/base/disk.ts";
import { silentLogger } from "../../../src/base/log.ts";
import type { Network } from "../../../src/base/network.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { packerFor } from "../../../src/io/disk/packers.ts";
import { systemHasher } from "../../../src/io/system_hasher.ts";
import type { RunningServer, ServerEnvironment } from "../../../src/server/server.ts";
import { ZnodeStore } from "../../../src/tree/znode_store.ts";
import { stillClock } from "./manual_clock.ts";
import type { MemoryDisk } from "./memory_disk.ts";

/**
 * @returns The environment of a server under test, with the test's clock, disk and network in place of the
 *   machine's.
 */
export function makeEnvironment(
  parts: { clock: Clock; disk: Disk; network: Network; seed: number },
): ServerEnvironment {
  const { seed, ...given } = parts;
  const random = seededRandom(seed);
  return {
    ...given,
    hasher: systemHasher,
    random,
    logger: silentLogger,
    process: {
      version: "test",
      environment: () => [],
      openFiles: () => 0,
      openFilesMax: () => 0,
      cpuSeconds: () => 0,
      residentBytes: () => 0,
    },
    lockHolder: { identity: "1 a", isRunning: () => true, identifyDirectory: () => "here" },
    absolutePath: (path) => path,
    makeStore: (ownerRules) => new ZnodeStore({ ownerRules, random }),
    packerFor,
  };
}

/** Lets the disk finish its work until the promise has ended. */
export async function workUntil<T>(disk: MemoryDisk, promise: Promise<T>): Promise<T> {
  let hasEnded = false;
  void Promise.allSettled([promise]).then(() => hasEnded = true);
  for (; !hasEnded; await Bun.sleep(0)) disk.settle();
  return promise;
}

export function stopOn(disk: MemoryDisk, server: RunningServer): Promise<void> {
  return workUntil(disk, server.stop());
}

/** A network without other machines. */
const noNetwork: Network = {
  listen: () => Promise.reject(new Error("no port")),
  dial: () => Promise.reject(new Error("there is no other machine")),
};

/** @returns The environment of a server for tests of what it does with its disk. */
export function environmentWithDisk(disk: Disk): ServerEnvironment {
  return makeEnvironment({ clock: stillClock, disk, network: noNetwork, seed: 1 });
}
