/**
 * The runtime lets garbage grow in proportion to the heap, and the tree's pages count as heap. So garbage
 * could double the memory of a server with a full tree. Near the limit, we collect it ourselves.
 */
import type { MemoryBudget } from "../../base/memory_budget.ts";
import { chunks } from "../../jute/chunk_pool.ts";

/** Assumed maximum memory growth, in bytes per ms. The more memory is free, the later the next check. */
const growthPerMs = 2 ** 20;
const growthPerTrafficByte = 8;

let timer: ReturnType<typeof setTimeout> | undefined;
/**
 * Garbage is collected once resident memory exceeds `fromBytes`, and has grown by `stepBytes` since its low
 * point after the last collection.
 */
let fromBytes = Infinity;
let stepBytes = 0;
/** The lowest resident memory since the last collection. */
let leastBytes = 0;
/** Bytes of network traffic left until the memory use is checked again. */
let trafficBytesLeft = Infinity;

/** From now on, keeps this process's garbage and unused buffers within the memory budget. */
export function limitGarbage({ memoryBytes, garbageBytesMax }: MemoryBudget): void {
  fromBytes = memoryBytes - garbageBytesMax;
  stepBytes = garbageBytesMax / 4;
  chunks.freeBytesMax = Math.min(stepBytes, 16 * 2 ** 20);
  checkMemoryUse();
}

/**
 * Bytes pass a socket, or are read from a file. One event-loop turn, or the replay of the logs, can fill the
 * memory before any timer runs.
 */
export function countTraffic(bytes: number): void {
  if ((trafficBytesLeft -= bytes) < 0) checkMemoryUse();
}

function checkMemoryUse(): void {
  const bytes = residentBytes();
  leastBytes = Math.min(leastBytes, bytes);
  let roomBytes = Math.max(fromBytes, leastBytes + stepBytes) - bytes;
  if (roomBytes < 0) {
    Bun.gc(true);
    leastBytes = residentBytes();
  }
  roomBytes = Math.max(roomBytes, stepBytes);
  trafficBytesLeft = roomBytes / growthPerTrafficByte;
  clearTimeout(timer);
  timer = setTimeout(checkMemoryUse, roomBytes / growthPerMs).unref();
}

function residentBytes(): number {
  try {
    return process.memoryUsage.rss();
  } catch {
    // This call reads /proc, which needs a free file descriptor.
    return leastBytes;
  }
}
