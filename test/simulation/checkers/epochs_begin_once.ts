import type { TraceEvent } from "../../../src/base/trace.ts";
import { begunEpoch } from "./_begun_epoch.ts";
import type { Checker, Fail } from "./checker.ts";

/**
 * Each epoch has one leadership. Else there would be two histories of one epoch, which an election cannot
 * tell apart. Two quorums that accept the epoch have a server in common, whose second acceptance must not
 * count (ZOOKEEPER-1343).
 *
 * The exception: all servers that had accepted the epoch have lost all their files. Then nothing is left of
 * its first history.
 */
export class EpochsBeginOnce implements Checker {
  readonly property = "EpochsBeginOnce";
  readonly #fail: Fail;
  /** The present leadership of each leader, by number. */
  readonly #leading = new Map<number, number>();
  #leaderships = 0;
  readonly #begunIn = new Map<number, { readonly server: number; readonly leadership: number }>();
  /** The newest epoch that each server has accepted since its disk was empty. */
  readonly #accepted = new Map<number, number>();

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  onEnded(server: number): void {
    this.#leading.delete(server);
  }

  onTrace(server: number, event: TraceEvent): void {
    if (event.kind === "state") {
      if (event.state === "LEADING") this.#leading.set(server, ++this.#leaderships);
      else this.#leading.delete(server);
    }
    if (event.kind === "acceptedEpoch") this.#onAccepted(server, event.epoch);
    const leadership = this.#leading.get(server);
    const epoch = begunEpoch(event);
    if (epoch === undefined || leadership === undefined) return;
    const before = this.#begunIn.get(epoch);
    if (before === undefined) this.#begunIn.set(epoch, { server, leadership });
    else if (before.leadership !== leadership) {
      this.#fail(
        `server ${server} begins epoch ${epoch}, which server ${before.server} began in another leadership`,
      );
    }
  }

  #onAccepted(server: number, epoch: number): void {
    if (epoch > 0) return void this.#accepted.set(server, Math.max(epoch, this.#accepted.get(server) ?? 0));
    if (!this.#accepted.delete(server)) return;
    const newest = Math.max(0, ...this.#accepted.values());
    for (const begun of this.#begunIn.keys()) if (begun > newest) this.#begunIn.delete(begun);
  }
}
