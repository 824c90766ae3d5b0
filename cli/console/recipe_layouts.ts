/**
 * Recognises locks, elections and groups by the names that ZooKeeper's client libraries give to their znodes.
 */
import type { RecipeKind } from "./messages.ts";

/** What a znode's name says about the recipe that created it. */
export interface RecipeName {
  readonly name: string;
  readonly kind: RecipeKind;
  /** Position in the queue; null in groups, which are unordered. */
  readonly number: number | null;
  /** True if several participants of this kind can hold the lock at once. */
  readonly isShared: boolean;
}

/**
 * Names that Curator, kazoo, go-zookeeper, ZooKeeper's own recipes and Zoon give. The part before the number
 * tells the recipe. The number is a signed 32-bit integer, so after 2^31 - 1 it is negative.
 */
const patterns: readonly (readonly [RegExp, RecipeKind, isShared: boolean])[] = [
  [/(?:__READ__|__rlock__)(\d{10}|-\d{9,10})$/, "read-write lock", true],
  [/__WRIT__(\d{10}|-\d{9,10})$/, "read-write lock", false],
  [/(?:latch-|^n_)(\d{10}|-\d{9,10})$/, "election", false],
  [/(?:lock-|__lock__|^x-[\da-f]+-)(\d{10}|-\d{9,10})$/, "lock", false],
  [/lease-(\d{10}|-\d{9,10})$/, "semaphore", true],
  [/__party__(\d{10}|-\d{9,10})?$/, "group", true],
];

export function parseRecipeName(name: string): RecipeName | null {
  for (const [pattern, kind, isShared] of patterns) {
    const match = pattern.exec(name);
    if (match !== null) return { name, kind, number: kind === "group" ? null : Number(match[1]), isShared };
  }
  return null;
}

/** True if a recipe's word is only the end of a longer one, as in `block-0000000001`. */
export function isLookalike(name: string): boolean {
  return /[a-z](?:lock|lease|latch)-+\d+$/i.test(name);
}

/** A queue of participants below one znode. */
export interface RecipeLine {
  readonly kind: RecipeKind;
  /** The participants, in queue order. */
  readonly members: readonly {
    readonly name: string;
    readonly state: "holds" | "may hold" | "waits" | "member";
    /** The znode that `name` is relative to (default: that of the recipe). */
    readonly parent?: string;
  }[];
  /** True if kazoo's names stand beside those of other libraries. */
  readonly isMixed?: boolean;
}

/**
 * Curator's LeaderSelector, kazoo's Election and `zoon elect` name their znodes as locks do. Then only a word
 * in the path can tell which it is.
 */
const pathWords: readonly (readonly [string, RecipeKind])[] = [
  ["elect|elections?|leaders?|leadership", "election"],
  ["locks?|locking|mutex|mutexes", "lock"],
];

/** A word that is a whole name, as in `/locks/leader-board`, counts more than a part of a name. */
const pathPatterns = [["/", "/|$"], ["^|[^a-z]", "[^a-z]|$"]].map(([before, after]) =>
  pathWords.map(([words, kind]) => ({
    pattern: new RegExp(`(?:${before})(?:${words})(?:${after})`, "i"),
    kind,
  }))
);

function guessKindFromPath(path: string): RecipeKind {
  for (const patterns of pathPatterns) {
    const kinds = patterns.filter(({ pattern }) => pattern.test(path));
    if (kinds.length > 1) break;
    if (kinds.length === 1) return kinds[0].kind;
  }
  return "lock or election";
}

/**
 * @param path Where they are.
 * @returns The recipe that a znode's children belong to; null if they belong to none.
 */
export function recognizeRecipe(names: readonly string[], path: string = ""): RecipeLine | null {
  const members = names.map(parseRecipeName).filter((each) => each !== null);
  if (members.length === 0) return null;
  // kazoo's read-write lock gives writers the same znode names as its plain lock.
  const named = members.find((each) => each.kind === "read-write lock")?.kind ?? members[0].kind;
  const kind = named === "lock" ? guessKindFromPath(path) : named;
  members.sort((one, other) => (one.number ?? 0) - (other.number ?? 0));
  // A semaphore's capacity is not stored in any znode.
  if (kind === "group" || kind === "semaphore") {
    return { kind, members: members.map((member) => ({ ...member, state: "member" })) };
  }
  // kazoo ignores the names of other libraries, and some of them ignore kazoo's.
  const layouts = [...Map.groupBy(members, ({ name }) => /__r?lock__/.test(name)).values()];
  const [holders, firsts] = [new Set(listHolders(members)), new Set(layouts.flatMap(listHolders))];
  return {
    kind,
    members: members.map((member) => ({
      ...member,
      state: holders.has(member) ? "holds" : firsts.has(member) ? "may hold" : "waits",
    })),
    isMixed: layouts.length > 1,
  };
}

/** @param line In queue order. */
function listHolders(line: readonly RecipeName[]): readonly RecipeName[] {
  const firstExclusive = line.findIndex(({ isShared }) => !isShared);
  return firstExclusive < 0 ? line : line.slice(0, Math.max(1, firstExclusive));
}

/** kazoo keeps the waiters of a semaphore in a lock beside it, whose path has this suffix. */
export const kazooLockSuffix = "-__lock__";

/** @param queue The names in that lock. Its holder waits for a lease, too. @returns Null if it is unused. */
export function recognizeKazooSemaphore(
  path: string,
  leases: readonly string[],
  queue: readonly string[],
): RecipeLine | null {
  const parent = path + kazooLockSuffix;
  const members = [
    ...leases.map((name) => ({ name, state: "holds" as const })),
    ...(recognizeRecipe(queue)?.members ?? []).map(({ name }) => ({ name, parent, state: "waits" as const })),
  ];
  return members.length === 0 ? null : { kind: "semaphore", members };
}

/** The children of a Curator or Zoon semaphore: one holds the leases, the other the waiters. */
export const semaphoreParts = { places: "leases", queue: "locks" } as const;

/**
 * @param places Names below `leases`.
 * @param queue Names below `locks`. Its first one waits with the newest place.
 * @returns Null if this is no semaphore. The names are relative to its path.
 */
export function recognizeSemaphore(places: readonly string[], queue: readonly string[]): RecipeLine | null {
  const taken = recognizeRecipe(places);
  const waiting = recognizeRecipe(queue);
  if (taken?.kind !== "semaphore") return null;
  const holders = taken.members.length - (waiting === null ? 0 : 1);
  const members = [
    ...taken.members.slice(0, Math.max(1, holders))
      .map(({ name }) => ({ name: `${semaphoreParts.places}/${name}`, state: "holds" as const })),
    ...(waiting?.members ?? [])
      .map(({ name }) => ({ name: `${semaphoreParts.queue}/${name}`, state: "waits" as const })),
  ];
  return { kind: "semaphore", members };
}
