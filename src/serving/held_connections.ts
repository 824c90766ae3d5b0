/**
 * Keeps a server's clients through a change of leader.
 *
 * Problem: without a leader nobody knows which of the last txns will stay, so Apache disconnects every
 * client. Locks are given up, and writes in flight have an unknown fate.
 *
 * Idea: apply as always, send later.
 *
 * 1. The role ends. Its connections are held: nothing is read from them, and nothing is sent.
 * 2. Txns are applied as always, committed or not. Their replies and watch events stay in the connections'
 *    buffers.
 * 3. The server has a role again. If the leader is the same, it may still commit what it got over the old
 *    link; after one `sync` it has done so.
 * 4. Now all in the buffers is committed, and a write without a reply is in no history. The buffers are sent,
 *    and so are those writes.
 *
 * If the tree is truncated or replaced, or no leader comes in time, the connections are closed without their
 * buffers.
 */
import { assert } from "../base/assert.ts";
import type { Timer } from "../base/clock.ts";
import { epochOf } from "../protocol/zxid.ts";
import { noSession } from "../protocol/session_id.ts";
import { makeInternalSync } from "./client_request.ts";
import type { ClientSessions } from "./client_sessions.ts";
import type { Connection } from "./connection.ts";
import type { Role } from "./role.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";

/**
 * A client is held for this part of its session timeout, counted from when the leader was last heard. Then it
 * still has the time to reach another server before its session expires.
 */
const timeoutPart = 0.3;

/** When the leader or its quorum was last heard from (monotonic ms), or why clients cannot be held. */
export type HoldOrReason = { readonly heardMs: number } | { readonly reason: string };

export class HeldConnections {
  readonly #options: ClientHubOptions;
  readonly #clients: ClientSessions;
  /** Each held connection, and when it is closed, monotonic ms. */
  readonly #held = new Map<Connection, number>();
  /** Epoch of the most recently ended role. Its leader wrote a move mark for every session that moved. */
  #epoch = 0;
  /** The new role, while its `sync` is pending. */
  #syncing: Role | null = null;
  #sinceMs = 0;
  #timer: Timer | null = null;

  constructor(options: ClientHubOptions, clients: ClientSessions) {
    this.#options = options;
    this.#clients = clients;
  }

  get isHolding(): boolean {
    return this.#held.size > 0;
  }

  /** Holds the connections (step 1 above). Their replies so far must have been sent. */
  hold(connections: Iterable<Connection>, held: HoldOrReason): void {
    if ("reason" in held) {
      this.closeAll(held.reason);
      return this.#disconnect([...connections].filter(({ isConnected }) => isConnected), held.reason);
    }
    const { heardMs } = held;
    // Limit the hold, since another server may be able to serve the client sooner.
    const { holdClientsMs } = this.#options.config;
    if (this.#held.size === 0) this.#sinceMs = heardMs;
    this.#epoch = epochOf(this.#options.tree.lastProcessedZxid);
    this.#syncing = null;
    for (const connection of connections) {
      if (!connection.mayBeHeld) continue;
      connection.hold();
      const { id, timeoutMs } = connection.session!;
      this.#held.set(connection, heardMs + Math.min(holdClientsMs, timeoutMs * timeoutPart));
      this.#options.trace?.({ kind: "hold", session: id, timeoutMs, heardMs });
    }
    this.#closeOverdue();
  }

  /** The server has a role again (step 3 above). The session lists are already those of the new role. */
  onServing(role: Role): void {
    if (this.#held.size === 0) return;
    const epoch = epochOf(this.#options.tree.lastProcessedZxid);
    // If an epoch was skipped, its leader may have moved sessions without writing move marks.
    if (epoch !== this.#epoch && epoch !== this.#epoch + 1) {
      return this.closeAll("the leader changed more than once");
    }
    for (const connection of this.#held.keys()) this.#clients.adoptHeldSession(connection);
    if (epoch !== this.#epoch) return this.#release();
    this.#syncing = role;
    const onSyncDone = () => this.#syncing === role && this.#release();
    role.sync({ sessionId: noSession, authIds: [], onSyncDone }, makeInternalSync());
  }

  /** Closes all held connections, and discards their buffered output. */
  closeAll(reason: string): void {
    this.#close(this.#takeAll(), reason);
  }

  /** Sends the buffered output, and submits the unanswered writes again (step 4 above). */
  #release(): void {
    const connections = this.#endHolds(this.#takeAll(), true);
    let writesSentAgain = 0;
    for (const connection of connections) {
      assert(connection.isHeld, "a connection stays held until it is released or closed");
      this.#clients.undoLostUpgrade(connection);
      writesSentAgain += connection.release();
    }
    this.#options.logger.info("Resumed serving clients on their existing connections", {
      clients: connections.length,
      writesSentAgain,
      waitedMs: Math.round(this.#options.clock.monotonicMs() - this.#sinceMs),
    });
  }

  #endHolds(connections: readonly Connection[], isKept: boolean): Connection[] {
    for (const { sessionId } of connections) {
      this.#options.trace?.({ kind: "holdEnd", session: sessionId, isKept });
    }
    return connections.filter((connection) => !connection.isClosed);
  }

  #takeAll(): Connection[] {
    const connections = [...this.#held.keys()];
    this.#held.clear();
    this.#syncing = null;
    this.#timer?.cancel();
    return connections;
  }

  #closeOverdue(): void {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const overdue: Connection[] = [];
    let nextMs = Infinity;
    for (const [connection, untilMs] of this.#held) {
      if (untilMs > nowMs) nextMs = Math.min(nextMs, untilMs);
      else if (this.#held.delete(connection)) overdue.push(connection);
    }
    this.#close(overdue, "no leader was found in time");
    this.#timer?.cancel();
    if (nextMs < Infinity) {
      this.#timer = clock.setTimer(Math.ceil(nextMs - nowMs), () => this.#closeOverdue());
    }
  }

  #close(connections: readonly Connection[], reason: string): void {
    this.#disconnect(this.#endHolds(connections, false), reason);
  }

  #disconnect(open: readonly Connection[], reason: string): void {
    if (open.length === 0) return;
    this.#options.logger.info("Clients that waited for a leader are disconnected", {
      clients: open.length,
      reason,
    });
    for (const connection of open) connection.close();
  }
}
