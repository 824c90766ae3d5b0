/**
 * Bounds the memory that all clients together hold outside of the tree.
 *
 * Problem: a limit is meant for clients that leak or hang, but crowds that behave reach it, too. When a large
 * znode changes, all its watchers read it at once.
 *
 * Rule: at a limit, clients wait their turn. Only a client that makes no progress while others wait is
 * closed.
 *
 * - A large read waits in {@link ClientMemory.replyQueue} until earlier replies are sent.
 * - The rest of a large request stays in the socket until {@link ClientMemory.requestQueue} admits it.
 * - Watches and connections stay for long, so waiting would not help. They are refused: see `WatchLimit` and
 *   `Admission`.
 * - Some bytes cannot wait: watch events, what a socket has delivered already, and a reply that is larger
 *   than its estimate. If they take a use over its bound, the connection with the most is closed.
 *
 * Each use has a share, and may borrow what is free.
 */
import { type LimitName, limitNames } from "../admin/limit_table.ts";
import type { ClientUse, MemoryBudget } from "../base/memory_budget.ts";
import { type FlowControlled, WaitQueue } from "./wait_queue.ts";

/** Large reads wait from this part of the bound of replies on. The rest is for events and small replies. */
const largeRepliesPart = 3 / 4;
/** Large requests wait while admitted ones take this part of the bound. The rest is for those that wait. */
const largeRequestsPart = 1 / 4;

/**
 * A client is stalled if it has moved no byte for this many ms, or for this part of a waiting client's
 * session timeout. That is longer than most garbage collections, and ends before the waiting client gives up.
 */
const stallPart = 1 / 3;
const stallMsMax = 5000;
/**
 * Once stalled clients were closed, the next ones get this many ms, until nobody waits. Hundreds may hang.
 */
const nextStallMs = 1000;

/** Bytes that one connection holds: see `ConnectionMemory`. */
export interface HeldMemory {
  readonly requests: number;
  readonly admitted: number;
  readonly replies: number;
  readonly kernel: number;
  readonly progressMs: number;
}

/** A use for which a connection is closed. */
export type ClosingUse = "requests" | "replies";

interface MemoryHolder extends FlowControlled {
  readonly session: { readonly timeoutMs: number } | null;
  readonly memory: HeldMemory;
  /** True if the server is the reason that the client is not read. */
  readonly waitsForServer: boolean;
}

interface ClientMemoryHost<Holder> {
  readonly budget: MemoryBudget;
  readonly tree: { readonly bytes: number };
  readonly watches: { readonly bytes: number };
  readonly connections: { readonly size: number; all(): Iterable<Holder> };
  /** Both calls must close the connection. */
  readonly admission: {
    onOutOfMemory(holder: Holder, use: ClosingUse, bytes: number, bytesMax: number): void;
    onStalled(holder: Holder, use: ClosingUse, bytes: number): void;
  };
}

export class ClientMemory<Holder extends MemoryHolder = MemoryHolder> {
  // Bytes of all connections.
  requests = 0;
  /** Size of the large requests that may arrive now. They count in {@link requests}, too. */
  admitted = 0;
  replies = 0;
  /** Replies outside of the heap: in the kernel's queues, or owed to reads that wait for a write. */
  otherReplies = 0;
  longReads = 0;
  /** Requests and connections that were refused or closed at each limit. */
  readonly refusals = Object.fromEntries(limitNames.map((name) => [name, 0])) as Record<LimitName, number>;
  readonly requestQueue: WaitQueue;
  readonly replyQueue: WaitQueue;
  readonly #host: ClientMemoryHost<Holder>;
  /** Below this many bytes of replies no read waits, whatever the others hold. */
  readonly #fewReplyBytes: number;
  /** When the last pause of the process ended. No client could show progress during it. */
  #pauseEndMs = -Infinity;
  /** Bytes of each use when it was last within its bound, or fewer if it has shrunk since. */
  readonly #bytesWithinBound = { requests: 0, replies: 0 };
  /** Uses for which stalled clients were closed, and others have waited ever since. */
  readonly #stalledUses = new Set<ClosingUse>();

  constructor(host: ClientMemoryHost<Holder>) {
    this.#host = host;
    this.#fewReplyBytes = host.budget.clientUses.replies.share * largeRepliesPart;
    this.requestQueue = new WaitQueue(() => this.admitted < this.largeRequestsMax);
    this.replyQueue = new WaitQueue(() => this.replies + this.otherReplies < this.largeRepliesMax);
  }

  /** False if no read has to wait. It is cheap enough to be asked for each read. */
  get mayRepliesBeFull(): boolean {
    return this.replies + this.otherReplies >= this.#fewReplyBytes || this.replyQueue.size > 0;
  }

  /** Bytes of admitted requests from which large requests wait. */
  get largeRequestsMax(): number {
    return Math.floor(this.bytesMaxOf("requests") * largeRequestsPart);
  }

  /** Bytes of replies from which large reads wait. */
  get largeRepliesMax(): number {
    return Math.floor(this.bytesMaxOf("replies") * largeRepliesPart);
  }

  /** Bytes that watches may have. A burst of requests or replies does not lower this. */
  get watchBytesMax(): number {
    const { budget, connections } = this.#host;
    return budget.watchShare + Math.max(this.#lastingLoanMax - budget.connectionLoan(connections.size), 0);
  }

  /** Number of connections from which new sessions are refused. */
  get connectionsMax(): number {
    return this.#host.budget.connectionsMax(Math.max(this.#lastingLoanMax - this.#watchLoan, 0));
  }

  get #lastingLoanMax(): number {
    return this.#host.budget.lastingLoanMax(this.#host.tree.bytes);
  }

  get #watchLoan(): number {
    return Math.max(this.#host.watches.bytes - this.#host.budget.watchShare, 0);
  }

  /** @returns Bytes that a use may have at present. */
  bytesMaxOf(use: ClientUse): number {
    const { budget, tree, watches, connections } = this.#host;
    const { share, bytesMax } = budget.clientUses[use];
    const others = this.requests + this.replies + this.longReads - this[use] + watches.bytes +
      budget.connectionLoan(connections.size) + (use === "replies" ? 0 : this.otherReplies);
    return Math.max(share, Math.min(budget.clientBytes + budget.unusedByTree(tree.bytes) - others, bytesMax));
  }

  /** Closes the connections with the most, until requests and replies are within their bounds. */
  enforce(): void {
    const { requests, replies } = this.#host.budget.clientUses;
    if (this.requests > requests.share) this.#enforce("requests");
    if (this.replies > replies.share) this.#enforce("replies");
  }

  #enforce(use: ClosingUse): void {
    while (this[use] > this.#closingBytesOf(use)) {
      let largest: Holder | undefined;
      for (const holder of this.#host.connections.all()) {
        if (holder.memory[use] > (largest?.memory[use] ?? 0)) largest = holder;
      }
      if (largest === undefined) return;
      this.#host.admission.onOutOfMemory(largest, use, largest.memory[use], this.bytesMaxOf(use));
    }
  }

  /** Nobody is closed for bytes that were admitted: a long reply, or those from before the bound sank. */
  #closingBytesOf(use: ClosingUse): number {
    const { clientUses, replyBytesMax } = this.#host.budget;
    const bound = Math.max(
      this.bytesMaxOf(use),
      use === "replies" ? this.largeRepliesMax + replyBytesMax : 0,
    );
    const within = this.#bytesWithinBound;
    within[use] = this[use] <= bound ? this[use] : Math.min(within[use], this[use]);
    return Math.max(bound, within[use] > bound ? within[use] + clientUses[use].share / 4 : 0);
  }

  onDisconnected(connection: FlowControlled): void {
    this.requestQueue.leave(connection);
    this.replyQueue.leave(connection);
  }

  onPause(endMs: number): void {
    this.#pauseEndMs = endMs;
  }

  /** Closes the clients that make no progress, if others need their memory. */
  closeStalled(nowMs: number): void {
    const replyBytes = this.replies + this.otherReplies;
    if (this.replyQueue.size === 0 && replyBytes <= this.bytesMaxOf("replies")) {
      this.#stalledUses.delete("replies");
    } else this.#closeStalled("replies", this.replyQueue, replyBytes, nowMs);
    if (this.requestQueue.size === 0) this.#stalledUses.delete("requests");
    else this.#closeStalled("requests", this.requestQueue, this.admitted, nowMs);
  }

  #closeStalled(use: ClosingUse, queue: WaitQueue, allBytes: number, nowMs: number): void {
    const connections = [...this.#host.connections.all()];
    const stallMs = connections.filter((holder) => queue.has(holder)).reduce(
      (ms, { session }) => Math.min(ms, session!.timeoutMs * stallPart),
      this.#stalledUses.has(use) ? nextStallMs : stallMsMax,
    );
    const bytesOf = ({ memory }: Holder) =>
      use === "replies" ? memory.replies + memory.kernel : memory.admitted;
    const stalled = connections.filter((holder) =>
      bytesOf(holder) > 0 && !holder.waitsForServer &&
      nowMs - Math.max(holder.memory.progressMs, this.#pauseEndMs) >= stallMs
    );
    // While they have less than half of the bytes, the queue moves on with the other half.
    if (2 * stalled.reduce((sum, holder) => sum + bytesOf(holder), 0) < allBytes) return;
    this.#stalledUses.add(use);
    for (const holder of stalled) this.#host.admission.onStalled(holder, use, bytesOf(holder));
  }
}
