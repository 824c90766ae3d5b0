/**
 * What all metrics have in common. A share is what one has recorded, as plain data that can be sent as JSON.
 */
export interface Metric<Share = unknown> {
  exportValues(): Share;
  /** Adds the values that another process has recorded. */
  add(share: Share): void;
  reset(): void;
}

/** A number that only grows, until the server's statistics are reset. */
export class Counter implements Metric<number> {
  value = 0;

  exportValues(): number {
    return this.value;
  }

  add(amount: number): void {
    this.value += amount;
  }

  reset(): void {
    this.value = 0;
  }
}

/** Counters by key. A key appears when it is first counted. */
export class KeyedCounter {
  readonly values: Map<string, number> = new Map();

  add(key: string, amount: number): void {
    this.values.set(key, (this.values.get(key) ?? 0) + amount);
  }

  reset(): void {
    this.values.clear();
  }
}

type Sizes = Pick<SizeRange, "last" | "minimum" | "maximum">;

/** Last, smallest and largest size in bytes; each is -1 until a size is recorded (BufferStats). */
export class SizeRange implements Metric<Sizes> {
  last = -1;
  minimum = -1;
  maximum = -1;

  record(bytes: number): void {
    this.last = bytes;
    if (this.minimum === -1 || bytes < this.minimum) this.minimum = bytes;
    if (bytes > this.maximum) this.maximum = bytes;
  }

  exportValues(): Sizes {
    return { ...this };
  }

  add({ last, minimum, maximum }: Sizes): void {
    if (minimum === -1) return;
    if (this.last === -1) this.last = last;
    if (this.minimum === -1 || minimum < this.minimum) this.minimum = minimum;
    if (maximum > this.maximum) this.maximum = maximum;
  }

  reset(): void {
    this.last = -1;
    this.minimum = -1;
    this.maximum = -1;
  }
}
