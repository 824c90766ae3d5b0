/** `zoon bench --watches`, and the servers' memory, with real servers. */
import { expect, test } from "bun:test";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import { readMemoryBytes } from "../../../../cli/bench/server_memory.ts";
import { fourLetterWord } from "../../../../src/local_ensemble/four_letter_word.ts";
import { startProcess } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { patientFlags, runZoon, startZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

/** A client of a stalled server keeps its connection, and so its watches. */
const patient = "--session-timeout 40s";

test("the server has connections × watches, also with more connections than the soft limit of files", async () => {
  await using server = await startServer({ cfg: { maxClientCnxns: "0", "4lw.commands.whitelist": "*" } });
  const words = `bench -s ${server.address} --connections 300 --watches 7 --mix get --rate 10 --duration 1h`;
  const run = startProcess([
    "sh",
    "-c",
    `ulimit -Sn 256 && exec "$0" ${words} ${patient} --ticks --json`,
    zoonBinary,
  ]);
  await run.until("a tick", () => run.out.includes('"tick"'));
  expect(await fourLetterWord(server, "mntr")).toContain("zk_watch_count\t2100\n");
  expect((await run.stop("SIGINT")).code).toBe(130);
  const [{ refreshes, servers }] = (JSON.parse(run.out.trim().split("\n").at(-1)!) as JsonReport).results;
  expect(refreshes!.stale).toBeNull();
  expect(servers[0].peakMemoryBytes).toBeWithin(10e6, 1.1 * readMemoryBytes(server.pid, "VmHWM"));
});

test("each worker's caches get the sets of all workers", async () => {
  const load = "--connections 4 --keys 10k --watches 10k --mix set --ops 4 --warmup 0 --workers 2 --seed 1";
  const run = startZoon([...`bench --servers 1 ${load} --json`.split(" "), ...patientFlags]);
  expect((await run.ended).code, run.err).toBe(0);
  expect(JSON.parse(run.out).results[0].refreshes).toMatchObject({ stale: 0, errors: {} });
});

test("a run fails at once if the servers have no memory for its watches", async () => {
  const load = "--connections 100 --keys 10k --watches 10k --depth 50 --ops 1";
  const { code, err } = await runZoon(`bench --servers 1 --set maxMemoryBytes=256m ${load} ${patient}`);
  // The caches fill one at a time, and none begins after a refusal. All of them would get 800,000 refusals.
  expect(Number(/refused ([\d,]+)/.exec(err)?.[1].replaceAll(",", "")), err).toBeLessThan(20_000);
  expect([code, err]).toEqual([
    1,
    expect.stringMatching(/refused .* with a watch \(SYSTEMERROR\).*lower --watches/),
  ]);
});
