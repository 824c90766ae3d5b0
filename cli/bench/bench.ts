import { nothingListensThere } from "../lib/kit/connect/connection_problem.ts";
import { CliError, failure } from "../lib/kit/errors.ts";
import { writeAll, writeErr } from "../lib/kit/output.ts";
import { selfName } from "../lib/kit/self.ts";
import { durationText } from "../lib/kit/text/quantities.ts";
import { BenchTree } from "./bench_tree.ts";
import type { Interruption } from "./interruption.ts";
import type { LoadPlan } from "./load/plan.ts";
import { Written } from "./load/written.ts";
import { localProcessesOf } from "./machine.ts";
import { type Interval, type Outcome, Seconds } from "./outcome.ts";
import { LiveLine } from "./report/live_line.ts";
import { type Result, resultOf } from "./result.ts";
import { runRound } from "./round.ts";
import { sumOf } from "./statistics.ts";
import { factsOf, type ServerFacts, type Target } from "./target.ts";

/** One load on one ensemble. */
export interface Round {
  /** Index of the ensemble. */
  readonly target: number;
  /** 1 for the first on this ensemble. */
  readonly round: number;
  readonly outcome: Outcome;
  readonly result: Result;
}

/** An ensemble, as a report has it. */
export interface Cluster {
  readonly hosts: string;
  readonly servers: ServerFacts[];
  /** What preparation, warm-up and measurement have added to the log of each server. */
  readonly written: { readonly txns: number; readonly bytes: number };
  /** Parent znodes of other runs, which are still going on or were killed. */
  readonly leftovers: readonly string[];
  readonly temporary?: Target["temporary"];
}

export interface RoundSettings {
  /** Index of the ensemble (default: 0). */
  readonly target?: number;
  /** Stands before the bar of progress. */
  readonly label?: string;
  readonly keepsLedger?: boolean;
  /** Called when the warm-up begins. */
  onStart?(): void;
  onInterval?(interval: Interval): void;
}

/**
 * Runs loads on one ensemble or two. It creates the znodes that they need, and {@link cleanUp} deletes those.
 */
export class Bench {
  readonly targets: readonly Target[];
  readonly rounds: Round[] = [];
  /** By ensemble: what its servers said before the first load, and the parent of its znodes. */
  readonly facts: (readonly ServerFacts[])[] = [];
  readonly trees: BenchTree[] = [];
  /** By ensemble: what creating the znodes has written, and the parent znodes of other runs. */
  readonly #prepared: Written[];
  readonly #otherTrees: (readonly string[])[] = [];
  readonly #pids: (readonly number[] | null)[] = [];
  readonly #interruption: Interruption;
  readonly #ticks: boolean;
  readonly #live = LiveLine.onStandardError();
  readonly #leftovers: CliError[] = [];
  /** Keys and values of the trees. */
  #shape = "";
  #nextNumber = 0;

  /** @param ticks True to print a JSON object for each second. */
  constructor(targets: readonly Target[], interruption: Interruption, ticks: boolean) {
    this.targets = targets;
    this.#prepared = targets.map(() => new Written());
    this.#interruption = interruption;
    this.#ticks = ticks;
    interruption.leftover(() => this.#lastingTrees.map(({ path, hosts }) => `${path} is left on ${hosts}`));
  }

  /** True after a request to stop. */
  get stopped(): boolean {
    return this.#interruption.signal.aborted;
  }

  /**
   * Runs a load once.
   *
   * @returns Undefined if the user stopped the run before the load began.
   * @throws {CliError} The znodes cannot be created, or the sessions cannot be opened.
   */
  async round(load: LoadPlan, settings: RoundSettings = {}): Promise<Round | undefined> {
    const { target = 0, label = "measuring", keepsLedger = false, onStart } = settings;
    if (!this.stopped) await this.#prepare(load);
    if (this.stopped) return undefined;
    const { servers, chroot, hosts } = this.targets[target];
    const root = chroot + this.trees[target].path;
    const round = this.resultsOf(target).length + 1;
    const seconds = new Seconds((second) => this.#tell({ event: "tick", cluster: hosts, round, ...second }));
    const outcome = await runRound({ ...load, servers, root, firstNumber: this.#nextNumber, keepsLedger }, {
      signal: this.#interruption.signal,
      pids: this.#pids[target],
      onStart,
      onInterval: (interval) => {
        settings.onInterval?.(interval);
        if (this.#ticks) seconds.add(interval);
        this.#live.onInterval(label, interval, load);
      },
    }).catch((error: Error) => {
      throw failure(`cannot load ${hosts}: ${error.message}`);
    }).finally(() => this.#live.end());
    seconds.end();
    this.#nextNumber = Math.max(this.#nextNumber, outcome.most(({ nextNumber }) => nextNumber));
    this.rounds.push({ target, round, outcome, result: resultOf(outcome, this.facts[target]) });
    return this.rounds.at(-1);
  }

  get clusters(): Cluster[] {
    return this.targets.map(({ hosts, temporary }, at) => {
      const ends = this.rounds.flatMap(({ target, outcome }) => target === at ? outcome.ends : []);
      const parts = [this.#prepared[at], ...ends.map(({ written }) => written)];
      const written = {
        txns: sumOf(parts.map(({ txns }) => txns)),
        bytes: sumOf(parts.map(({ bytes }) => bytes)),
      };
      return {
        hosts,
        servers: [...this.facts[at] ?? []],
        written,
        leftovers: this.#otherTrees[at] ?? [],
        temporary,
      };
    });
  }

  resultsOf(target: number): Result[] {
    return this.rounds.filter((each) => each.target === target).map(({ result }) => result);
  }

  /** The trees on servers that outlive the bench. */
  get #lastingTrees(): BenchTree[] {
    return this.trees.filter((tree) =>
      this.targets.some(({ hosts, temporary }) => hosts === tree.hosts && !temporary)
    );
  }

  /** Deletes the znodes. @returns An error for each tree that is left. */
  async cleanUp(trees = this.#lastingTrees): Promise<readonly CliError[]> {
    for (const tree of trees) {
      await tree.remove().catch((error) => {
        if (!(error instanceof CliError)) throw error;
        this.#leftovers.push(error);
      });
      this.trees.splice(this.trees.indexOf(tree), 1);
    }
    return this.#leftovers;
  }

  /**
   * Prints the measurements of a second. If the reader has closed the pipe, the run stops and still cleans
   * up.
   */
  #tell(second: object): void {
    if (!this.stopped && !writeAll(1, `${JSON.stringify(second)}\n`)) this.#interruption.stop();
  }

  async #mentionOtherTrees(tree: BenchTree): Promise<string[]> {
    const others = (await tree.siblings()).filter(({ path }) => this.trees.every((own) => own.path !== path));
    for (const { path, createdMs } of others) {
      const age = durationText(Math.max(0, Date.now() - createdMs));
      writeErr(
        `zoon: another run created ${path} ${age} ago. If that run has ended: ${tree.removal(path)}\n`,
      );
    }
    return others.map(({ path }) => path);
  }

  /** Creates the znodes of the load on each ensemble, unless those of the last load fit. */
  async #prepare(load: LoadPlan): Promise<void> {
    const shape = [load.keyCount, load.valueBytesMin, load.valueBytesMax].join();
    if (shape === this.#shape) return;
    this.#shape = shape;
    await this.cleanUp([...this.trees]);
    try {
      for (const [target, { hosts, servers }] of this.targets.entries()) {
        const tree = new BenchTree(hosts, load, this.#prepared[target]);
        await tree.create().catch((error) => {
          const isAbsent = target === 0 && error instanceof CliError &&
            error.message.includes(nothingListensThere);
          throw isAbsent
            ? failure(`${error.message}\n"${selfName()} bench --servers 3" measures a temporary ensemble`)
            : error;
        });
        this.trees.push(tree);
        this.#otherTrees[target] ??= await this.#mentionOtherTrees(tree);
        await tree.fill(this.#interruption.signal, (part) => this.#live.show("preparing", part));
        const facts = this.facts[target] ??= await Promise.all(servers.map(factsOf));
        this.#pids[target] = await localProcessesOf(
          servers.filter((_, at) => facts[at].problem === undefined),
        );
      }
    } catch (error) {
      if (!(error instanceof CliError && this.stopped)) throw error;
    } finally {
      this.#live.end();
    }
  }
}
