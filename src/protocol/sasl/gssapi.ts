/**
 * Logins by Kerberos: SASL's mechanism GSSAPI (RFC 4752). The system's Kerberos library makes and checks the
 * tokens.
 *
 * 1. Client and server exchange tokens until the library has established a context, which knows the client's
 *    name.
 * 2. The server offers to go on without a security layer: a message of 4 bytes, `1 0 0 0`, wrapped by the
 *    library.
 * 3. The client accepts with the same message. It may append a name to act as. The server ignores that name,
 *    as Apache does: a client is who its ticket says.
 *
 * A security layer would encrypt what follows. ZooKeeper never uses one.
 */
import type { LoginExchange, MechanismStep } from "./mechanism.ts";

/** The Kerberos library reported an error, or is not installed. */
export class GssError extends Error {
  override name = "GssError";
}

/**
 * The library's state for one side of a login. Each method throws a {@link GssError} if it does not trust the
 * other side.
 */
export interface GssContext {
  readonly isEstablished: boolean;
  /** Principal of the other side, such as `ada@EXAMPLE.ORG`. */
  readonly peer: string;
  /** Realm of this side; absent if it is unknown. */
  readonly ownRealm?: string;
  /** Processes the peer's token. @returns The next token to send; empty if there is none. */
  step(token: Uint8Array): Uint8Array;
  wrap(message: Uint8Array): Uint8Array;
  unwrap(token: Uint8Array): Uint8Array;
  /** Frees the memory now. Otherwise the garbage collector does so later. */
  close(): void;
}

/**
 * The client's side. Its methods may be asynchronous, as the library asks the Kerberos server (KDC) for a
 * ticket.
 */
export interface GssClientContext extends Pick<GssContext, "isEstablished" | "close"> {
  step(token: Uint8Array): Uint8Array | Promise<Uint8Array>;
  wrap(message: Uint8Array): Uint8Array | Promise<Uint8Array>;
  unwrap(token: Uint8Array): Uint8Array | Promise<Uint8Array>;
}

/**
 * Bit set of security layers (1: none), then the largest message in 3 bytes, which has no meaning without a
 * layer.
 */
const noLayer = new Uint8Array([1, 0, 0, 0]);
const empty = new Uint8Array(0);

export type GssServerStep =
  | { readonly kind: "continue"; readonly token: Uint8Array }
  | { readonly kind: "done"; readonly principal: string }
  | { readonly kind: "refused"; readonly reason: string };

/** The server's side of one login. */
export class GssapiServer {
  readonly #context: GssContext;
  #stage: "context" | "offer" | "choice" | "over" = "context";
  #isBegun = false;

  constructor(context: GssContext) {
    this.#context = context;
  }

  step(token: Uint8Array): GssServerStep {
    try {
      const step = this.#step(token);
      if (step.kind !== "continue") this.#close();
      return step;
    } catch (error) {
      if (!(error instanceof GssError)) throw error;
      this.#close();
      return { kind: "refused", reason: error.message };
    }
  }

  #close(): void {
    if (this.#stage !== "over") this.#context.close();
    this.#stage = "over";
  }

  #step(token: Uint8Array): GssServerStep {
    const context = this.#context;
    switch (this.#stage) {
      case "context": {
        if (token.length === 0 && !this.#isBegun) {
          return {
            kind: "refused",
            reason: "a login with a password (DIGEST-MD5), where Kerberos is expected",
          };
        }
        this.#isBegun = true;
        const next = context.step(token);
        if (!context.isEstablished) return { kind: "continue", token: next };
        if (next.length === 0) return this.#offerNoSecurityLayer();
        this.#stage = "offer";
        return { kind: "continue", token: next };
      }
      case "offer":
        return this.#offerNoSecurityLayer();
      case "choice":
        return context.unwrap(token)[0] === noLayer[0]
          ? { kind: "done", principal: context.peer }
          : { kind: "refused", reason: `${context.peer} asks for a security layer` };
      case "over":
        return { kind: "refused", reason: "an unexpected token after the login" };
    }
  }

  #offerNoSecurityLayer(): GssServerStep {
    this.#stage = "choice";
    return { kind: "continue", token: this.#context.wrap(noLayer) };
  }
}

/** A server refuses a ticket that it cannot decrypt, or that seems too old or too new. */
const kerberosAdvice = "check that the server's keytab has its current key, and that the clocks agree";

/** The client's side of one login. */
export class GssapiClient implements LoginExchange {
  readonly description: string;
  readonly refusalAdvice = kerberosAdvice;
  readonly #context: GssClientContext;
  #stage: "context" | "offer" | "answer" = "context";

  /** @param target Principal of the server, such as `zookeeper/zk1.example.org`. */
  constructor(context: GssClientContext, target: string) {
    this.#context = context;
    this.description = `Kerberos, server ${target}`;
  }

  /** @throws {GssError} If there is no ticket for the server. */
  first(): Promise<Uint8Array> {
    return this.#advance(empty);
  }

  async next(token: Uint8Array | null): Promise<MechanismStep> {
    try {
      const step = await this.#next(token);
      if (step.kind !== "send") this.#context.close();
      return step;
    } catch (error) {
      if (!(error instanceof GssError)) throw error;
      this.#context.close();
      return { kind: "failed", reason: `is not trusted: ${error.message}` };
    }
  }

  async #next(token: Uint8Array | null): Promise<MechanismStep> {
    switch (this.#stage) {
      case "context":
        if (token === null) return { kind: "failed", reason: "has no principal in its JAAS file" };
        return { kind: "send", token: await this.#advance(token) };
      case "offer": {
        const offer = await this.#context.unwrap(token ?? empty);
        if ((offer[0] & noLayer[0]) === 0) return { kind: "failed", reason: "demands a security layer" };
        this.#stage = "answer";
        return { kind: "send", token: await this.#context.wrap(noLayer) };
      }
      case "answer":
        return { kind: "done" };
    }
  }

  async #advance(token: Uint8Array): Promise<Uint8Array> {
    const next = await this.#context.step(token);
    if (this.#context.isEstablished) this.#stage = "offer";
    return next;
  }
}
