import { expect, test } from "bun:test";
import { EnsembleWatch } from "../../../../cli/console/ensemble_watch.ts";

const notServing = "This ZooKeeper instance is not currently serving requests\n";
const waiting =
  "zk_waiting_reason\tit waits for server 3\nzk_waiting_has\tan empty disk\nzk_waiting_next\tstart server 3\n";

test.each([
  ["serves nobody", notServing, notServing + waiting],
  ["is read-only", "Mode: read-only\nZxid: 0x1\n", `zk_server_state\tread-only\n${waiting}`],
])("the console shows why a server %s, and what comes next", async (_what, srvr, mntr) => {
  const seen = Promise.withResolvers<void>();
  const watch = new EnsembleWatch(
    [{ host: "zk1", port: 2181 }],
    null,
    (_server, word) => Promise.resolve({ kind: "text", text: word === "srvr" ? srvr : mntr }),
    seen.resolve,
  );
  watch.start();
  await seen.promise;
  watch.stop();
  expect(watch.view(0).servers[0].problem).toContain(
    "it waits for server 3. It has an empty disk. Next: start server 3",
  );
});
