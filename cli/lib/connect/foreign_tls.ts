/**
 * The TLS settings in the environment may be meant for other servers than those that a command has started
 * itself. These always accept connections without TLS.
 */
import { CliError } from "../kit/errors.ts";
import { readApacheClientSettings } from "./apache_client_settings.ts";
import { credentialsVariable, jaasVariable } from "./client_flags.ts";
import { forgetClientTls, getClientTls } from "./client_tls.ts";
import { sendFourLetterWord } from "./four_letter_word.ts";
import { readConnectionString } from "./server_addresses.ts";
import { tlsVariables } from "./tls_flags.ts";

const answerMaxMs = 10_000;

/**
 * Removes the TLS settings, unless one of the servers accepts them. Later child processes lack them, too.
 * The logins go with them: a command that also uses the other servers would send those in plain text.
 *
 * @returns True if there were settings, and they are removed.
 */
export async function dropForeignTls(hosts: string, { keepsLogins = false } = {}): Promise<boolean> {
  if (await isTlsUsable(hosts)) return false;
  for (const variable of Object.values(tlsVariables)) delete process.env[variable];
  const settings = readApacheClientSettings(process.env);
  if (settings("client.secure") !== undefined) turnOffJvmFlag("client.secure");
  if (!keepsLogins) {
    for (const variable of [credentialsVariable, jaasVariable]) delete process.env[variable];
    if (settings("java.security.auth.login.config") !== undefined) turnOffJvmFlag("sasl.client");
  }
  forgetClientTls();
  return true;
}

/** The other JVM flags must stay. The last flag of this variable overrides all. */
function turnOffJvmFlag(name: string): void {
  process.env.CLIENT_JVMFLAGS = `${process.env.CLIENT_JVMFLAGS ?? ""} -Dzookeeper.${name}=false`;
}

/** @param subject What connects to the servers, such as "the bench". */
export function formatDroppedTls(subject: string): string {
  return "zoon: the TLS settings in the environment (such as ZOON_CA) do not fit these servers, " +
    `so ${subject} runs without them, and without any logins there (such as ZOON_AUTH)\n`;
}

async function isTlsUsable(hosts: string): Promise<boolean> {
  try {
    if (getClientTls() === undefined) return true;
  } catch (error) {
    if (error instanceof CliError) return false;
    throw error;
  }
  for (const server of readConnectionString(hosts).servers) {
    const answer = await sendFourLetterWord(server, "srvr", answerMaxMs);
    if (answer.kind === "text" && answer.text !== "") return true;
  }
  return false;
}
