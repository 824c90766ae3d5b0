import { ignoredNumber, type NamespaceTraffic, type TreeTraffic } from "../metrics/namespace_traffic.ts";
import { ZnodeNumbers } from "./znode_numbers.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

/** Maps each znode to its namespace, which is computed on the znode's first read or write and then cached. */
export class Namespaces {
  readonly #store: ZnodeStore;
  readonly #traffic: TreeTraffic;
  readonly #numbers = new ZnodeNumbers();

  constructor(store: ZnodeStore, traffic: TreeTraffic) {
    this.#store = store;
    this.#traffic = traffic;
  }

  /** @returns Traffic of the namespace that the znode is in. */
  trafficOf(ref: ZnodeRef): NamespaceTraffic {
    const number = this.#numbers.of(ref);
    return this.#traffic.at(number === 0 ? this.#find(ref) : number);
  }

  /** Like {@link trafficOf}, and faster for a new znode: the namespace of its parent is usually known. */
  trafficOfChild(parent: ZnodeRef, child: ZnodeRef): NamespaceTraffic {
    return this.trafficOf(parent === this.#store.root ? child : parent);
  }

  /** Must be called before a znode is removed. Removing a top-level znode drops its namespace's metrics. */
  forget(ref: ZnodeRef): void {
    const store = this.#store;
    // Build the path string only for znodes with metrics: one txn may remove a million top-level znodes.
    if (this.#numbers.of(ref) > ignoredNumber && store.parentOf(ref) === store.root) {
      this.#traffic.remove(store.pathOf(ref).slice(1));
    }
    this.#numbers.forget(ref);
  }

  clear(): void {
    this.#numbers.clear();
    this.#traffic.removeAll();
  }

  #find(ref: ZnodeRef): number {
    const [, name] = this.#store.pathOf(ref).split("/", 2);
    const number = this.#traffic.findOrAssignNumber(name);
    this.#numbers.set(ref, number);
    // Store the namespace's number for its top-level znode too, because `forget` looks it up there.
    if (number > ignoredNumber) this.#numbers.set(this.#store.findPath(`/${name}`), number);
    return number;
  }
}
