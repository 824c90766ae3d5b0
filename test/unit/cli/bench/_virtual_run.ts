/** Runs `zoon bench` from its words to its report, with the real loads, against virtual servers. */
import { spyOn } from "bun:test";
import { BenchTree } from "../../../../cli/bench/bench_tree.ts";
import { createLoad } from "../../../../cli/bench/load/choose_load.ts";
import type { Cue } from "../../../../cli/bench/load/cue.ts";
import type { BenchPlan, Share } from "../../../../cli/bench/load/plan.ts";
import * as remote from "../../../../cli/bench/load/remote_load.ts";
import * as machine from "../../../../cli/bench/machine.ts";
import type { JsonReport } from "../../../../cli/bench/report/formats.ts";
import * as round from "../../../../cli/bench/round.ts";
import * as target from "../../../../cli/bench/target.ts";
import * as session from "../../../../cli/lib/connect/session.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { runInVirtualTime, serverA } from "./_modelled_run.ts";
import { type Received, type VirtualServer, VirtualServers } from "./_virtual_servers.ts";

const { runRound } = round;

/** The requests of one round, without those that close sessions. */
export interface ReceivedRound {
  /** The number of watches of each path when the warm-up begins. */
  readonly watchers: readonly number[];
  readonly warmUp: readonly Received[];
  readonly measured: readonly Received[];
}

/**
 * @param words Without `-s`, they measure the first server.
 * @returns Also what the servers received: the rounds, and the size of each znode that was prepared.
 */
export async function runVirtually(words: string, servers: readonly VirtualServer[] = [{}]) {
  const virtual = new VirtualServers(servers);
  const rounds: ReceivedRound[] = [];
  const znodes = new Map<string, number>();
  const client = {
    create: (path: string, data?: Uint8Array) => Promise.resolve(znodes.set(path, data?.length ?? 0)),
    getChildren: () => Promise.resolve({ children: [] }),
    async [Symbol.asyncDispose]() {},
  };
  using _session = spyOn(session, "openSession").mockResolvedValue(client as never);
  using _locate = spyOn(BenchTree.prototype, "locate").mockResolvedValue([]);
  using _remove = spyOn(BenchTree.prototype, "remove").mockResolvedValue();
  using _facts = spyOn(target, "fetchServerFacts").mockResolvedValue({ server: "virtual" });
  using _processes = spyOn(machine, "findLocalProcesses").mockResolvedValue(null);
  using _workers = spyOn(remote, "RemoteLoad").mockImplementation(createLocalWorker as never);
  using _round = spyOn(round, "runRound").mockImplementation(async (plan, options) => {
    let warmMs = 0;
    let watchers: number[] = [];
    const onStart = () => {
      virtual.beginLoad();
      watchers = virtual.countWatchers();
      warmMs = performance.now() + plan.warmUpMs;
    };
    const outcome = await virtual.serve(() => runRound(plan, { ...options, onStart }));
    const requests = virtual.received.filter(({ op }) => op !== OpCode.closeSession);
    rounds.push({
      watchers,
      warmUp: requests.filter(({ atMs }) => atMs < warmMs),
      measured: requests.filter(({ atMs }) => atMs >= warmMs),
    });
    return outcome;
  });
  const { code, out, err } = await runInVirtualTime(`-s ${serverA} --seed 1 --json ${words}`);
  return { code, err, report: JSON.parse(out) as JsonReport & { answer: string[] }, rounds, znodes };
}

/** A worker of `--workers` runs in this process, since no other process has its virtual time. */
function createLocalWorker(plan: BenchPlan, share: Share) {
  const say = (cue: Cue): void => queueMicrotask(() => worker.onCue(cue));
  const worker = Object.assign(createLoad(plan, share, say), { onCue(_cue: Cue) {} });
  return worker;
}
