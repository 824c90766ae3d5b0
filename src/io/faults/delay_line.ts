import { Deque } from "../../base/deque.ts";

const neverChanged = new Int32Array(new SharedArrayBuffer(4));

/** Waits for a time that can have a fraction, which `setTimeout` would drop. It keeps no process alive. */
export async function sleepExactly(ms: number): Promise<void> {
  await Atomics.waitAsync(neverChanged, 0, 0, ms).value;
}

/** Holds back what arrives on a connection, and delivers it in order. */
export class DelayLine {
  readonly #held = new Deque<{ readonly dueMs: number; deliver(): void }>();
  readonly #isOpen: () => boolean;
  #isSleeping = false;

  /** @param isOpen While it is false, nothing is delivered. Call {@link deliverDue} when it becomes true. */
  constructor(isOpen: () => boolean) {
    this.#isOpen = isOpen;
  }

  /** True if something with this delay would be delivered at once, so that it need not be copied. */
  isClear(delayMs: number): boolean {
    return delayMs === 0 && this.#held.length === 0 && this.#isOpen();
  }

  add(delayMs: number, deliver: () => void): void {
    this.#held.push({ dueMs: performance.now() + delayMs, deliver });
    this.deliverDue();
  }

  deliverDue(): void {
    while (this.#held.length > 0 && this.#isOpen()) {
      const leftMs = this.#held.peek()!.dueMs - performance.now();
      if (leftMs > 0) return void this.#deliverAfter(leftMs);
      this.#held.shift()!.deliver();
    }
  }

  async #deliverAfter(ms: number): Promise<void> {
    if (this.#isSleeping) return;
    this.#isSleeping = true;
    await sleepExactly(ms);
    this.#isSleeping = false;
    this.deliverDue();
  }
}
