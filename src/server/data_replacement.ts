import type { Clock } from "../base/clock.ts";
import type { LogFields, Logger } from "../base/log.ts";

/** Minimum time between two replacements of a server's data, in ms. */
const intervalMs = 3_600_000;

/**
 * Limits how often a server takes its leader's data because its own differs. If that did not help, another
 * time will not either.
 */
export class DataReplacement {
  /** Earliest time of the next replacement, monotonic ms. */
  #notBeforeMs = 0;

  /**
   * Records the start of a replacement.
   * @param fields Extra fields for the error that is logged on refusal.
   * @returns False if the last replacement was too recent.
   */
  begin(
    { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
    fields: LogFields = {},
  ): boolean {
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#notBeforeMs) {
      logger.error("The data differs from the leader's again, although it was just copied from the leader", {
        ...fields,
        remedy: "compare the servers' data, and report this as a bug",
      });
      return false;
    }
    this.#notBeforeMs = nowMs + intervalMs;
    return true;
  }
}
