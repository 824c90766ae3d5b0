import { isWrite, type Operation } from "../clients/operation.ts";
import { type Checker, type ClientEvent, type Fail, zxidText } from "./checker.ts";

/** Says whether a sync may miss a write that was acknowledged before. */
export type SyncExcuse = (sync: Operation, missed: Operation) => boolean;

/**
 * After a sync a client sees every write that was acknowledged before the sync was sent. That also holds if
 * there is a new leader that the client's server does not know yet. Apache does not promise that, so it may
 * be excused.
 */
export class SyncIsFresh implements Checker {
  readonly property = "SyncIsFresh";
  readonly #fail: Fail;
  readonly #isExcused: SyncExcuse;
  /** The newest write that was acknowledged before the sync was sent. */
  readonly #knownAt = new WeakMap<Operation, Operation>();
  #known: Operation | null = null;

  constructor(fail: Fail, isExcused: SyncExcuse = () => false) {
    this.#fail = fail;
    this.#isExcused = isExcused;
  }

  onClient(event: ClientEvent): void {
    if (event.kind !== "invoked" && event.kind !== "replied") return;
    const { operation } = event;
    const { request, error, zxid } = operation;
    if (event.kind === "invoked") {
      if (request.kind === "sync" && this.#known !== null) this.#knownAt.set(operation, this.#known);
      return;
    }
    if (error !== 0) return;
    if (isWrite(request) && zxid > (this.#known?.zxid ?? 0)) this.#known = operation;
    const known = this.#knownAt.get(operation);
    if (known === undefined || zxid >= known.zxid || this.#isExcused(operation, known)) return;
    this.#fail(
      `a sync of ${operation.client} was answered at ${zxidText(zxid)}, and ${
        zxidText(known.zxid)
      } had been ` +
        "acknowledged before",
    );
  }
}
