import type { TraceEvent } from "../../../src/base/trace.ts";
import { untrustedZxid } from "../../../src/consensus/vote.ts";
import type { Checker, Fail } from "./checker.ts";
import type { Disks } from "./only_damage_is_distrusted.ts";

/** On each disk both epochs only rise, and the current one is never above the accepted one. */
export class Epochs implements Checker {
  readonly property = "Epochs";
  readonly #disks: Disks;
  readonly #fail: Fail;
  readonly #accepted = new Map<number, number>();
  readonly #current = new Map<number, number>();
  /**
   * Servers that have just started with data that they cannot read. The current epoch that they name may be a
   * guess, which is on no disk.
   */
  readonly #guessing = new Set<number>();
  /** Servers that have ended, and have not read their `acceptedEpoch` since. */
  readonly #unread = new Set<number>();

  constructor(disks: Disks, fail: Fail) {
    this.#disks = disks;
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#unread.add(server);
  }

  onWiped(server: number): void {
    this.#accepted.delete(server);
    this.#current.delete(server);
  }

  onDamaged(server: number): void {
    this.onWiped(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "load" && event.zxid === untrustedZxid) this.#guessing.add(server);
    if (event.kind === "state") this.#guessing.delete(server);
    if (event.kind === "acceptedEpoch") this.#unread.delete(server);
    // A start names its accepted epoch first, unless the disk cannot read that file. `EIO` counts as damage.
    if (event.kind === "currentEpoch" && this.#unread.delete(server) && this.#disks.mayBeDamaged(server)) {
      this.onDamaged(server);
    }
    if (event.kind === "currentEpoch" && this.#guessing.has(server)) return;
    if (event.kind !== "acceptedEpoch" && event.kind !== "currentEpoch") return;
    const { kind, epoch } = event;
    const epochs = kind === "acceptedEpoch" ? this.#accepted : this.#current;
    const before = epochs.get(server) ?? 0;
    if (epoch < before) this.#fail(`the ${kind} of server ${server} falls from ${before} to ${epoch}`);
    epochs.set(server, epoch);
    const accepted = this.#accepted.get(server);
    const current = this.#current.get(server) ?? 0;
    if (accepted !== undefined && current > accepted) {
      this.#fail(`server ${server} is in epoch ${current} and has accepted only ${accepted}`);
    }
  }
}
