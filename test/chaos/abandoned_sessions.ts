/**
 * Sessions that are abandoned, as those of crashed clients are. Each leaves an ephemeral that the servers
 * have to delete.
 */
import { ZkError } from "../../mod.ts";
import type { Chance } from "../kit/memory/chance.ts";
import { RecordedClient } from "./recorded_client.ts";
import type { Recording } from "./recording.ts";

/** Settings of the sessions. */
export interface AbandonedOptions {
  /** `host:port` of each server. */
  readonly servers: readonly string[];
  /** Parent of the ephemerals. */
  readonly folder: string;
  readonly timeoutMs: number;
  readonly recording: Recording;
  readonly chance: Chance;
}

/** Opens and abandons sessions until `endMs`. */
export async function abandonSessions(options: AbandonedOptions, endMs: number): Promise<void> {
  for (let count = 1; performance.now() < endMs; count++) {
    await Bun.sleep(options.chance.whole(300, 1799));
    await abandonOne(options, `abandoned-${count}`);
  }
}

async function abandonOne(
  { servers, folder, timeoutMs, recording }: AbandonedOptions,
  value: string,
): Promise<void> {
  const client = new RecordedClient("abandoned", servers, { sessionTimeoutMs: timeoutMs }, recording);
  try {
    await client.zk.connected(timeoutMs);
    await client.zk.create(`${folder}/${value}`, value, { mode: "ephemeral" });
  } catch (error) {
    // There was no session, or no reply: the request may have been done.
    if (!(error instanceof ZkError)) throw error;
  }
  client.abandon();
}
