/** Runs a round of the bench in virtual time, against servers of known speed. */
import { jest } from "bun:test";
import { parseMix } from "../../../../cli/bench/load/operations.ts";
import type { BenchPlan, LoadPlan } from "../../../../cli/bench/load/plan.ts";
import type { Outcome } from "../../../../cli/bench/outcome.ts";
import { buildResult, type Result } from "../../../../cli/bench/result.ts";
import { runRound } from "../../../../cli/bench/round.ts";
import { load } from "./_outcome.ts";
import { type VirtualServer, VirtualServers } from "./_virtual_servers.ts";

/** @param mix As for `--mix`. */
export async function runVirtualRound(
  mix: string,
  plan: Partial<LoadPlan>,
  servers: readonly VirtualServer[] = [{}],
): Promise<Result> {
  const outcome = await measureVirtualRound(mix, plan, servers);
  return buildResult(outcome, servers.map((_, at) => ({ server: `virtual:${at + 1}` })));
}

export async function measureVirtualRound(
  mix: string,
  plan: Partial<BenchPlan>,
  servers: readonly VirtualServer[],
): Promise<Outcome> {
  const virtual = new VirtualServers(servers);
  jest.useFakeTimers();
  try {
    const outcome = await virtual.serve(() =>
      runRound({
        ...load,
        keepsLedger: false,
        warmUpMs: 0,
        connections: 4,
        sessionTimeoutMs: 60_000,
        ...plan,
        mix: parseMix(mix) as LoadPlan["mix"],
        servers: servers.map((_, at) => ({ host: "virtual", port: at + 1 })),
        root: "/bench",
        firstNumber: 0,
      }, {
        signal: new AbortController().signal,
        pids: null,
        onStart: () => virtual.beginLoad(),
        onInterval() {},
      })
    );
    // The use of this machine's cores is not virtual.
    outcome.cpu = null;
    return outcome;
  } finally {
    jest.useRealTimers();
  }
}
