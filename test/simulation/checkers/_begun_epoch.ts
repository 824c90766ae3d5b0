import type { TraceEvent } from "../../../src/base/trace.ts";
import { epochOf } from "../../../src/protocol/zxid.ts";

/** @returns The epoch that a leader has begun by this event: it has stored it, or tells a learner to. */
export function begunEpoch(event: TraceEvent): number | undefined {
  if (event.kind === "currentEpoch") return event.epoch;
  return event.kind === "send" && event.packet === "NEWLEADER" ? epochOf(event.zxid) : undefined;
}
