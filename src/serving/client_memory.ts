import type { ClientUse, MemoryBudget } from "../base/memory_budget.ts";

/** Bytes that one connection holds. */
export interface MemoryHolder {
  /** Requests that have not been handled yet, or have not arrived completely. */
  readonly requestBytes: number;
  /** Replies and watch events that the client has not read. */
  readonly unsentBytes: number;
  readonly watches: { readonly bytes: number } | null;
}

const heldBy = {
  requests: (holder: MemoryHolder) => holder.requestBytes,
  replies: (holder: MemoryHolder) => holder.unsentBytes,
  watches: (holder: MemoryHolder) => holder.watches?.bytes ?? 0,
};

/** A use for which a connection is closed. A long read is refused instead. */
export type ClosingUse = keyof typeof heldBy;

interface ClientMemoryHost<Holder> {
  readonly budget: MemoryBudget;
  readonly tree: { readonly bytes: number };
  readonly watches: { readonly bytes: number };
  readonly connections: { all(): Iterable<Holder> };
  /** `onOutOfMemory` must close the connection. */
  readonly admission: {
    onOutOfMemory(holder: Holder, use: ClosingUse, bytes: number, bytesMax: number): void;
  };
}

/**
 * Bounds the memory that all clients together hold outside of the tree. Each use has a share, and may borrow
 * what the tree and the other uses leave free. Above that, the connection with the most is closed.
 */
export class ClientMemory<Holder extends MemoryHolder = MemoryHolder> {
  // Bytes of all connections.
  requests = 0;
  replies = 0;
  longReads = 0;
  readonly #host: ClientMemoryHost<Holder>;

  constructor(host: ClientMemoryHost<Holder>) {
    this.#host = host;
  }

  get watches(): number {
    return this.#host.watches.bytes;
  }

  /** @returns Bytes that a use may have at present. */
  bytesMaxOf(use: ClientUse): number {
    const { budget, tree } = this.#host;
    const { share, bytesMax } = budget.clientUses[use];
    const others = this.requests + this.replies + this.longReads + this.watches - this[use];
    return Math.max(share, Math.min(budget.clientBytesMax(tree.bytes) - others, bytesMax));
  }

  /** Closes connections until all uses are within their bounds. Watches come last, as they are long-lived. */
  enforce(): void {
    const { requests, replies, watches } = this.#host.budget.clientUses;
    if (this.requests > requests.share) this.#enforce("requests");
    if (this.replies > replies.share) this.#enforce("replies");
    if (this.watches > watches.share) this.#enforce("watches");
  }

  #enforce(use: ClosingUse): void {
    const bytesOf = heldBy[use];
    while (this[use] > this.bytesMaxOf(use)) {
      let largest: Holder | undefined;
      for (const holder of this.#host.connections.all()) {
        if (bytesOf(holder) > (largest === undefined ? 0 : bytesOf(largest))) largest = holder;
      }
      if (largest === undefined) return;
      this.#host.admission.onOutOfMemory(largest, use, bytesOf(largest), this.bytesMaxOf(use));
    }
  }
}
