import type { TraceEvent } from "../../../src/base/trace.ts";
import { untrustedZxid } from "../../../src/consensus/vote.ts";
import type { Checker, Fail } from "./checker.ts";

/** What is known of the servers' disks. */
export interface Disks {
  /** The disk has failed, or has lost what it must not lose. */
  mayBeDamaged(server: number): boolean;
}

/**
 * A server trusts its data, unless its disk has changed or lost some. A server without trust takes the data
 * of its leader, which would hide that it had written wrong files itself.
 */
export class OnlyDamageIsDistrusted implements Checker {
  readonly property = "OnlyDamageIsDistrusted";
  readonly #disks: Disks;
  readonly #fail: Fail;
  readonly #damaged = new Set<number>();

  constructor(disks: Disks, fail: Fail) {
    this.#disks = disks;
    this.#fail = fail;
  }

  onWiped(server: number): void {
    this.#damaged.add(server);
  }

  onDamaged(server: number): void {
    this.#damaged.add(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind !== "load" || event.from !== "disk" || event.zxid !== untrustedZxid) return;
    if (this.#damaged.has(server) || this.#disks.mayBeDamaged(server)) return;
    this.#fail(`server ${server} does not trust its data, and its disk is whole`);
  }
}
