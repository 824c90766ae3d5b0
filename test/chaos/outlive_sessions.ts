import { connect } from "../../mod.ts";
import { until } from "../kit/wait.ts";
import { insist } from "./insist.ts";
import type { Recording } from "./recording.ts";

/** Where to look for the ephemerals of ended sessions, and for how long. */
export interface OutliveOptions {
  readonly servers: string;
  /** Parent of the ephemerals. */
  readonly folder: string;
  readonly recording: Recording;
  /** In ms. A new leader gives each session its full timeout. */
  readonly waitMsMax: number;
}

/**
 * Waits until the sessions of abandoned clients have expired. The checkers report those left after the time
 * limit.
 */
export async function outliveSessions(options: OutliveOptions): Promise<void> {
  const { servers, folder, recording, waitMsMax } = options;
  const live = new Set(recording.live.map(({ id }) => id));
  const countLeft = async () => {
    await using zk = await connect(servers, { connectTimeoutMs: 20_000 });
    await zk.sync("/");
    const { children } = await zk.getChildren(folder);
    const stats = await Promise.all(children.map((name) => zk.exists(`${folder}/${name}`)));
    return stats.filter((stat) => stat !== null && !live.has(stat.ephemeralOwner)).length;
  };
  const haveEnded = async () => await insist(waitMsMax, "a look at the ephemerals", countLeft) === 0;
  await until("abandoned sessions to expire", haveEnded, waitMsMax).catch(() => {});
}
