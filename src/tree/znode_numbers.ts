import { growArray } from "./grow_array.ts";
import type { ZnodeRef } from "./znode_record.ts";

const initialLength = 256;

/** Keeps an int32 for each znode. */
export class ZnodeNumbers {
  #numbers = new Int32Array(initialLength);

  /** Bytes of memory in use. */
  get totalBytes(): number {
    return this.#numbers.byteLength;
  }

  /** @returns The int32 stored for the znode; 0 if none is stored. */
  of(ref: ZnodeRef): number {
    return ref < this.#numbers.length ? this.#numbers[ref] : 0;
  }

  set(ref: ZnodeRef, number: number): void {
    if (ref >= this.#numbers.length) this.#numbers = growArray(this.#numbers, ref);
    this.#numbers[ref] = number;
  }

  /** Must be called when a znode is removed, since its ref is reused. */
  forget(ref: ZnodeRef): void {
    if (ref < this.#numbers.length) this.#numbers[ref] = 0;
  }

  clear(): void {
    this.#numbers = new Int32Array(initialLength);
  }
}
