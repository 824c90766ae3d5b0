/**
 * Divides the memory of a server process. A container is killed at its limit, so every bound in bytes comes
 * from this table, and the shares add up even if all are full at once.
 *
 * docs/internals/limits.md shows the table, and `npm run bench:memory` measures the peaks.
 */
import { limits } from "./limits.ts";

const mebibyte = 2 ** 20;
/**
 * Below this much memory only the tree's share shrinks further, so the sum of the shares may exceed the
 * total.
 */
const memoryBytesMin = 256 * mebibyte;

const reserveFraction = 1 / 32;
/** A tree's memory overhead, as a fraction of its counted size. Empty znodes are the worst case. */
const wasteFraction = 1 / 2;

const connectionBytes = 2048;
/** Memory per connection, including its session, its garbage, and 4 KiB of kernel memory for its socket. */
const borrowingConnectionBytes = 8192;
/** The connection limit for reconnecting sessions, as a multiple of the limit for new sessions. */
export const reconnectFactor = 4 / 3;
/** Maximum bytes that the runtime delivers from one socket at once. */
const socketReadBytesMax = 512 * 1024;
const sessionBytes = 256;
/** Sessions budgeted per connection. A server also tracks other servers' sessions and disconnected ones. */
const sessionsPerConnection = 8;

/** @returns Bytes by which the tree may exceed `maxTreeBytes`: see `TreeLimit`. */
export function computeReserveBytes(treeBytesMax: number): number {
  return Math.max(Math.floor(treeBytesMax * reserveFraction), mebibyte);
}

/** @returns How the memory is divided: the share of each consumer, in bytes. */
export function computeMemoryShares(memoryBytes: number) {
  const scale = Math.max(memoryBytes / memoryBytesMin, 1);
  const proportional = (mebibytes: number) => Math.floor(mebibytes * mebibyte * scale);
  // Queues only absorb delays, so they scale with the square root of memory: 4x the memory gives 2x the
  // queue.
  const queue = (mebibytes: number) => Math.floor(mebibytes * mebibyte * Math.min(Math.sqrt(scale), 16));
  const others = {
    runtime: 40 * mebibyte,
    garbage: queue(32),
    sessions: proportional(12),
    watches: proportional(16),
    requests: queue(8),
    replies: queue(16),
    longReads: queue(4),
    writes: queue(8),
    logQueue: queue(16),
    linkQueue: queue(16),
    committedLog: queue(2),
  };
  const rest = Object.values(others).reduce((left, bytes) => left - bytes, memoryBytes);
  const fitting = rest / (1 + reserveFraction) / (1 + wasteFraction);
  const tree = Math.floor(Math.max(fitting, memoryBytes / 8));
  const reserve = computeReserveBytes(tree);
  return { tree, reserve, waste: Math.floor((tree + reserve) * wasteFraction), ...others };
}

export type MemoryBudget = Readonly<ReturnType<typeof memoryBudget>>;
export type ClientUse = keyof MemoryBudget["clientUses"];

/** The server settings that affect the memory budget. */
interface BudgetConfig {
  readonly limits: { readonly frameBytesMax: number };
  readonly tree: { readonly bytesMax: number | undefined };
}

/**
 * @param memoryBytes Of this process. The default is for simulated machines.
 * @returns The bounds that keep each use within its share, and what happens above each.
 */
export function memoryBudget(memoryBytes = 64 * 1024 * mebibyte, config?: BudgetConfig) {
  const shares = computeMemoryShares(memoryBytes);
  const treeBytesMax = (config?.tree.bytesMax ?? shares.tree) || Infinity;
  // A queue must hold at least a few maximum-size requests, so a large `jute.maxbuffer` overrides the budget.
  const fewFrames = Math.min(4 * (config?.limits.frameBytesMax ?? limits.frameBytesMax), 256 * mebibyte);
  const queue = (bytes: number) => Math.max(bytes, fewFrames);
  const unused = (treeBytes: number) => Math.max(shares.tree - treeBytes, 0);
  const clientsMax = Math.floor(shares.sessions / (connectionBytes + sessionsPerConnection * sessionBytes));
  return {
    memoryBytes,
    /** `maxTreeBytes`; Infinity for no limit. Above it, the leader refuses writes that make the tree grow. */
    treeBytesMax,
    /** Share and maximum of each kind of client memory outside the tree: see `ClientMemory`. */
    clientUses: {
      requests: { share: queue(shares.requests), bytesMax: 1024 * mebibyte },
      replies: { share: queue(shares.replies), bytesMax: 256 * mebibyte },
      longReads: { share: shares.longReads, bytesMax: 1024 * mebibyte },
    },
    watchShare: shares.watches,
    /** Watches may exceed their memory limit by this many bytes: see `WatchLimit`. */
    watchReserveBytes: shares.watches / 8,
    /** Sum of the shares for requests, replies, long reads and watches. */
    clientBytes: shares.requests + shares.replies + shares.longReads + shares.watches,
    /** @returns Bytes of the tree's unused share that clients may borrow while the tree has this size. */
    unusedByTree: (treeBytes: number) => Math.floor(unused(treeBytes) * (1 + wasteFraction)),
    /**
     * @returns The part of that for watches and connections. They do not give it back when the tree grows, so
     *   it must fit next to a full tree: into its waste, and into queues that are rarely all full.
     */
    lastingLoanMax: (treeBytes: number) =>
      Math.floor(unused(treeBytes) / 3) +
      Math.min(unused(treeBytes), shares.requests + shares.replies + shares.logQueue + shares.linkQueue),
    /** Longest reply to a read. A longer one becomes MARSHALLINGERROR. Most clients accept far less. */
    replyBytesMax: Math.min(queue(shares.replies), 64 * mebibyte),
    /**
     * @returns This process's connection limit, given `loanBytes` to borrow. Above it, no session is opened.
     */
    connectionsMax: (loanBytes: number) =>
      clientsMax + Math.floor(loanBytes / borrowingConnectionBytes / reconnectFactor),
    /** @returns Bytes that `count` connections borrow beyond the share for connections. */
    connectionLoan: (count: number) => Math.max(count - clientsMax, 0) * borrowingConnectionBytes,
    /**
     * Connections whose receive buffer the kernel may widen. Such a socket can deliver a large request before
     * there is memory for it. Further connections keep a small buffer.
     */
    wideSocketsMax: Math.floor(Math.max(memoryBytes, memoryBytesMin) / 16 / socketReadBytesMax),
    /** Maximum sessions in the whole ensemble. Above this, new sessions are refused. */
    sessionsMax: sessionsPerConnection * clientsMax,
    /** The process runs a garbage collection when its free memory drops below this many bytes. */
    garbageBytesMax: shares.garbage,
    /**
     * Writes of this server's clients that are not committed yet. Above it, large writes wait. The leader has
     * those of all servers, in several copies.
     */
    writeWindowBytesMax: shares.writes / 8,
    /**
     * Bytes of applied txns that may wait for a member's own disk. Above this, the member leaves until its
     * disk has them.
     */
    logQueueBytesMax: queue(shares.logQueue),
    /** Maximum bytes queued for one other server, or for all non-members. Above this, the link is closed. */
    linkQueueBytesMax: queue(shares.linkQueue),
    /** Maximum size of a DIFF, in bytes. A learner that is further behind gets a streamed snapshot. */
    diffBytesMax: queue(shares.linkQueue) / 4,
    /** Maximum bytes of committed txns kept in memory for learners. Older txns are read from disk. */
    committedLogBytesMax: shares.committedLog,
  };
}
