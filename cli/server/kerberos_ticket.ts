import { Argument, Command } from "@commander-js/extra-typings";

/**
 * `zoon kerberos-ticket`: `zoon server` runs it in a thread of its own, because it waits for the KDC. Hidden
 * from users.
 */
export function defineKerberosTicketCommand() {
  return new Command("kerberos-ticket")
    .description("Get a Kerberos ticket for another server. Runs in a server thread.")
    .addArgument(new Argument("<order>", "the ticket request, as JSON"))
    .action(async (order) => {
      const { getTicket } = await import("../../src/io/kerberos/kerberos_tickets.ts");
      postMessage(getTicket(order));
    });
}
