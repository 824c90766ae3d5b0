/**
 * When to ask the Kerberos server (KDC) for a ticket. Asking too seldom keeps a server with a new key out.
 * Asking too often with a wrong key locks the account.
 */

/** What has happened to one ticket. Times are monotonic, so that a corrected clock changes no wait. */
export interface TicketHistory {
  /** When the last request ended; -Infinity before the first. */
  readonly answeredMs: number;
  /** Why the last request failed, if it did. */
  readonly problem: string | undefined;
  /** True if a login has failed since the last request ended. */
  readonly hasLoginFailed: boolean;
}

/** The KDC's last refusal of this process's key. It holds back the requests for all tickets. */
export interface WrongKey {
  readonly refusedMs: number;
  /** When the refused keytab last changed; undefined if it is unknown. */
  readonly keyTabMs: number | undefined;
}

/** The waits between two requests, in ms. */
const waits = { shortestMs: 1000, failedLoginMs: 5000, retryMs: 30_000, wrongKeyMs: 15 * 60_000 };

/**
 * @param now `leftMs` is the time until the ticket expires; not above 0 if there is no valid one.
 * @returns True if it is time to ask the KDC for the ticket.
 */
export function isTicketDue(
  { answeredMs, problem, hasLoginFailed }: TicketHistory,
  wrongKey: WrongKey | undefined,
  now: { readonly ms: number; readonly leftMs: number; readonly keyTabMs: number | undefined },
): boolean {
  const hasWrongKey = wrongKey !== undefined && wrongKey.keyTabMs === now.keyTabMs;
  if (hasWrongKey && now.ms - wrongKey.refusedMs < waits.wrongKeyMs) return false;
  const waitedMs = now.ms - answeredMs;
  // The other side may have a new key, or a clock may have been corrected.
  if (hasLoginFailed && waitedMs >= waits.failedLoginMs) return true;
  if ((problem !== undefined || now.leftMs <= 0) && waitedMs >= waits.retryMs) return true;
  // Half of the time from the last answer to the ticket's end is over.
  return now.leftMs > 0 && waitedMs >= Math.max(waits.shortestMs, now.leftMs);
}
