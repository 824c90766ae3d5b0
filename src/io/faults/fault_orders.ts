/**
 * The faults that a local ensemble gives to one of its servers. The orders are lines on the server's standard
 * input, so only the process that started it can give them: `cut`, `heal` and `slow MILLISECONDS`. `stop`
 * stands for SIGTERM, which Windows cannot send.
 */
import { createInterface } from "node:readline";
import type { ServerEnvironment } from "../../server/environment.ts";
import { CuttableNetwork } from "./cuttable_network.ts";
import { watchParentPipe } from "../process/parent_process.ts";
import type { PeerDistance } from "./peer_distance.ts";
import { FsyncDelay } from "./slow_disk.ts";

/** @returns The same environment, with a disk and a peer network whose faults are controlled by stdin. */
export function withFaultInjection(world: ServerEnvironment, distance?: PeerDistance): ServerEnvironment {
  const delay = new FsyncDelay();
  let peers: CuttableNetwork | undefined;
  let isCut = false;
  createInterface({ input: process.stdin }).on("line", (line) => {
    if (line === "stop") return void process.emit("SIGTERM", "SIGTERM");
    const [, delayMs] = /^slow (\d{1,9})$/.exec(line) ?? [];
    if (delayMs !== undefined) return delay.set(Number(delayMs));
    isCut = line === "cut";
    peers?.setCut(isCut);
  });
  watchParentPipe();
  return {
    ...world,
    disk: delay.wrapDiskWithDelay(world.disk),
    peerNetwork: (memberHosts) => {
      peers = new CuttableNetwork(world.peerNetwork?.(memberHosts) ?? world.network, distance);
      peers.setCut(isCut);
      return peers;
    },
  };
}
