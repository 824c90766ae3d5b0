import { ifMissing, SessionExpiredError } from "../client/errors.ts";
import type { NodeData, WatchListener } from "../client/types.ts";
import type { Acl } from "../protocol/acl.ts";
import { childPath } from "../protocol/path.ts";
import type { Zxid } from "../protocol/zxid.ts";
import {
  Deadline,
  onAbort,
  type SignalOption,
  trackRemainingWait,
  type WaitOptions,
  withDeadline,
} from "./_deadline.ts";
import { emitEvent } from "./_events.ts";
import { parseLine } from "./_line.ts";
import { readWatched, watchData, type Watched } from "./_next_event.ts";
import type { RecipeSession } from "./_session.ts";
import { LockLostError } from "./errors.ts";
import { type HoldOptions, type Lock, type LockOptions, retryUnderLock } from "./lock.ts";
import { LineLock } from "./mutex.ts";
import { hasNextSession, retryAcrossSessions, sessionOf, type SessionSource } from "./sessions.ts";
import { checkRecipe, type OptionChecks, throwIfProblem } from "./_arguments.ts";
import {
  findAclTypeProblem,
  findBooleanProblem,
  findFunctionProblem,
  findNumberProblem,
  findStringProblem,
  makeChoiceCheck,
} from "../client/arguments.ts";

/** Options of an {@linkcode Election}. */
export interface ElectionOptions extends HoldOptions {
  /** Name of this candidate, which others see. Default: "". */
  readonly id?: string | undefined;
  /**
   * ACL of the candidate's znode and of missing parents. Default: `openAcl`, which permits everything to
   * everybody.
   */
  readonly acl?: readonly Acl[] | undefined;
  /**
   * Which other library's candidates wait for this one: those of Curator's `LeaderSelector` (`selector`, the
   * default), of its `LeaderLatch` (`latch`), or of kazoo's `Election` (`kazoo`). Zoon itself waits for all
   * of them.
   */
  readonly layout?: "selector" | "latch" | "kazoo" | undefined;
}

const electionOptions: OptionChecks = {
  checks: {
    id: findStringProblem,
    acl: findAclTypeProblem,
    layout: makeChoiceCheck("selector", "latch", "kazoo"),
    graceMs: findNumberProblem,
    strict: findBooleanProblem,
  },
  foreign: { name: "id", data: "id", timeoutMs: "timeoutMs in campaign()" },
};

/** The leader, or a candidate that waits. */
export interface Candidate {
  readonly id: string;
  readonly path: string;
  /** The txn that created the candidate's znode. It is the fencing token of its leadership. */
  readonly token: Zxid;
}

/**
 * Elects one leader at a time among the candidates on one path.
 *
 * @example
 * ```ts
 * const election = new Election(zk, "/leaders/cron", { id: "host-7" });
 * await election.run(async (term) => {
 *   while (!term.signal.aborted) await runDueJobs(term.signal);
 * }, { signal });
 * ```
 */
export class Election {
  readonly path: string;
  readonly #source: SessionSource;
  readonly #options: LockOptions;
  readonly #role: "latch" | "lock";

  /**
   * @param source A client; or `Sessions`, so that the candidate campaigns again after its session has
   *   expired.
   */
  constructor(source: SessionSource, path: string, options: ElectionOptions = {}) {
    checkRecipe("elect", { source, path, options, isLasting: true }, electionOptions);
    const { id = "", layout = "selector", ...rest } = options;
    this.path = path;
    this.#source = source;
    this.#options = { ...rest, data: id, layout: layout === "kazoo" ? "kazoo" : "curator" };
    this.#role = layout === "latch" ? "latch" : "lock";
  }

  /**
   * Waits to be elected.
   *
   * @returns Leadership, as a lock. `release()` resigns.
   * @throws {LockTimeoutError} Others were leaders during all of `timeoutMs`.
   */
  async campaign(options: WaitOptions = {}): Promise<Lock> {
    const rest = trackRemainingWait(sessionOf(this.#source).clock, options);
    const term = await retryAcrossSessions(
      this.#source,
      ({ zk }) => new LineLock(zk, this.path, this.#options, this.#role).acquire(rest()),
    );
    emitEvent(this.#source, { recipe: "election", path: this.path, type: "ready", reason: null });
    onAbort(term.signal, () => {
      const { reason } = term.signal;
      if (!(reason instanceof LockLostError)) return;
      emitEvent(this.#source, { recipe: "election", path: this.path, type: "lost", reason: reason.reason });
    });
    return term;
  }

  /**
   * Waits to be elected, and calls `lead`. When `lead` ends, leadership is released.
   *
   * `term.signal` aborts when leadership is lost, and when `signal` aborts. `lead` must end then; after a
   * loss it is called again at the next election. If `lead` obeys this signal everywhere, two calls never
   * overlap on any machine.
   *
   * @returns The result of `lead`, if it was still the leader at the end.
   * @throws The error of `lead`, if it was still the leader at the end.
   * @throws The reason of `signal`.
   * @throws {ZkError} The session has ended.
   */
  async run<T>(
    lead: (term: Lock) => T | Promise<T>,
    options: SignalOption = {},
  ): Promise<T> {
    throwIfProblem("elect", this.path, findFunctionProblem(lead, "what run() takes"));
    const { signal } = options;
    return await retryUnderLock(() => this.campaign({ signal }), lead, signal);
  }

  /**
   * @returns All candidates, the leader first.
   * @throws {WaitTimeoutError}
   */
  candidates(options: WaitOptions = {}): Promise<Candidate[]> {
    const list = () =>
      retryAcrossSessions(this.#source, async (session) => {
        const places = parseLine(await session.children(this.path));
        const found = await Promise.all(places.map(async ({ name }) => {
          const path = childPath(this.path, name);
          const node = await session.read(path);
          return node === null ? null : toCandidate(path, node);
        }));
        return found.filter((candidate) => candidate !== null);
      });
    return withDeadline(sessionOf(this.#source).clock, options, "election", this.path, list);
  }

  /** Yields the current leader, then each new one; null while there is none. */
  async *leaders(
    options: SignalOption = {},
  ): AsyncGenerator<Candidate | null, void, void> {
    let last: string | null | undefined;
    for (;;) {
      const session = sessionOf(this.#source);
      try {
        for await (const leader of this.#followLeaders(session, options)) {
          const path = leader?.path ?? null;
          if (path !== last) yield leader;
          last = path;
        }
      } catch (error) {
        if (!(error instanceof SessionExpiredError) || !hasNextSession(this.#source, session)) throw error;
      }
    }
  }

  /** Yields the leader each time the candidates are read. */
  async *#followLeaders(
    session: RecipeSession,
    options: WaitOptions,
  ): AsyncGenerator<Candidate | null, void, void> {
    using deadline = new Deadline(session.clock, options, "election", this.path);
    for (;;) {
      const [first] = parseLine(await deadline.race(session.children(this.path)));
      // Watching only the leader's znode avoids a wake-up for every candidate.
      const path = first === undefined ? null : childPath(this.path, first.name);
      using watched = path === null
        ? await this.#watchForFirstCandidate(session, deadline)
        : await watchData(session, deadline, path);
      if (watched === null) continue;
      yield path === null ? null : toCandidate(path, watched.value as NodeData);
      await watched.next();
    }
  }

  /** Watches for the first candidate to appear. @returns Null if there is a candidate already. */
  async #watchForFirstCandidate(
    session: RecipeSession,
    deadline: Deadline,
  ): Promise<Watched<unknown> | null> {
    const { path } = this;
    const { zk } = session;
    const read = async (watch: WatchListener) =>
      await zk.exists(path, { watch }) === null
        ? { stat: null, children: [] }
        : await zk.getChildren(path, { watch });
    const watched = await readWatched(session, deadline, { path, type: "children", read }).catch(ifMissing);
    if (watched !== null && parseLine(watched.value.children).length === 0) return watched;
    watched?.[Symbol.dispose]();
    return null;
  }
}

function toCandidate(path: string, { data, stat }: NodeData): Candidate {
  return { id: new TextDecoder().decode(data ?? undefined), path, token: stat.czxid };
}
