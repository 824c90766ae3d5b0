import type { Logger } from "../../base/log.ts";
import type { CertificateTimes } from "../../base/network.ts";

const dayMs = 86_400_000;
/** Days before expiry at which a warning is logged. */
const warnDays = [0, 1, 7, 30];

/** A certificate or revocation list, and when it expires. */
export interface Ending {
  /** What expires, worded as the subject of a sentence: `This server's certificate`. */
  readonly what: string;
  readonly path: string;
  /** When it expires, in ms since 1970. */
  readonly endsMs: number;
}

/** Warns in the log 30, 7 and 1 days before a certificate expires, and when it has expired. */
export class ExpiryWarnings implements CertificateTimes {
  readonly #logger: Logger;
  readonly #wallMs: () => number;
  /** The expiry times by owner. `warnedDays` is the lowest of {@link warnDays} that was logged. */
  readonly #endings = new Map<object, readonly (Ending & { warnedDays: number })[]>();

  constructor(logger: Logger, wallMs: () => number) {
    this.#logger = logger;
    this.#wallMs = wallMs;
  }

  /** When the first certificate or revocation list expires, in ms since 1970; undefined if there are none. */
  get firstEndMs(): number | undefined {
    const times = this.#all.map(({ endsMs }) => endsMs);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  replace(owner: object, endings: readonly Ending[]): void {
    // Several ports may share a file. Warn only once per file.
    const known = this.#all;
    const isSame = (one: Ending, other: Ending) =>
      one.path === other.path && one.what === other.what && one.endsMs === other.endsMs;
    this.#endings.set(
      owner,
      endings.map((each) => known.find((one) => isSame(one, each)) ?? { ...each, warnedDays: Infinity }),
    );
    this.check();
  }

  /** Logs the warnings that are due. Call it at least once a day. */
  check(): void {
    for (const ending of this.#all) {
      const { what, path, endsMs } = ending;
      const days = Math.floor((endsMs - this.#wallMs()) / dayMs);
      const limit = warnDays.find((each) => days < each);
      if (limit === undefined || limit >= ending.warnedDays) continue;
      ending.warnedDays = limit;
      this.#logger.warn(days < 0 ? `${what} has expired` : `${what} expires soon`, {
        path,
        expires: new Date(endsMs).toISOString(),
        days,
      });
    }
  }

  get #all() {
    return [...this.#endings.values()].flat();
  }
}
