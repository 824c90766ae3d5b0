import { ConnectLoad } from "./connect_load.ts";
import type { Cue } from "./cue.ts";
import { FanOutLoad } from "./fan_out_load.ts";
import type { Worker } from "./load.ts";
import { LockLoad } from "./lock_load.ts";
import { MixLoad } from "./mix_load.ts";
import { getOperation } from "./operations.ts";
import type { BenchPlan, Share } from "./plan.ts";
import { WatchLoad } from "./watch_load.ts";

/**
 * Creates the load that a plan describes.
 *
 * @param say Sends messages to other workers.
 */
export function createLoad(plan: BenchPlan, share: Share, say: (cue: Cue) => void): Worker {
  switch (getOperation(plan.mix[0].operation).load) {
    case "connect":
      return new ConnectLoad(plan, share);
    case "lock":
      return new LockLoad(plan, share);
    case "watch":
      // The first worker measures all rounds. The others only set watches and report their events.
      return new (share.index === 0 ? FanOutLoad : WatchLoad)(plan, { ...share, ops: plan.ops }, say);
    case "mix":
      return new MixLoad(plan, share);
  }
}
