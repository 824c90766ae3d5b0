/** Runs each operation of `--mix` against a real server, and compares its counts with the bench's. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { BenchTree } from "../../../../cli/bench/bench_tree.ts";
import { causesFsyncs, operationNames } from "../../../../cli/bench/load/operations.ts";
import { Written } from "../../../../cli/bench/load/written.ts";
import { buildResult } from "../../../../cli/bench/result.ts";
import { runRound } from "../../../../cli/bench/round.ts";
import { fourLetterWord } from "../../../../src/local_ensemble/four_letter_word.ts";
import { type RunningServer, startServer } from "../../../kit/processes/server.ts";
import { load } from "./_outcome.ts";

const [connections, ops] = [2, 20];
let server: RunningServer;

beforeAll(async () => {
  const main = join(import.meta.dir, "../../../../cli/main.ts");
  server = await startServer({ cfg: { forceSync: "no" }, zoon: [process.execPath, main] });
});
afterAll(() => server.stop());

async function readCounts() {
  const text = await fourLetterWord(server, "srvr");
  const read = (name: string) => Number(new RegExp(`^${name}: (\\w+)`, "m").exec(text)![1]);
  return { requests: read("Received"), txns: read("Zxid") };
}

// The quick run tries all rows, too, so that it notices a new operation that does not work.
test.each([...operationNames])("%s sends requests, succeeds, and is counted", async (operation) => {
  const mix = [{ operation, weight: 1 }];
  const plan = {
    ...load,
    mix,
    connections,
    ops,
    keyCount: 3,
    warmUpMs: 0,
    firstNumber: 0,
    keepsLedger: false,
  };
  const { signal } = new AbortController();
  const tree = new BenchTree(server.address, plan, new Written());
  await tree.create(signal);
  await tree.fill(signal, () => {});

  const before = await readCounts();
  const servers = [{ host: server.host, port: server.port }];
  const outcome = await runRound(
    { ...plan, servers, root: tree.path },
    { signal, pids: null, onInterval() {} },
  );
  const after = await readCounts();

  const { operations } = buildResult(outcome, []);
  expect(operations.map(({ operation, count, errors }) => [operation, count, errors])).toEqual([[
    operation,
    ops,
    {},
  ]]);
  expect(after.requests - before.requests).toBeGreaterThanOrEqual(ops);
  const txns = after.txns - before.txns;
  expect(outcome.sum(({ written }) => written.txns)).toBe(txns);
  // The sessions themselves cost fewer txns than there are operations.
  expect(causesFsyncs(operation)).toBe(txns >= ops);
});
