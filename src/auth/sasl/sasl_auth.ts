import type { Hasher } from "../../base/hash.ts";
import type { Random } from "../../base/random.ts";
import type { SaslConfig } from "../../config/sasl.ts";
import type { AuthId } from "../../protocol/acl.ts";
import { AuthProvider } from "../auth_provider.ts";
import { clientRealm, DigestServer } from "../../protocol/sasl/digest_md5.ts";
import { GssapiServer, type GssContext } from "../../protocol/sasl/gssapi.ts";
import { type KerberosNames, mapPrincipalToUser } from "./kerberos_names.ts";

/** The server's reply to one token of a login. */
export type SaslStep =
  | { readonly kind: "continue"; readonly token: Uint8Array }
  | { readonly kind: "done"; readonly token: Uint8Array | null; readonly ids: readonly AuthId[] }
  | { readonly kind: "refused"; readonly reason: string };

export interface SaslLogin {
  /** Processes the client's next token. */
  step(token: Uint8Array): SaslStep;
}

/** Scheme `sasl`: ids are the users' names (SASLAuthenticationProvider, ZooKeeperSaslServer). */
export class SaslAuth extends AuthProvider {
  readonly scheme = "sasl";
  readonly isAuthenticated = true;
  readonly allowsFailed: boolean;
  readonly #hasher: Hasher;
  readonly #random: Random;
  readonly #settings: SaslConfig;
  readonly #beginContext: (() => GssContext) | undefined;

  /** @param beginContext Begins a login by Kerberos. Without it, users log in with passwords. */
  constructor(hasher: Hasher, random: Random, settings: SaslConfig, beginContext?: () => GssContext) {
    super();
    this.#hasher = hasher;
    this.#random = random;
    this.#settings = settings;
    this.#beginContext = beginContext;
    this.allowsFailed = settings.allowsFailed;
  }

  beginLogin(): SaslLogin {
    const { kerberos } = this.#settings;
    return this.#beginContext === undefined || kerberos === undefined
      ? this.#beginPasswordLogin()
      : this.#beginKerberosLogin(this.#beginContext(), kerberos);
  }

  #beginKerberosLogin(context: GssContext, names: KerberosNames): SaslLogin {
    const server = new GssapiServer(context);
    return {
      step: (token) => {
        const step = server.step(token);
        if (step.kind !== "done") return step;
        const user = mapPrincipalToUser(step.principal, context.ownRealm ?? "", names);
        return { kind: "done", token: null, ids: this.#makeIds(user) };
      },
    };
  }

  #beginPasswordLogin(): SaslLogin {
    const server = new DigestServer(this.#hasher, this.#random, clientRealm, this.#settings.passwords);
    return {
      step: (token) => {
        const step = server.step(token);
        return step.kind === "done"
          ? { kind: "done", token: step.token, ids: this.#makeIds(step.user) }
          : step;
      },
    };
  }

  /** Clients log in by requests of type `sasl`, not `auth`. */
  authenticate(): null {
    return null;
  }

  override matches(id: string, aclId: string): boolean {
    return id === aclId || id === "super" || aclId === this.#settings.anyUserId;
  }

  isValidAclId(aclId: string): boolean {
    return aclId !== "";
  }

  #makeIds(user: string): readonly AuthId[] {
    const own = { scheme: this.scheme, id: user };
    return this.#settings.superUsers.includes(user) ? [own, { scheme: "super", id: "" }] : [own];
  }
}
