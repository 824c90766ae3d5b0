import { expect, test } from "bun:test";
import { examineServer, type ServerEvidence } from "../../../../../cli/lib/status/server_evidence.ts";
import { computeServerRates, countLagTxns } from "../../../../../cli/lib/status/server_rates.ts";

test("a follower lags by the txns between two zxids of one epoch", () => {
  expect(countLagTxns("0x100000005", "0x100000009")).toBe(4);
  // It was asked later than the leader.
  expect(countLagTxns("0x100000009", "0x100000005")).toBe(0);
  expect(countLagTxns("0x1ffffffff", "0x200000001")).toBeUndefined();
  expect(countLagTxns(undefined, "0x1")).toBeUndefined();
});

test("rates are for the time between two readings, and unknown after a restart", () => {
  const reading = (received: number, figures: Record<string, string>) =>
    ({ report: { received }, figures: new Map(Object.entries(figures)) }) as unknown as ServerEvidence;
  const reads = { cnt_readlatency: "0", sum_readlatency: "0" };
  const before = reading(100, {
    ...reads,
    cnt_updatelatency: "10",
    sum_updatelatency: "50",
    cnt_fsynctime: "1",
    sum_fsynctime: "3.5",
  });
  const now = reading(500, {
    ...reads,
    cnt_updatelatency: "30",
    sum_updatelatency: "90",
    cnt_fsynctime: "5",
    sum_fsynctime: "13.5",
  });
  expect(computeServerRates(before, now, 2)).toEqual({
    requestsPerSecond: 200,
    writeMs: 2,
    latencyMs: 2,
    fsyncMs: 2.5,
  });
  expect(computeServerRates(before, before, 1)).toEqual({ requestsPerSecond: 0 });
  expect(computeServerRates(now, before, 2)).toEqual({});
  expect(computeServerRates(undefined, now, 2)).toEqual({});
});

test("evidence has what a server told, and names the words that it may not answer", async () => {
  const answers: Record<string, string> = {
    mntr: "mntr is not executed because it is not in the whitelist.",
    dirs: "datadir_size: 12\nlogdir_size: 34\n",
    srvr: "This ZooKeeper instance is not currently serving requests\n",
  };
  const ask = (_server: unknown, word: string) =>
    Promise.resolve({ kind: "text", text: answers[word] } as const);
  const server = { host: "a", port: 1 };
  expect(await examineServer(server, 1, ["mntr", "dirs", "srvr"], ask)).toMatchObject({
    server: "a:1",
    isServing: false,
    refused: ["mntr"],
    diskBytes: 46,
    figures: undefined,
  });
});
