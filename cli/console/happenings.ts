/**
 * The console's list of events, in the order in which they happened.
 *
 * Each server is polled on its own, so the console may find an effect before its cause: a frozen leader's
 * poll times out after the next leader has answered. A poll only shows that a change happened since the poll
 * before. Within that interval the order of a failover decides: see {@link Stage}.
 */
import type { Happening } from "./ensemble_messages.ts";

/** The steps of a failover, in their order. */
export const Stage = {
  /** An election that took place before the console began to watch. */
  earlier: 0,
  /** A command given by the user. Events that are detected later never sort before it. */
  order: 1,
  serverLost: 2,
  leadershipEnded: 3,
  leaderMissed: 4,
  consoleLost: 5,
  election: 6,
  leading: 7,
  following: 8,
  consoleBack: 9,
} as const;
export type Stage = typeof Stage[keyof typeof Stage];

/** @returns The failover stage to which a server's state change belongs. */
export function classifyChange(before: string, state: string): Stage {
  if (state === "leader" || state === "standalone") return Stage.leading;
  if (state === "follower" || state === "observer") return Stage.following;
  if (state !== "looking" && state !== "read-only") return Stage.serverLost;
  return before === "leader" ? Stage.leadershipEnded : Stage.leaderMissed;
}

const happeningsMax = 60;

export class Happenings {
  readonly #entries: { readonly happening: Happening; readonly stage: Stage }[] = [];

  /** All events, the oldest first. */
  get all(): Happening[] {
    return this.#entries.map(({ happening }) => happening);
  }

  /**
   * Inserts an event before those of later stages that were found since `sinceMs`, and gives it their time.
   *
   * @param sinceMs The earliest time at which it may have happened. Default: its time is exact.
   */
  add(happening: Happening, stage: Stage, sinceMs = Infinity): void {
    const entries = this.#entries;
    const lastBefore = entries.findLastIndex((other) =>
      other.happening.atMs < sinceMs || other.happening.who === happening.who || other.stage === Stage.order
    );
    const at = entries.findIndex((other, index) => index > lastBefore && other.stage > stage);
    if (at === -1) entries.push({ happening, stage });
    else entries.splice(at, 0, { happening: { ...happening, atMs: entries[at].happening.atMs }, stage });
    if (entries.length > happeningsMax) entries.shift();
  }
}
