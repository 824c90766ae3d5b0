/** What the client side of a SASL login does next. */
export type MechanismStep =
  | { readonly kind: "send"; readonly token: Uint8Array }
  /** The peer has accepted the login and authenticated itself. */
  | { readonly kind: "done" }
  /**
   * The reason continues a sentence that begins with the other side's name, such as "does not speak
   * DIGEST-MD5".
   */
  | { readonly kind: "failed"; readonly reason: string };

/**
 * The client's side of one SASL login. Its steps may be asynchronous, for example to ask a Kerberos server
 * for a ticket.
 */
export interface LoginExchange {
  /** For messages: mechanism and user, such as `DIGEST-MD5, user bob`. */
  readonly description: string;
  /** What to check if the other side refuses the login (default: the user name and password). */
  readonly refusalAdvice?: string;
  /** The first token to send. */
  first(): Uint8Array | Promise<Uint8Array>;
  /** @param token Null if the other side accepts the login without sending a token. */
  next(token: Uint8Array | null): MechanismStep | Promise<MechanismStep>;
}

/** @returns What the user should check after the other side has refused this login. */
export function adviseOnRefusal({ refusalAdvice }: LoginExchange): string {
  return refusalAdvice ?? "check the user name and password";
}
