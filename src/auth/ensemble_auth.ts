import type { Counter } from "../metrics/counter.ts";
import type { AuthId } from "../protocol/acl.ts";
import { AuthProvider } from "./auth_provider.ts";

export interface EnsembleAuthCounts {
  readonly successes: Counter;
  readonly failures: Counter;
  /** Counts clients that sent no ensemble name. */
  readonly skips: Counter;
}

/**
 * Scheme `ensemble`: no login, but a check that a client has reached the right ensemble
 * (EnsembleAuthenticationProvider). The client sends the ensemble's name. If it is wrong, the server
 * disconnects without a reply, and the client tries its next server.
 */
export class EnsembleAuth extends AuthProvider {
  readonly scheme = "ensemble";
  readonly isAuthenticated = false;
  readonly #names: ReadonlySet<string>;
  readonly #counts: EnsembleAuthCounts;

  /** @param names The names of this ensemble (`ensembleAuthName`). */
  constructor(names: readonly string[], counts: EnsembleAuthCounts) {
    super();
    this.#names = new Set(names);
    this.#counts = counts;
  }

  /** @returns True if the credential is a name of this ensemble, or empty. */
  accepts(credential: Uint8Array): boolean {
    const { successes, failures, skips } = this.#counts;
    const isAccepted = credential.length === 0 || this.#names.has(new TextDecoder().decode(credential));
    (credential.length === 0 ? skips : isAccepted ? successes : failures).add(1);
    return isAccepted;
  }

  /** Returns no ids: the `ensemble` scheme does not identify clients. */
  authenticate(): readonly AuthId[] {
    return [];
  }

  isValidAclId(): boolean {
    return false;
  }
}
