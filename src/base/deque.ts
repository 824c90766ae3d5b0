/** A queue backed by a ring buffer. It allocates memory only when the buffer is full and doubles in size. */
export class Deque<T> {
  #ring: (T | undefined)[];
  #mask: number;
  #head = 0;
  #length = 0;

  /** @param capacity Initial capacity; rounded up to a power of two. */
  constructor(capacity = 16) {
    let size = 2;
    while (size < capacity) size *= 2;
    this.#ring = new Array<T | undefined>(size).fill(undefined);
    this.#mask = size - 1;
  }

  get length(): number {
    return this.#length;
  }

  push(item: T): void {
    if (this.#length > this.#mask) this.#grow();
    this.#ring[(this.#head + this.#length) & this.#mask] = item;
    this.#length++;
  }

  /** Removes the oldest item. @returns undefined if there is none. */
  shift(): T | undefined {
    if (this.#length === 0) return undefined;
    const item = this.#ring[this.#head];
    this.#ring[this.#head] = undefined;
    this.#head = (this.#head + 1) & this.#mask;
    this.#length--;
    return item;
  }

  /** Removes the newest item. @returns undefined if there is none. */
  pop(): T | undefined {
    if (this.#length === 0) return undefined;
    const at = (this.#head + this.#length - 1) & this.#mask;
    const item = this.#ring[at];
    this.#ring[at] = undefined;
    this.#length--;
    return item;
  }

  /** @returns The oldest item; undefined if there is none. */
  peek(): T | undefined {
    return this.#length === 0 ? undefined : this.#ring[this.#head];
  }

  /** @returns The item `index` places after the oldest; undefined if there is none. */
  at(index: number): T | undefined {
    return index < this.#length ? this.#ring[(this.#head + index) & this.#mask] : undefined;
  }

  clear(): void {
    this.#ring.fill(undefined);
    this.#head = 0;
    this.#length = 0;
  }

  #grow(): void {
    const larger = new Array<T | undefined>(this.#ring.length * 2).fill(undefined);
    for (let index = 0; index < this.#length; index++) {
      larger[index] = this.#ring[(this.#head + index) & this.#mask];
    }
    this.#ring = larger;
    this.#mask = larger.length - 1;
    this.#head = 0;
  }
}
