/**
 * Logins to other servers by Kerberos.
 *
 * The system's library blocks the calling thread while it asks the Kerberos server (KDC) for a ticket, for
 * seconds if that is slow or down. A server must not block its event loop for that. So:
 *
 * 1. A second thread asks for the ticket.
 * 2. The library keeps the ticket in memory, for all threads of the process.
 * 3. The main thread logs in with it, without asking the KDC.
 */
import { z } from "zod/mini";
import type { KerberosSection } from "../config/jaas.ts";
import { type GssClientContext, GssError } from "../protocol/sasl/gssapi.ts";
import { createKerberosInitiator, type InitiatingContext } from "./gssapi.ts";

/** Hidden command that runs {@link getTicket}. Its argument is the ticket request as JSON. */
const ticketCommand = "kerberos-ticket";

const orderSchema = z.object({
  target: z.string(),
  principal: z.optional(z.string()),
  keyTab: z.optional(z.string()),
});

/** The thread's reply. */
const answerSchema = z.union([
  z.object({ lifetimeSeconds: z.number() }),
  z.object({ problem: z.string() }),
]);

/**
 * The library renews a ticket after half of its lifetime, and would block. The second thread renews it this
 * much earlier.
 */
const marginSeconds = 5;

/** Cached tickets, keyed by the JSON of their request. */
const tickets = new Map<string, { readonly ready: Promise<void>; goodUntilMs: number }>();

/** Creates the GSS context with which this server logs in to another server. */
export function createPeerLoginContext(
  target: string,
  { principal, keyTab }: KerberosSection,
): GssClientContext {
  let context: InitiatingContext | null = null;
  return {
    get isEstablished() {
      return context?.isEstablished === true;
    },
    async step(token) {
      if (context === null) {
        await ensureTicket(JSON.stringify({ target, principal, keyTab }));
        context = createKerberosInitiator(target, { principal, keyTab }, makeCacheKey(target, principal));
      }
      return context.step(token);
    },
    wrap: (message) => context!.wrap(message),
    unwrap: (token) => context!.unwrap(token),
    close: () => context?.close(),
  };
}

/** Gets a ticket; blocks its thread. @returns The answer for the main thread. */
export function getTicket(order: string): z.infer<typeof answerSchema> {
  const { target, principal, keyTab } = orderSchema.parse(JSON.parse(order));
  try {
    const context = createKerberosInitiator(target, { principal, keyTab }, makeCacheKey(target, principal));
    context.step(new Uint8Array(0));
    context.close();
    return { lifetimeSeconds: context.lifetimeSeconds };
  } catch (error) {
    if (!(error instanceof GssError)) throw error;
    return { problem: error.message };
  }
}

/**
 * One cache for each target. Its tickets were got at the same time, so none of them expires before the
 * target's.
 */
function makeCacheKey(target: string, principal: string | undefined): string {
  return `${principal} ${target}`;
}

/** @throws {GssError} If there is no ticket. */
function ensureTicket(order: string): Promise<void> {
  const known = tickets.get(order);
  if (known !== undefined && performance.now() < known.goodUntilMs) return known.ready;
  // Cache the pending request, so that logins which begin before the ticket arrives share it.
  const ticket = { goodUntilMs: Infinity, ready: Promise.resolve() };
  ticket.ready = fetchTicketOnThread(order).then((lifetimeSeconds) => {
    ticket.goodUntilMs = performance.now() + 1000 * Math.max(0, lifetimeSeconds / 2 - marginSeconds);
  }, (error) => {
    tickets.delete(order);
    throw error;
  });
  tickets.set(order, ticket);
  return ticket.ready;
}

function fetchTicketOnThread(order: string): Promise<number> {
  return new Promise((resolve, reject) => {
    // A Worker needs an entry file and the binary has only one, so run this program with the hidden command.
    const thread = new Worker(Bun.main, { argv: [ticketCommand, order] });
    thread.unref();
    thread.onerror = ({ message }) => reject(new GssError(message));
    thread.addEventListener(
      "close",
      () => reject(new GssError("the thread that contacts the KDC has exited")),
    );
    thread.onmessage = ({ data }) => {
      const answer = answerSchema.parse(data);
      if ("problem" in answer) reject(new GssError(answer.problem));
      else resolve(answer.lifetimeSeconds);
    };
  });
}
