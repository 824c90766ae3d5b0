import { classifyOwner, decodeTtlMs, type OwnerRules } from "../protocol/create_mode.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ZnodeRef, ZnodeStore } from "./znode_store.ts";

/** A container or TTL znode that was due for deletion when it was found. */
export interface ReapCandidate {
  readonly path: string;
  /** Distinguishes the znode from a later one with the same path. */
  readonly czxid: Zxid;
}

/** The fields of a znode that decide if it is due for deletion. */
export interface ReapableFields {
  readonly owner: bigint;
  readonly numChildren: number;
  /** Number of children created so far. */
  readonly cversion: number;
  readonly mtimeMs: number;
}

/**
 * @returns True for a container or TTL znode that is to be deleted (ContainerManager.getCandidates). It has
 *   no children. A container is due if it had a child, or waited for one for too long; a TTL znode, if its
 *   time has passed.
 * @param nowMs Wall time in ms.
 * @param neverUsedMs How long a container may wait for its first child, in ms; 0 is no limit.
 */
export function isDue(
  { owner, numChildren, cversion, mtimeMs }: ReapableFields,
  nowMs: number,
  neverUsedMs: number,
  rules: OwnerRules,
): boolean {
  if (numChildren > 0) return false;
  const ageMs = nowMs - mtimeMs;
  switch (classifyOwner(owner, rules)) {
    case "container":
      return cversion !== 0 || (neverUsedMs > 0 && ageMs > neverUsedMs);
    case "ttl": {
      const ttlMs = decodeTtlMs(owner);
      return ttlMs > 0 && ageMs > ttlMs;
    }
    default:
      return false;
  }
}

/** Containers and TTL znodes, which the leader deletes when they are due. */
export class ReapableIndex {
  readonly #store: ZnodeStore;
  readonly #containers = new Set<ZnodeRef>();
  readonly #ttls = new Set<ZnodeRef>();

  constructor(store: ZnodeStore) {
    this.#store = store;
  }

  add(ref: ZnodeRef, kind: "container" | "ttl"): void {
    if (kind === "container") this.#containers.add(ref);
    else this.#ttls.add(ref);
  }

  remove(ref: ZnodeRef): void {
    this.#containers.delete(ref);
    this.#ttls.delete(ref);
  }

  get hasTtls(): boolean {
    return this.#ttls.size > 0;
  }

  clear(): void {
    this.#containers.clear();
    this.#ttls.clear();
  }

  /** @returns Up to `countMax` znodes that are due. For the other parameters see {@link isDue}. */
  findDueZnodes(nowMs: number, neverUsedMs: number, countMax: number): ReapCandidate[] {
    const store = this.#store;
    const due: ReapCandidate[] = [];
    for (const refs of [this.#containers, this.#ttls]) {
      for (const ref of refs) {
        if (due.length >= countMax) return due;
        // Most containers have children, and need no further check.
        if (store.numChildrenOf(ref) > 0) continue;
        const fields = {
          owner: store.ownerOf(ref),
          numChildren: 0,
          cversion: store.cversionOf(ref),
          mtimeMs: store.mtimeMsOf(ref),
        };
        if (isDue(fields, nowMs, neverUsedMs, store.ownerRules)) {
          due.push({ path: store.pathOf(ref), czxid: store.czxidOf(ref) });
        }
      }
    }
    return due;
  }
}
