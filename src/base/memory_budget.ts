/**
 * Divides the memory of a server process. A container is killed at its limit, so every bound in bytes comes
 * from this table, and the shares add up even if all are full at once.
 *
 * docs/guide/limits.md shows the table, and `npm run bench:memory` measures the peaks.
 */
import { limits } from "./limits.ts";

const mebibyte = 2 ** 20;
/** Less memory is budgeted as if it were this much, so the shares may then exceed the total. */
const memoryBytesMin = 256 * mebibyte;

const reserveFraction = 1 / 32;
/** A tree's memory overhead, as a fraction of its counted size. Empty znodes are the worst case. */
const wasteFraction = 1 / 2;

const connectionBytes = 2048;
/** Memory of a connection with its session and garbage, plus 4 KiB of kernel memory for its socket. */
const borrowingConnectionBytes = 8192;
/** The connection limit for reconnecting sessions, as a multiple of the limit for new sessions. */
export const reconnectFactor = 4 / 3;
/** Maximum bytes that the runtime delivers from one socket at once. */
const socketReadBytesMax = 512 * 1024;
const sessionBytes = 256;
/** A server also knows the sessions of the other servers, and those that wait to expire. */
const sessionsPerConnection = 8;

/** @returns Bytes by which the tree may exceed `maxTreeBytes`: see `TreeLimit`. */
export function computeReserveBytes(treeBytesMax: number): number {
  return Math.max(Math.floor(treeBytesMax * reserveFraction), mebibyte);
}

/** @returns How the memory is divided: the share of each consumer, in bytes. */
export function memoryShares(memoryBytes: number) {
  const scale = Math.max(memoryBytes / memoryBytesMin, 1);
  const proportional = (mebibytes: number) => Math.floor(mebibytes * mebibyte * scale);
  // A queue only absorbs delays, so it grows more slowly than the data: 4 times the memory doubles it.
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

/** The part of a server's configuration that changes its budget. */
interface BudgetConfig {
  readonly limits: { readonly frameBytesMax: number };
  readonly tree: { readonly bytesMax: number | undefined };
}

/**
 * @param memoryBytes Of this process. The default is for simulated machines.
 * @returns The bounds that keep each use within its share, and what happens above each.
 */
export function memoryBudget(memoryBytes = 64 * 1024 * mebibyte, config?: BudgetConfig) {
  const shares = memoryShares(memoryBytes);
  const treeBytesMax = (config?.tree.bytesMax ?? shares.tree) || Infinity;
  // A raised `jute.maxbuffer` overrides the budget: a queue that cannot hold a few requests would not work.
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
    /** Watches may exceed their bound by this many bytes: see `WatchLimit`. */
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
     * @returns Connections to this process, if they may borrow these bytes. Further ones get no new session.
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
    /** Sessions of the whole ensemble. Further ones are refused. */
    sessionsMax: sessionsPerConnection * clientsMax,
    /** With less free memory than this, the process collects its garbage. */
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
    /** Maximum bytes of missing txns sent to a learner. If it lacks more, it gets a streamed snapshot. */
    diffBytesMax: queue(shares.linkQueue) / 4,
    /** Committed txns that stay in memory for learners. Older ones are read from the disk. */
    committedLogBytesMax: shares.committedLog,
  };
}
