/** A worker's digest mismatch is its server's. */
import { expect, spyOn, test } from "bun:test";
import { formatPrometheus } from "../../../src/admin/http/prometheus.ts";
import { DataTree } from "../../../src/tree/data_tree.ts";
import { flipDigest } from "../../kit/storage/bad_memory.ts";
import { Group } from "../../kit/serving/worker_group.ts";

/** Starts a server with two workers, and gives the second worker another digest. */
async function startWithWrongWorker(): Promise<Group> {
  const group = await Group.start(1);
  using loads = spyOn(DataTree.prototype, "beginLoad");
  await group.startWorker(2);
  const client = await group.session(0);
  expect(await askDigest(group, 0)).toEqual(["zk_digest_mismatches_count\t0"]);
  flipDigest(loads.mock.contexts.at(-1) as DataTree);
  await client.create("/a");
  return group;
}

async function askDigest(group: Group, index: number): Promise<string[]> {
  return (await group.ask(index, "mntr")).split("\n").filter((line) => line.includes("digest"));
}

const alarm = ["zk_digest_differs\t1", "zk_digest_differs_worker_2\t1", "zk_digest_mismatches_count\t1"];

test("each process of the server names the worker, in mntr and for Prometheus", async () => {
  const group = await startWithWrongWorker();
  for (const index of [0, 1, 2]) expect(await askDigest(group, index)).toEqual(alarm);
  let metrics = "";
  group.main.admin.status("mntr", (view) => metrics = formatPrometheus(view));
  await group.settle();
  expect(metrics).toContain("\nzoon_digest_differs 1.0\n");
  expect(metrics).toContain('\nzoon_worker_digest_differs{worker="2",} 1.0\n');
});

test("the alarm lasts while that worker does not answer, and ends when a right one replaces it", async () => {
  const group = await startWithWrongWorker();
  expect(await askDigest(group, 0)).toEqual(alarm);
  group.workers[2].stop();
  await group.settle();
  expect(await askDigest(group, 0)).toEqual(alarm);
  await group.startWorker(2);
  expect(await askDigest(group, 0)).toEqual(["zk_digest_differs\t0", "zk_digest_mismatches_count\t1"]);
});
