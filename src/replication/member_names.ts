import { type FailedLookup, lookupRemedy } from "../admin/lookup_text.ts";
import type { Clock, Timer } from "../base/clock.ts";
import type { HostNames } from "../base/host_names.ts";
import type { Logger } from "../base/log.ts";

/**
 * Interval between checks, in ms. New and failed names are looked up at every check, the rest at every tenth.
 */
const checkMs = 1000;
const checksPerRefresh = 10;

/**
 * Looks up the host names of all members regularly, so that their addresses are known when DNS fails. Reports
 * the lookups that fail.
 */
export class MemberNames {
  readonly #names: HostNames;
  readonly #hosts: () => readonly string[];
  readonly #world: { readonly clock: Clock; readonly logger: Logger };
  #logged: readonly string[] = [];
  #timer: Timer | null = null;

  constructor(
    names: HostNames,
    hosts: () => readonly string[],
    world: { readonly clock: Clock; readonly logger: Logger },
  ) {
    this.#names = names;
    this.#hosts = hosts;
    this.#world = world;
  }

  get failed(): FailedLookup[] {
    return this.#hosts().flatMap((host) => {
      const reason = this.#names.findProblem(host);
      return reason === undefined ? [] : [{ host, reason, lastAddress: this.#names.lastKnown(host)[0] }];
    });
  }

  start(): void {
    this.#check(0);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #check(count: number): void {
    const { clock, logger } = this.#world;
    const { failed } = this;
    for (const host of this.#hosts()) {
      const failure = failed.find((each) => each.host === host);
      const [address] = this.#names.lastKnown(host);
      const isLogged = this.#logged.includes(host);
      if (failure && !isLogged) {
        logger.warn("DNS lookup of a member failed", { ...failure, next: lookupRemedy });
      }
      if (!failure && isLogged) logger.info("DNS lookup of a member works again", { host, address });
      if (failure || address === undefined || count % checksPerRefresh === 0) this.#names.refresh(host);
    }
    this.#logged = failed.map(({ host }) => host);
    this.#timer = clock.setTimer(checkMs, () => this.#check(count + 1));
  }
}
