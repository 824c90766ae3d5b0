import { failure } from "../../lib/kit/errors.ts";
import { awaitWithTimeout } from "../../lib/kit/await_with_timeout.ts";
import { defineCommand } from "../session/shell_command.ts";

/** Time limit of `sync` in ms (SyncCommand). */
const syncTimeoutMs = 30_000;

/** @see Apache's SyncCommand */
export const syncCommand = defineCommand({
  name: "sync",
  family: "ensemble",
  usage: "path",
  about: "Wait until this server has caught up with the leader",
  details: "Later reads see every write committed before the sync. The path does not matter.",
  operands: [{ name: "path", kind: "path" }],
  examples: ["sync /"],
  async run(call, { client }) {
    const path = call.text(0);
    const isSynced = await awaitWithTimeout(client.sync(path).then(() => true), syncTimeoutMs);
    if (!isSynced) throw failure("Sync has failed. No answer in 30 s", { code: "TIMEOUT", path });
    return { text: "Sync is OK", json: () => ({ path, synced: true }) };
  },
});
