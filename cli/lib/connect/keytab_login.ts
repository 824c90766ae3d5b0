/** All sessions of a command share their Kerberos tickets, and ask the KDC by the same rule as a server. */
import { silentLogger } from "../../../src/base/log.ts";
import type { KerberosSection } from "../../../src/config/jaas.ts";
import { anyServer, getTicket, KerberosTickets } from "../../../src/io/kerberos/kerberos_tickets.ts";
import { SystemClock } from "../../../src/io/system_clock.ts";
import type { GssClientContext } from "../../../src/protocol/sasl/gssapi.ts";

const ticketsByOwner = new Map<string, KerberosTickets>();
let lastLogin: GssClientContext | undefined;

/** Makes the client's side of a login. It may block this thread while the library asks the KDC. */
export async function beginKeyTabLogin(own: KerberosSection, target: string): Promise<GssClientContext> {
  const owner = JSON.stringify(own);
  const tickets = ticketsByOwner.get(owner) ??
    new KerberosTickets(own, new SystemClock(), silentLogger, getTicket);
  ticketsByOwner.set(owner, tickets);
  // A mechanism is not told that a server has refused it. Its login just stays unfinished.
  if (lastLogin?.isEstablished === false) tickets.onLoginFailed(anyServer);
  await tickets.renewIfDue(anyServer);
  return lastLogin = tickets.beginLogin(target, anyServer);
}
