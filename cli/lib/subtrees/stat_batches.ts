/**
 * Reads the Stats of many znodes from a server that does not send them with a list of children, such as
 * Apache's. One `multiRead` for many znodes is several times faster there than a request for each. But it can
 * only get a Stat together with the data, so it is used only as long as the data is small.
 */
import type { Stat, ZooKeeper } from "../../../mod.ts";

/** Znodes in one request. Their data fits into a reply even if each has the largest size. */
const batchMax = 48;

/** With more data than this in a znode on average, a request for each is cheaper, in bytes. */
const dataBytesMax = 8 * 1024;

interface Wanted {
  readonly path: string;
  readonly resolve: (stat: Stat | null) => void;
}

export class StatBatches {
  readonly #client: ZooKeeper;
  #wanted: Wanted[] = [];
  #isWorthIt = true;
  /** The first request goes alone, to find out how large the data is. */
  #sample: Promise<void> | null = null;

  constructor(client: ZooKeeper) {
    this.#client = client;
  }

  /** @returns Null if the Stat has to be read in another way. Never rejects. */
  statOf(path: string): Promise<Stat | null> {
    if (this.#wanted.length === 0) queueMicrotask(() => void this.#send());
    return new Promise((resolve) => this.#wanted.push({ path, resolve }));
  }

  async #send(): Promise<void> {
    const wanted = this.#wanted;
    this.#wanted = [];
    await (this.#sample ??= this.#read(wanted.splice(0, 4)));
    while (wanted.length > 0) void this.#read(wanted.splice(0, batchMax));
  }

  async #read(batch: readonly Wanted[]): Promise<void> {
    const reads = batch.map(({ path }) => ({ op: "getData", path } as const));
    const results = !this.#isWorthIt ? [] : await this.#client.multiRead(reads).catch(() => []);
    const stats = results.map((result) => result.op === "getData" ? result.stat : null);
    const bytes = stats.reduce((sum, stat) => sum + (stat?.dataLength ?? 0), 0);
    if (results.length === 0 || bytes > batch.length * dataBytesMax) this.#isWorthIt = false;
    for (const [index, { resolve }] of batch.entries()) resolve(stats[index] ?? null);
  }
}
