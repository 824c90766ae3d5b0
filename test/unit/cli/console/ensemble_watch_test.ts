import { expect, test } from "bun:test";
import { EnsembleWatch } from "../../../../cli/console/ensemble_watch.ts";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { until } from "../../../kit/wait.ts";

const notServing = "This ZooKeeper instance is not currently serving requests\n";
const waiting =
  "zk_waiting_reason\tit waits for server 3\nzk_waiting_has\tan empty disk\nzk_waiting_next\tstart server 3\n";

async function viewOf(srvr: string, mntr: string) {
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
  return watch.view(0).servers[0];
}

test.each([notServing, "Mode: follower\nZxid: 0x1\n"])("the console shows a sickness: %#", async (srvr) => {
  const { sickness } = await viewOf(`${srvr}Sickness: disk; an fsync took 2.0 s\n`, "");
  expect(sickness).toEqual({
    cause: "disk",
    text: expect.stringContaining("an fsync took 2.0 s. Next: look"),
  });
});

test.each([
  ["serves nobody", notServing, notServing + waiting],
  ["is read-only", "Mode: read-only\nZxid: 0x1\n", `zk_server_state\tread-only\n${waiting}`],
])("the console shows why a server %s, and what comes next", async (_what, srvr, mntr) => {
  expect((await viewOf(srvr, mntr)).problem).toContain(
    "it waits for server 3. It has an empty disk. Next: start server 3",
  );
});

test.each([
  ["zk_digest_differs\t1\n", expect.stringMatching(/^its digest has differed .* Next: save a backup/)],
  ["zk_digest_differs\t1\nzk_digest_differs_worker_2\t1\n", expect.stringContaining("worker 2")],
  ["zk_digest_differs\t0\n", null],
])("the console shows a digest mismatch for as long as it lasts: %j", async (mntr, expected) => {
  expect((await viewOf("Mode: follower\nZxid: 0x1\n", mntr)).mismatch).toEqual(expected);
  expect((await viewOf(notServing, notServing + mntr)).mismatch).toEqual(expected);
});

slowTest("the console ends the mismatch of an Apache leader if a follower has none", async () => {
  let writes = 0;
  const addresses = ["leader", "follower"].map((host) => ({ host, port: 2181 }));
  const watch = new EnsembleWatch(addresses, null, ({ host }, word) => {
    const mntr = `zk_digest_mismatches_count\t${host === "leader" ? 3 : 0}\n` +
      `zk_cnt_app_write_per_namespace\t${++writes}\n`;
    return Promise.resolve({ kind: "text", text: word === "srvr" ? `Mode: ${host}\nZxid: 0x1\n` : mntr });
  }, () => {});
  watch.start();
  watch.pollFaster();
  await until("the mismatch to end", () => {
    const [{ state, mismatch }] = watch.view(0).servers;
    return state === "leader" && mismatch === null;
  }).finally(() => watch.stop());
});
