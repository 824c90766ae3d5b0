import { CliError, failure } from "../lib/kit/errors.ts";
import { writeAll, writeErr } from "../lib/kit/output.ts";
import { getProgramName } from "../lib/kit/self.ts";
import { formatDuration } from "../lib/kit/text/quantities.ts";
import { BenchTree } from "./bench_tree.ts";
import type { Interruption } from "./interruption.ts";
import type { LeaderPlacement } from "./leader_placement.ts";
import { listNeededZnodes } from "./load/layout.ts";
import { causesFsyncs } from "./load/operations.ts";
import type { LoadPlan } from "./load/plan.ts";
import { Written } from "./load/written.ts";
import { findLocalProcesses } from "./machine.ts";
import { type Interval, type Outcome, Seconds } from "./outcome.ts";
import type { LiveLine } from "./report/live_line.ts";
import { buildResult, type Result } from "./result.ts";
import { runRound } from "./round.ts";
import { fetchServerFacts, type ServerFacts, type Target, watchFsyncs } from "./target.ts";

/** The measurements of one run of a load. */
export interface Measurement {
  readonly outcome: Outcome;
  readonly result: Result;
}

/** An ensemble as described in a report. */
export type MeasuredEnsemble = Bench["ensemble"];

export interface RoundSettings {
  /** Label of the round in the progress line. */
  readonly label: string;
  /** Extra fields for the JSON object that `--ticks` prints each second; undefined without that flag. */
  readonly ticks?: object;
  readonly keepsLedger?: boolean;
  /** Called when the warm-up begins. */
  onStart?(): void;
  onInterval?(interval: Interval): void;
}

/** Runs loads on one ensemble, and creates the znodes that they need. {@link cleanUp} deletes the znodes. */
export class Bench {
  readonly target: Target;
  /** What each server reported about itself before the first load. */
  facts: ServerFacts[] = [];
  /** All trees not yet deleted. `#treesByShape` has the reusable ones, keyed by {@link buildTreeKey}. */
  readonly #trees = new Set<BenchTree>();
  readonly #treesByShape = new Map<string, BenchTree>();
  readonly #written = new Written();
  #otherTrees: readonly string[] = [];
  readonly #interruption: Interruption;
  readonly #live: LiveLine;
  readonly #placement: LeaderPlacement | undefined;
  #pids: readonly number[] | null = null;
  #nextNumber = 0;

  /** @param placement Only for servers in sites. */
  constructor(target: Target, interruption: Interruption, live: LiveLine, placement?: LeaderPlacement) {
    this.#placement = placement;
    this.target = target;
    this.#live = live;
    this.#interruption = interruption;
    if (target.temporary) return;
    interruption.addLeftovers(() =>
      [...this.#trees].map(({ path, hosts }) => `${path} was left behind on ${hosts}`)
    );
  }

  /** True after a request to stop. */
  get stopped(): boolean {
    return this.#interruption.signal.aborted;
  }

  get ensemble() {
    const { hosts, tls, temporary } = this.target;
    return {
      hosts,
      tls,
      servers: this.facts,
      /** Txns and bytes that preparation, warm-up and measurement have added to each server's txn log. */
      written: this.#written,
      /** Parent znodes of other bench runs that are still running or were killed. */
      leftovers: this.#otherTrees,
      temporary,
    };
  }

  /**
   * Runs a load once.
   *
   * @returns Undefined if the user stopped the run before the load began.
   * @throws {CliError} The znodes cannot be created, or the sessions cannot be opened.
   */
  async runLoad(load: LoadPlan, settings: RoundSettings): Promise<Measurement | undefined> {
    const { label, ticks, keepsLedger = false, onStart } = settings;
    if (this.stopped) return undefined;
    const { servers, chroot, hosts } = this.target;
    const root = chroot + (await this.prepare(load)).path;
    if (this.stopped) return undefined;
    this.#live.beginStep(label);
    const listLeaders = await this.#placement?.place(this.#interruption.signal);
    const hasFsyncs = load.mix.some(({ operation }) => causesFsyncs(operation));
    const readFsyncMs = await watchFsyncs(servers.filter((_, at) => hasFsyncs && this.facts[at].syncMs));
    if (this.stopped) return undefined;
    // If the reader has closed the pipe, the run stops and still cleans up.
    const seconds = new Seconds((second) => {
      const line = `${JSON.stringify({ event: "tick", cluster: hosts, ...ticks, ...second })}\n`;
      this.#live.clear();
      if (!this.stopped && !writeAll(1, line)) this.#interruption.stop();
    });
    const outcome = await runRound(
      { ...load, servers, root, firstNumber: this.#nextNumber, keepsLedger },
      {
        signal: this.#interruption.signal,
        pids: this.#pids,
        onStart,
        onInterval: (interval) => {
          settings.onInterval?.(interval);
          if (ticks) seconds.add(interval);
          this.#live.onInterval(interval);
        },
      },
    ).catch((error: Error) => {
      throw failure(`cannot benchmark ${hosts}: ${error.message}`);
    });
    seconds.end();
    // A round with a ledger has faults, which may move the leader.
    outcome.leaders = (await listLeaders?.() ?? []).slice(0, keepsLedger ? 1 : Infinity);
    this.#nextNumber = Math.max(this.#nextNumber, outcome.findMax(({ nextNumber }) => nextNumber));
    this.#written.txns += outcome.sum(({ written }) => written.txns);
    this.#written.bytes += outcome.sum(({ written }) => written.bytes);
    return { outcome, result: { ...buildResult(outcome, this.facts), fsyncMs: await readFsyncMs() } };
  }

  /** Creates the znodes of a load, unless an earlier load's znodes can be reused. @throws {CliError} */
  async prepare(load: LoadPlan): Promise<BenchTree> {
    const { servers } = this.target;
    const known = this.#treesByShape.get(buildTreeKey(load));
    if (known !== undefined) return known;
    const [first] = this.#trees;
    const tree = new BenchTree((first ?? this.target).hosts, load, this.#written);
    this.#live.beginStep("preparing");
    try {
      await tree.create(this.#interruption.signal);
      this.#trees.add(tree);
      if (first === undefined) {
        if (servers.length > 1 && !this.target.temporary) {
          warnAboutUnrelatedServers(tree, await tree.locate(this.target), load);
        }
        this.#otherTrees = await warnAboutOtherRuns(tree);
      }
      const showPart = (part: number) => this.#live.beginStep(`preparing ${Math.floor(100 * part)} %`);
      await tree.fill(this.#interruption.signal, showPart);
      this.#treesByShape.set(buildTreeKey(load), tree);
      if (this.facts.length === 0) this.facts = await Promise.all(servers.map(fetchServerFacts));
      this.#pids = await findLocalProcesses(servers.filter((_, at) => this.facts[at].problem === undefined));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      const advice = `\n"${getProgramName()} bench --servers 3" measures a temporary ensemble`;
      if (!this.stopped) {
        throw error.kind === "nothing listens" ? failure(error.message + advice) : error;
      }
    }
    return tree;
  }

  /** Makes the next load of this kind create new znodes. */
  retireTree(load: LoadPlan): void {
    this.#treesByShape.delete(buildTreeKey(load));
  }

  /** Deletes the znodes, unless the servers are temporary. @returns An error for each tree that is left. */
  async cleanUp(): Promise<unknown[]> {
    const errors: unknown[] = [];
    for (const tree of this.target.temporary ? [] : this.#trees) {
      await tree.remove().catch((error) => errors.push(error));
      this.#trees.delete(tree);
    }
    return errors;
  }
}

/** @returns A key that is the same for loads that can share their znodes. */
function buildTreeKey(load: LoadPlan): string {
  return [listNeededZnodes(load).has("keys") && load.keyCount, load.valueBytesMin, load.valueBytesMax].join();
}

function warnAboutUnrelatedServers(
  { path, hosts }: BenchTree,
  unrelated: readonly string[],
  { preset }: LoadPlan,
): void {
  if (unrelated.length === 0) return;
  const advice = preset
    ? "Check each ensemble on its own"
    : "To compare two ensembles, name one with -s and the other with --against";
  writeErr(
    `zoon: these servers are not one ensemble: ${path} is on ${hosts}, but not on ${unrelated.join(",")}, ` +
      `where requests for it will fail. ${advice}\n`,
  );
}

async function warnAboutOtherRuns(tree: BenchTree): Promise<string[]> {
  const others = (await tree.listSiblings()).filter(({ path }) => !BenchTree.ownPaths.has(path));
  for (const { path, createdMs } of others) {
    const age = formatDuration(Math.max(0, Date.now() - createdMs));
    writeErr(
      `zoon: another run created ${path} ${age} ago. ` +
        `If that run has ended: ${tree.formatRemovalCommand(path)}\n`,
    );
  }
  return others.map(({ path }) => path);
}
