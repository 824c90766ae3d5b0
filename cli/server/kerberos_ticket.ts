import { Argument, Command } from "@commander-js/extra-typings";

/**
 * `zoon kerberos-ticket`: `zoon server` runs it in a thread of its own, because it waits for the KDC. Hidden
 * from users.
 */
export function defineKerberosTicketCommand() {
  return new Command("kerberos-ticket")
    .description("Get a ticket for another server, in a thread of this one.")
    .addArgument(new Argument("<order>", "what to get, as JSON"))
    .action(async (order) => {
      const { getTicket } = await import("../../src/io/kerberos_tickets.ts");
      postMessage(getTicket(order));
    });
}
