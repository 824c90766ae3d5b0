/**
 * Everything that a differential run leaves out or accepts on purpose.
 *
 * Left out of every run, because no client should depend on the replies:
 * - request types between servers;
 * - a negative ttl with flags for a znode without ttl;
 * - createContainer with the flags of an ephemeral: Apache treats it as an ephemeral while the create is
 *   pending;
 * - auth after setWatches on one connection: Zoon then sends the events that Apache has dropped for lack of
 *   permission;
 * - create counters near 2^31, where pipelined and single creates differ in Apache.
 *
 * Accepted, because the player normalises it:
 * - the order of children, ephemerals, identities and ACL entries made by the scheme `auth`: hash order;
 * - the order of the events of one closing session: its ephemerals go in hash order;
 * - whether a write that cannot be decoded consumes a zxid: in 3.8 each does, in 3.9 only a multi, and a
 *   server that uses none is right, too, since nothing was written;
 * - the time of the reply to auth: Apache replies before earlier requests, so auth is always sent alone.
 *
 * Left out between releases of different age, by {@linkcode profileOf}:
 * - what {@linkcode Profile} names, and the zxid of notifications.
 */
import type { Profile } from "./steps.ts";

/** A known difference: both replies are right. */
export interface KnownDifference {
  /** Reason why both are right. */
  reason: string;
  /** True if this entry explains the two texts. @param flavors Those of side A and B. */
  explains(request: string, a: string, b: string, flavors: [string, string]): boolean;
}

/** Differences that only affect the reply, not the servers' state. */
export const knownDifferences: readonly KnownDifference[] = [
  {
    reason:
      'getAllChildrenNumber "" counts the root itself on Apache, which keeps it under two names (DataTree.nodes)',
    explains: (request, a, b) => {
      const total = /total (\d+)$/;
      const [one, other] = [total.exec(a), total.exec(b)];
      return request === 'getAllChildrenNumber ""' && one !== null && other !== null &&
        Math.abs(Number(one[1]) - Number(other[1])) === 1;
    },
  },
  {
    reason:
      "3.8 answers checkWatches by whether anybody at all watches the path (WatchManager.containsWatcher)",
    explains: (request, a, b, flavors) => {
      if (!flavors.includes("apache-3.8") || !request.startsWith("checkWatches")) return false;
      const level = (text: string) => text.replace(/ OK\b/, " NOWATCHER");
      return level(a) === level(b);
    },
  },
  {
    reason:
      "3.8 adds an empty multi answer behind the error of an undecodable multi, which clients must not read",
    explains: (_request, a, b, flavors) => {
      const strip = (text: string) => text.replace(/ followed by ffffffff01ffffffff$/, "");
      return flavors.includes("apache-3.8") && strip(a) === strip(b);
    },
  },
  {
    reason:
      "Apache sometimes leaves a session's older connection open: a dropped one that it closes late takes the next one out of its map (ServerCnxnFactory.removeCnxnFromSessionMap)",
    explains: (_request, a, b, flavors) =>
      [a, b].every((text, side) =>
        text === "the older connection: ends" ||
        (text === "the older connection: stays open" && flavors[side].startsWith("apache"))
      ),
  },
];

/** @returns What may be generated for two servers: what the older one supports. */
export function profileOf(flavors: readonly string[]): Profile {
  const modern = !flavors.includes("apache-3.8");
  return {
    persistentWatches: modern,
    unreadableNodes: modern,
    multiCreate2: modern,
    pipelinedSetAcl: modern,
    malformedQuotas: modern,
  };
}

/** @returns True if both servers put the txn's zxid into watch events. */
export function comparesEventZxids(flavors: readonly string[]): boolean {
  return !flavors.includes("apache-3.8");
}
