/**
 * The runtime lets garbage grow in proportion to the heap, and the tree's pages count as heap. So the dead
 * buffers of large writes could double the memory of a server whose tree is within `maxTreeBytes`.
 */
import { fullGC } from "bun:jsc";

/** Buffers beside the tree may grow by this many bytes between two collections. */
const garbageBytesMax = 24 * 2 ** 20;
/**
 * A collection visits all objects. With more bytes of them, such as of many watches, it would hold up
 * clients.
 */
const objectBytesMax = 16 * 2 ** 20;

/**
 * @returns A function that collects dead buffers if there are many. It takes the bytes of the tree's pages.
 */
export function bufferCollector(): (treeBytes: number) => void {
  /** Bytes of the buffers beside the tree that the last collection left. */
  let liveBytes = 0;
  return (treeBytes) => {
    const { external, heapUsed } = process.memoryUsage();
    if (external - treeBytes < liveBytes + garbageBytesMax || heapUsed - external > objectBytesMax) return;
    fullGC();
    liveBytes = process.memoryUsage().external - treeBytes;
  };
}
