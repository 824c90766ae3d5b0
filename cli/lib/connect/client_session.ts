/** Opens the session that the flags of `client_flags.ts` describe. */
import { type ClientOptions, openClient, type ZooKeeper } from "../../../mod.ts";
import type { ClientFlags } from "./client_flags.ts";
import { getClientTls } from "./client_tls.ts";
import { readCredentials } from "./credentials.ts";
import { openSession, type SessionWait } from "./session.ts";
import { chooseServers } from "./which_server/target.ts";

/** The default servers are chosen once, so that a second session uses the same ones as the first. */
let defaultServers: Promise<string> | undefined;

/** The servers that flags name, or the ones a command uses by default. */
export async function resolveServers({ server }: Pick<ClientFlags, "server">): Promise<string> {
  return server ?? await (defaultServers ??= chooseServers());
}

/**
 * Opens the session that flags describe.
 *
 * @param wait Without it there must be a session within 5 s.
 * @throws {CliError} If there is none in time; says why.
 */
export async function openSessionFromFlags(flags: ClientFlags, wait?: SessionWait): Promise<ZooKeeper> {
  return await openSession(await resolveServers(flags), buildClientOptions(flags), wait);
}

/** Opens a new session after the first has expired, and waits for a server without a time limit. */
export async function reopenSessionFromFlags(flags: ClientFlags): Promise<ZooKeeper> {
  const client = openClient(await resolveServers(flags), buildClientOptions(flags));
  await client.connected();
  return client;
}

/** Builds the client's options from the flags. */
export function buildClientOptions(flags: ClientFlags): ClientOptions {
  return { sessionTimeoutMs: flags.sessionTimeout, ...readCredentials(flags), tls: getClientTls() };
}
