import type { Mutation } from "./mutation.ts";

const line = "src/recipes/_line.ts";

/** Locks and what is made of them. */
export const recipes: readonly Mutation[] = [
  {
    bug: "a reader does not wait for writers",
    file: line,
    from: `place === null || me.claim === "shared" && place.claim === "shared") continue;`,
    to: `place === null || me.claim === "shared") continue;`,
    noticedBy: ["test/unit/recipes/line_test.ts"],
  },
  {
    bug: "a lock is free while readers have it",
    file: line,
    from: `place === null || (claim === "shared" && place.claim === "shared")`,
    to: `place === null || place.claim === "shared"`,
    noticedBy: ["test/unit/recipes/line_test.ts"],
  },
  {
    bug: "the order of waiting is lost when the numbers wrap around",
    file: line,
    from: "const distance = (one.number >>> 0) - (other.number >>> 0);",
    to: "const distance = one.number - other.number;",
    noticedBy: ["test/unit/recipes/line_test.ts"],
  },
  {
    bug: "the last to come is the first to get the lock",
    file: line,
    from: "if (compare(place, me) >= 0) continue;",
    to: "if (compare(place, me) <= 0) continue;",
    noticedBy: ["test/unit/recipes/line_test.ts"],
  },
  {
    bug: "a call takes the lock when the one before it in the same client gives up",
    file: line,
    from: "if (own.hadTurn && isMutex(name)) return true;",
    to: "if (isMutex(name)) return true;",
    noticedBy: ["test/simulation/recipes/mutex_test.ts"],
  },
  {
    bug: "a write lock within a read lock waits for itself",
    file: "src/recipes/lock.ts",
    from: `if (this.claim === "exclusive" && claim === "shared") {`,
    to: `if (this.claim === "shared" && claim === "exclusive") {`,
    noticedBy: ["test/unit/recipes/lock_requests_test.ts"],
  },
];
