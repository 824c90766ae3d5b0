import type { ContainerConfig } from "../../config/server_config.ts";
import { JuteReader } from "../../jute/reader.ts";
import { JuteWriter } from "../../jute/writer.ts";
import type { WriteOp } from "../../pipeline/op.ts";
import { deleteContainer } from "../../pipeline/ops/delete.ts";
import type { DataTree } from "../../tree/data_tree.ts";
import type { ReapCandidate } from "../../tree/reapable.ts";

/** The leader's role, which proposes the deletions of a {@link Reaper}. */
export interface ReaperHost {
  /** Proposes a write without a client. @returns False if that is not possible now. */
  submitInternalWrite(op: WriteOp, body: JuteReader): boolean;
}

/**
 * Deletes empty containers and expired TTL znodes, at a limited rate (ContainerManager). Each deletion is a
 * txn of its own. It fails if the znode is no longer due by then: see {@link deleteContainer}.
 */
export class Reaper {
  readonly #tree: DataTree;
  readonly #config: ContainerConfig;
  readonly #host: ReaperHost;
  #searchedMs: number;
  /** When the next deletion is allowed. */
  #nextMs: number;
  #candidates: ReapCandidate[] = [];
  readonly #body = new JuteWriter();

  /** @param nowMs Monotonic ms. */
  constructor(tree: DataTree, config: ContainerConfig, host: ReaperHost, nowMs: number) {
    this.#tree = tree;
    this.#config = config;
    this.#host = host;
    this.#searchedMs = nowMs;
    this.#nextMs = nowMs;
  }

  /**
   * Call this regularly. It searches for znodes every `checkEveryMs`, and deletes them at the limited rate.
   *
   * @param nowMs Monotonic ms.
   * @param wallMs Wall time in ms, for the age of znodes.
   */
  tick(nowMs: number, wallMs: number): void {
    // A search right after a deletion would find that znode again, as its txn is not applied yet.
    if (nowMs < this.#nextMs) return;
    if (this.#candidates.length === 0 && nowMs - this.#searchedMs >= this.#config.checkEveryMs) {
      this.#searchedMs = nowMs;
      const { checkEveryMs, deletionsPerMinuteMax, neverUsedMs } = this.#config;
      // Collect only enough candidates until the next search: the whole tree may be due, and its paths would
      // not fit into memory.
      const countMax = deletionsPerMinuteMax * (1 + checkEveryMs / 60_000);
      this.#candidates = this.#tree.findReapCandidates(wallMs, neverUsedMs, countMax);
      this.#nextMs = nowMs;
    }
    if (this.#candidates.length === 0) return;
    const everyMs = 60_000 / this.#config.deletionsPerMinuteMax;
    const allowed = Math.min(1 + Math.floor((nowMs - this.#nextMs) / everyMs), this.#candidates.length);
    this.#nextMs += allowed * everyMs;
    for (const { path, czxid } of this.#candidates.splice(0, allowed)) {
      this.#body.reset();
      this.#body.string(path);
      this.#body.longNumber(czxid);
      this.#host.submitInternalWrite(deleteContainer, new JuteReader(this.#body.bytes, 0, this.#body.length));
    }
  }
}
