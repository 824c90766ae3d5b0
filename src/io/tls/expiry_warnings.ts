import type { LogFields } from "../../base/log.ts";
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
  /** Tells a certificate from the others in its file. */
  readonly subject?: string;
  /** True for an authority that has signed this server's certificate, directly or not. */
  readonly isOwnAuthority?: boolean;
  /** True if peers may work without it. Once it has expired, it no longer counts for `firstEndMs`. */
  readonly isOptional?: boolean;
}

/** A logger, or a check that also needs to know what expires. */
interface Warned {
  warn(message: string, fields: LogFields, ending: Ending): void;
}

/** Warns in the log 30, 7 and 1 days before a certificate expires, and when it has expired. */
export class ExpiryWarnings implements CertificateTimes {
  readonly #logger: Warned;
  readonly #wallMs: () => number;
  /** The expiry times by owner. `warned.days` is the lowest of {@link warnDays} that was logged. */
  readonly #endings = new Map<object, readonly (Ending & { readonly warned: { days: number } })[]>();

  constructor(logger: Warned, wallMs: () => number) {
    this.#logger = logger;
    this.#wallMs = wallMs;
  }

  /** When the first certificate or revocation list expires, in ms since 1970; undefined if there are none. */
  get firstEndMs(): number | undefined {
    const times = this.#all.filter(({ endsMs, isOptional }) => !isOptional || endsMs > this.#wallMs())
      .map(({ endsMs }) => endsMs);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  replace(owner: object, endings: readonly Ending[]): void {
    // Several ports may share a file. Warn only once per file.
    const known = this.#all;
    const isSame = (one: Ending, other: Ending) =>
      one.path === other.path && one.what === other.what && one.endsMs === other.endsMs;
    this.#endings.set(
      owner,
      // The runtime cannot read every date that a certificate may have.
      endings.filter(({ endsMs }) => !Number.isNaN(endsMs)).map((each) => ({
        ...each,
        warned: known.find((one) => isSame(one, each))?.warned ?? { days: Infinity },
      })),
    );
    this.check();
  }

  /** Logs the warnings that are due. Call it at least once a day. */
  check(): void {
    for (const ending of this.#all) {
      const { what, path, endsMs, subject, warned } = ending;
      const days = Math.floor((endsMs - this.#wallMs()) / dayMs);
      const limit = warnDays.find((each) => days < each);
      if (limit === undefined || limit >= warned.days) continue;
      warned.days = limit;
      this.#logger.warn(days < 0 ? `${what} has expired` : `${what} expires soon`, {
        path,
        ...(subject === undefined ? {} : { subject }),
        expires: new Date(endsMs).toISOString(),
        days,
      }, ending);
    }
  }

  get #all() {
    return [...this.#endings.values()].flat();
  }
}
