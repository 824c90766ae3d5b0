/** Splits many writes into transactions that every server accepts. */

/**
 * Operations of one transaction, and bytes of their paths and data: well below a server's `jute.maxbuffer`.
 */
export const batchOperationsMax = 1_000;
const batchBytesMax = 512 * 1024;

/**
 * Transactions in flight. All travel on one connection in their order, so that parents exist before their
 * children arrive.
 */
export const batchesInFlight = 4;

/** Bytes that an operation takes beside path and data. */
const operationBytes = 100;

/** What counts of a znode that is written. */
interface Written {
  readonly relativePath: string;
  readonly data?: Uint8Array | null;
}

/** @returns Znodes in groups, each small enough for one transaction. None is empty. */
export function* batchesOf<T extends Written>(znodes: Iterable<T>): Generator<T[]> {
  let batch: T[] = [];
  let bytes = 0;
  for (const znode of znodes) {
    const size = operationBytes + znode.relativePath.length + (znode.data?.length ?? 0);
    if (batch.length > 0 && (batch.length === batchOperationsMax || bytes + size > batchBytesMax)) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(znode);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
