/** Logs in by Kerberos with the settings of Apache's client. */
import type { SaslMechanism } from "../../../mod.ts";
import { type KerberosSection, listIgnoredLoginOptions, type LoginModule } from "../../../src/config/jaas.ts";
import { findIgnoredFlagTopic } from "../../../src/config/java_topics.ts";
import { createKinitInitiator } from "../../../src/io/kerberos/gssapi.ts";
import { useKerberosConfigFile } from "../../../src/io/kerberos/kerberos_setup.ts";
import { GssapiClient, GssError } from "../../../src/protocol/sasl/gssapi.ts";
import { readNamedFile } from "../kit/files/read_named_file.ts";
import { warnOnce } from "../kit/output.ts";
import { type ClientSettings, warnOfIgnoredSettings } from "./apache_client_settings.ts";
import { findCanonicalName } from "./canonical_name.ts";

/** How long a message waits for a server's full name, in ms. */
const lookupMs = 1000;

/**
 * @param modules The section of the JAAS file that has `own`.
 * @throws {CliError} If the keytab cannot be read.
 */
export function makeKerberosMechanism(
  own: KerberosSection,
  modules: readonly LoginModule[],
  settings: ClientSettings,
): SaslMechanism {
  // Fail early on an unreadable keytab: the Kerberos library would only report missing credentials.
  if (own.keyTab !== undefined) readNamedFile(own.keyTab);
  const reason = useKerberosConfigFile(settings("java.security.krb5.conf")?.value);
  if (reason !== undefined) warnOnce(`java.security.krb5.conf is ignored: ${reason}`);
  const flags = [...settings.keys].filter((key) => findIgnoredFlagTopic(key) === "kerberos");
  // A command seldom runs long enough to miss `renewTGT`.
  warnOfIgnoredSettings([
    ...flags,
    ...listIgnoredLoginOptions(modules).filter((name) => name !== "renewTGT"),
  ]);
  const principal = settings("server.principal")?.value;
  const service = settings("sasl.client.username")?.value ?? "zookeeper";
  return async (host) => {
    const target = principal ?? `${service}/${host}`;
    const context = own.principal === undefined || own.keyTab === undefined
      ? createKinitInitiator(target, own.principal)
      : await (await import("./keytab_login.ts")).beginKeyTabLogin(own, target);
    const client = new GssapiClient(context, target);
    if (principal !== undefined) return client;
    const first = () =>
      client.first().catch(async (error: Error) => {
        throw new GssError(`${error.message}${await adviseOnHostName(error, service, host)}`);
      });
    const { description, refusalAdvice } = client;
    return { description, refusalAdvice, first, next: (token) => client.next(token) };
  };
}

/**
 * Suggests the server's full name. Apache's client uses that name by itself. This client does not, because a
 * forged DNS reply would then decide which server it trusts.
 */
async function adviseOnHostName({ message }: Error, service: string, host: string): Promise<string> {
  if (!/Server .*not found in Kerberos database/.test(message)) return "";
  const found = await findCanonicalName(host, lookupMs);
  const name = found === host ? undefined : found;
  const fullName = name === undefined ? "full name" : `full name, ${name}`;
  const flag = `-Dzookeeper.server.principal=${service}/${name ?? "FULL_NAME"}`;
  return `. If ${host} is a short name or an alias, connect by the server's ${fullName}, or add ${flag} to CLIENT_JVMFLAGS`;
}
