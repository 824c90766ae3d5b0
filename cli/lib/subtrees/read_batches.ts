/**
 * Reads the data and Stats of many znodes. One `multiRead` for many znodes is several times faster than a
 * request for each. It is used only as long as the data is small: a walk wants only the Stats.
 */
import type { ReadResult, ZooKeeper } from "../../../mod.ts";
import { waitForReconnect } from "./keeper_server.ts";

/** Maximum znodes per request. Their data fits into one reply even if every znode has the maximum size. */
const batchMax = 48;

/** Above this average data size, in bytes, one request per znode is cheaper. */
const dataBytesMax = 8 * 1024;

interface Wanted {
  readonly path: string;
  readonly resolve: (result: ReadResult | null) => void;
}

/** @returns Null if there are too few znodes to justify a request type that old servers do not support. */
export function createReadBatches(client: ZooKeeper, znodes: number): ReadBatches | null {
  return znodes > 4 * batchMax ? new ReadBatches(client) : null;
}

export class ReadBatches {
  readonly #client: ZooKeeper;
  #wanted: Wanted[] = [];
  #isWorthIt = true;
  /** The first request, which is sent on its own to sample the size of the data. */
  #sample: Promise<void> | null = null;

  constructor(client: ZooKeeper) {
    this.#client = client;
  }

  /** @returns Null if the znode has to be read in another way. Never rejects. */
  read(path: string): Promise<ReadResult | null> {
    if (this.#wanted.length === 0) queueMicrotask(() => void this.#send());
    return new Promise((resolve) => this.#wanted.push({ path, resolve }));
  }

  async #send(): Promise<void> {
    const wanted = this.#wanted;
    this.#wanted = [];
    await (this.#sample ??= this.#readBatch(wanted.splice(0, 4)));
    while (wanted.length > 0) void this.#readBatch(wanted.splice(0, batchMax));
  }

  async #readBatch(batch: readonly Wanted[]): Promise<void> {
    const reads = batch.map(({ path }) => ({ op: "getData", path } as const));
    const results = !this.#isWorthIt ? [] : await this.#client.multiRead(reads).catch(async () => {
      await waitForReconnect(this.#client).catch(() => {});
      return [];
    });
    const bytes = results.reduce(
      (sum, result) => sum + (result.op === "getData" ? result.stat.dataLength : 0),
      0,
    );
    if (results.length === 0 || bytes > batch.length * dataBytesMax) this.#isWorthIt = false;
    for (const [index, { resolve }] of batch.entries()) resolve(results[index] ?? null);
  }
}
