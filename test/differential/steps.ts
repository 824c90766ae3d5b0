/** Types shared by the generator, which creates a run, and the player, which sends it to a server. */

/** Number of client sessions at the same time. Each is a slot. */
export const slotCount = 5;

/** Root of everything that a run creates, except quotas. */
export const runRoot = "/d";

/** The subtree that belongs to a slot in concurrent windows. */
export function slotRoot(slot: number): string {
  return `${runRoot}/s${slot}`;
}

/** The subtree with a quota. Only one request at a time uses it. */
export const quotaRoot = `${runRoot}/q`;

/** One request. */
export interface Step {
  slot: number;
  type: number;
  /** The record. setWatches needs a zxid of its server: `zxidAt(n)` is that of n windows ago. */
  body: Uint8Array | ((zxidAt: (windowsAgo: number) => bigint) => Uint8Array);
  /** The request in words. */
  text: string;
}

/** Requests between two barriers. */
export type Window =
  /** One session pipelines these. */
  | { kind: "serial"; steps: Step[] }
  /** Several sessions pipeline theirs at the same time, each within its own subtree. */
  | { kind: "concurrent"; steps: Step[] }
  /** One request that makes the server close the connection. The slot then gets a new session. */
  | { kind: "killer"; steps: [Step] }
  /** The slot's session is closed, and a new one opened. */
  | { kind: "close"; slot: number }
  /** The slot's connection is closed by either side, and its session resumed. */
  | { kind: "reattach"; slot: number; drop: boolean }
  /**
   * The slot tries to resume its session with a wrong password, which closes the connection, and then with
   * the right one.
   */
  | { kind: "intrude"; slot: number }
  /** Every znode is read on both servers and compared. With `sweep` it is then deleted. */
  | { kind: "audit"; sweep: boolean };

/** What the older of two servers supports. Nothing is generated on which releases are known to differ. */
export interface Profile {
  /** 3.9: watch modes of a path are independent, watcher types 4 and 5 exist. */
  persistentWatches: boolean;
  /** 3.8.4, 3.9.2: exists needs READ, so ACLs without it may be used. */
  unreadableNodes: boolean;
  /**
   * 3.8.2, 3.9.0: create2 in a multi answers with type 15, bad flags or a null ACL fail the multi as a whole.
   */
  multiCreate2: boolean;
  /** 3.9.7: requests pipelined behind a setACL are checked by the new ACL. */
  pipelinedSetAcl: boolean;
  /** 3.9.7: malformed limits of a quota are refused. */
  malformedQuotas: boolean;
}

/** @returns Number of requests in a window. */
export function requestsIn(window: Window): number {
  return "steps" in window ? window.steps.length : 1;
}
