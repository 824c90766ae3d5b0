/**
 * Kerberos tickets for logins to servers.
 *
 * The system's library blocks the calling thread while it asks the Kerberos server (KDC) for a ticket, for a
 * minute if that is silent. A server must not block its event loop, and an election must not need the KDC:
 *
 * 1. A second thread gets a ticket for each other member, into a new cache in memory that all threads share.
 * 2. The main thread logs in with that cache. It has no key, so the library cannot renew the ticket there.
 * 3. When {@link isTicketDue} says so, a thread gets the next ticket. The old one is used until that arrives.
 *
 * A command with a keytab does the same on its main thread. Left to itself, the library would try a wrong key
 * at each login.
 */
import { statSync } from "node:fs";
import { z } from "zod/mini";
import type { Clock } from "../../base/clock.ts";
import type { Logger } from "../../base/log.ts";
import type { KerberosSection } from "../../config/jaas.ts";
import { type GssClientContext, GssError } from "../../protocol/sasl/gssapi.ts";
import type { PeerTickets } from "../../replication/peer_logins.ts";
import {
  createCachedInitiator,
  destroyCache,
  fillCache,
  type InitiatingContext,
  WrongKeyError,
} from "./gssapi.ts";
import { isTicketDue, type WrongKey } from "./kerberos_schedule.ts";

/** Hidden command that runs {@link getTicket}. Its argument is the ticket request as JSON. */
const ticketCommand = "kerberos-ticket";

const orderSchema = z.object({
  target: z.string(),
  principal: z.optional(z.string()),
  keyTab: z.optional(z.string()),
  cache: z.string(),
});

/** The thread's reply. The time is wall time, as in a ticket. */
const answerSchema = z.union([
  z.object({ expiresAtMs: z.number() }),
  z.object({ problem: z.string(), isKeyWrong: z.optional(z.boolean()) }),
]);
type Answer = z.infer<typeof answerSchema>;

/** Stands for the ticket-granting ticket, with which the library gets a ticket for any server. */
export const anyServer = "any server";

let cacheCount = 0;

/** The ticket for one target. */
class Ticket {
  cache: string | undefined;
  expiresAtMs = 0;
  answeredMs = -Infinity;
  problem: string | undefined;
  hasLoginFailed = false;
  renewal: Promise<void> | undefined;
}

/** The tickets of one principal. */
export class KerberosTickets implements PeerTickets {
  readonly #own: KerberosSection;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #ask: (order: string) => Answer | Promise<Answer>;
  readonly #tickets = new Map<string, Ticket>();
  #wrongKey: WrongKey & { readonly problem: string } | undefined;
  /** Requests run one after the other, so that only the first one tries a wrong key. */
  #lastRenewal = Promise.resolve();

  /** @param ask Runs {@link getTicket}. */
  constructor(
    own: KerberosSection,
    clock: Clock,
    logger: Logger,
    ask: (order: string) => Answer | Promise<Answer> = askOnThread,
  ) {
    this.#own = own;
    this.#clock = clock;
    this.#logger = logger;
    this.#ask = ask;
  }

  /** @returns A promise for the end of the request, if there is one. */
  renewIfDue(target: string): Promise<void> | undefined {
    const ticket = this.#findTicket(target);
    if (ticket.renewal === undefined && this.#isDue(ticket)) {
      ticket.renewal = this.#lastRenewal = this.#lastRenewal
        .then(() => this.#isDue(ticket) ? this.#fetch(target, ticket) : undefined)
        .catch((error: Error) => void (ticket.problem = error.message))
        .finally(() => ticket.renewal = undefined);
    }
    return ticket.renewal;
  }

  onLoginFailed(target: string): void {
    this.#findTicket(target).hasLoginFailed = true;
  }

  beginLogin(target: string, ticketTarget = target): GssClientContext {
    let context: InitiatingContext | null = null;
    return {
      get isEstablished() {
        return context?.isEstablished === true;
      },
      step: async (token) =>
        (context ??= createCachedInitiator(target, await this.#findCache(ticketTarget))).step(token),
      wrap: (message) => context!.wrap(message),
      unwrap: (token) => context!.unwrap(token),
      close: () => context?.close(),
    };
  }

  /** Waits for the KDC only if there is no valid ticket. @throws {GssError} */
  async #findCache(target: string): Promise<string> {
    const ticket = this.#findTicket(target);
    if (this.#clock.wallMs() >= ticket.expiresAtMs) {
      ticket.hasLoginFailed = true;
      await this.renewIfDue(target);
    }
    // With an expired ticket, the library would ask the KDC on this thread.
    if (this.#clock.wallMs() < ticket.expiresAtMs) return ticket.cache!;
    throw new GssError(this.#wrongKey?.problem ?? ticket.problem ?? `the ticket for ${target} has expired`);
  }

  #findTicket(target: string): Ticket {
    if (!this.#tickets.has(target)) this.#tickets.set(target, new Ticket());
    return this.#tickets.get(target)!;
  }

  #isDue(ticket: Ticket): boolean {
    return isTicketDue(ticket, this.#wrongKey, {
      ms: this.#clock.monotonicMs(),
      leftMs: ticket.expiresAtMs - this.#clock.wallMs(),
      keyTabMs: this.#wrongKey && this.#readKeyTabTime(),
    });
  }

  #readKeyTabTime(): number | undefined {
    try {
      // Some tools give each file the same modification time.
      return statSync(this.#own.keyTab ?? "").ctimeMs;
    } catch {
      return undefined;
    }
  }

  async #fetch(target: string, ticket: Ticket): Promise<void> {
    const { principal, keyTab } = this.#own;
    const [cache, keyTabMs, hadFailed] = [`zoon-${++cacheCount}`, this.#readKeyTabTime(), !!ticket.problem];
    const answer = await this.#ask(JSON.stringify({ target, principal, keyTab, cache }));
    [ticket.answeredMs, ticket.hasLoginFailed] = [this.#clock.monotonicMs(), false];
    const countSeconds = () => Math.max(0, Math.floor((ticket.expiresAtMs - this.#clock.wallMs()) / 1000));
    if ("expiresAtMs" in answer) {
      if (ticket.cache !== undefined) destroyCache(ticket.cache);
      [ticket.cache, ticket.expiresAtMs, ticket.problem] = [cache, answer.expiresAtMs, undefined];
      this.#wrongKey = undefined;
      const fields = { target, seconds: countSeconds() };
      return this.#logger[hadFailed ? "info" : "debug"]("Got a Kerberos ticket for another server", fields);
    }
    const { problem, isKeyWrong } = answer;
    ticket.problem = problem;
    this.#wrongKey = isKeyWrong ? { refusedMs: ticket.answeredMs, keyTabMs, problem } : undefined;
    if (!hadFailed || isKeyWrong) {
      this.#logger.warn("Cannot get a new Kerberos ticket for another server. Elections need a valid one", {
        target,
        secondsLeft: countSeconds(),
        reason: problem,
      });
    }
    destroyCache(cache);
  }
}

/** Gets a ticket; blocks its thread. @returns The answer for the main thread. */
export function getTicket(order: string): Answer {
  const { target, principal, keyTab, cache } = orderSchema.parse(JSON.parse(order));
  let context: InitiatingContext | undefined;
  try {
    let seconds = fillCache(cache, { principal, keyTab }, target);
    if (target !== anyServer) {
      // The ticket stays out of the cache of `kinit`, where it would outlast a new key of the target.
      context = createCachedInitiator(target, cache);
      context.step(new Uint8Array(0));
      seconds = context.lifetimeSeconds;
    }
    // The library counts whole seconds.
    return { expiresAtMs: Date.now() + 1000 * (seconds - 1) };
  } catch (error) {
    if (!(error instanceof GssError)) throw error;
    return { problem: error.message, isKeyWrong: error instanceof WrongKeyError };
  } finally {
    context?.close();
  }
}

function askOnThread(order: string): Promise<Answer> {
  return new Promise((resolve) => {
    // A Worker needs an entry file and the binary has only one, so run this program with the hidden command.
    const thread = new Worker(Bun.main, { argv: [ticketCommand, order] });
    thread.unref();
    thread.onerror = ({ message }) => resolve({ problem: message });
    thread.addEventListener(
      "close",
      () => resolve({ problem: "the thread that contacts the KDC has exited" }),
    );
    thread.onmessage = ({ data }) => resolve(answerSchema.parse(data));
  });
}
