import type { ConfigNotice } from "../../../src/config/config_input.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { createKerberosAcceptor } from "../../../src/io/kerberos/gssapi.ts";
import { prepareKerberos } from "../../../src/io/kerberos/kerberos_setup.ts";
import { GssError } from "../../../src/protocol/sasl/gssapi.ts";
import { findPrincipalHost } from "../../../src/replication/peer_logins.ts";
import { createCollector } from "../../lib/checks/file_checks.ts";
import { findCanonicalName } from "../../lib/connect/canonical_name.ts";
import type { AddFinding, Finding } from "../../lib/status/finding.ts";
import { isReadDenied } from "./tls_files.ts";

/** How long to wait for the full name of a host, in ms. */
const lookupMs = 10_000;

/**
 * Checks that logins would work as they do with Apache. It does not contact the KDC.
 *
 * @param notices The warnings about the configuration.
 * @returns What prevents the upgrade, further warnings, and the keytabs that this user may not read.
 */
export async function checkLogins(
  config: ServerConfig,
  notices: readonly ConfigNotice[],
  zooCfg: string,
): Promise<{ readonly obstacles: Finding[]; readonly changes: string[]; readonly unchecked: string[] }> {
  const [obstacles, changes, unchecked]: [Finding[], string[], string[]] = [[], [], []];
  const add = createCollector(obstacles, zooCfg);
  const ofLibrary = prepareKerberos(config);
  for (const notice of [...notices, ...ofLibrary]) {
    const { kind, message, fields: { remedy: _, ...fields }, advice } = notice;
    const seen = `${message}: ${Object.values(fields).join(", ")}`;
    if (kind === "security differs") add("error", seen, advice);
    else if (kind === "no canonical names") await checkAliases(config, add);
    else if (ofLibrary.includes(notice)) changes.push(seen);
  }
  checkOwnPrincipal(config, add);
  for (const key of [config.auth.sasl?.kerberos, config.ensemble?.sasl?.kerberos]) {
    if (key === undefined) continue;
    if (key.keyTab !== undefined && isReadDenied(key.keyTab)) {
      unchecked.push(key.keyTab);
      continue;
    }
    try {
      createKerberosAcceptor(key);
    } catch (error) {
      if (!(error instanceof GssError)) throw error;
      add("error", error.message, "correct that; otherwise the server will not start");
    }
  }
  return { obstacles, changes, unchecked };
}

/** Reports a principal that Apache 3.4 accepts from a server, and Zoon does not. */
function checkOwnPrincipal({ ensemble }: ServerConfig, add: AddFinding): void {
  const sasl = ensemble?.sasl;
  const principal = sasl?.logsIn && "target" in sasl.user ? sasl.user.principal : undefined;
  if (principal === undefined || findPrincipalHost(principal) !== undefined) return;
  add(
    "error",
    `this server logs in to the others as ${principal}, which has no host. Zoon refuses that, as Apache 3.9 does`,
    "first let each server log in as SERVICE/HOST, with the host of its server.N line: " +
      "change principal and keyTab in the section QuorumLearner of its JAAS file",
  );
}

/** Reports the hosts that Apache replaces by other names before it compares them with principals. */
async function checkAliases({ ensemble }: ServerConfig, add: AddFinding): Promise<void> {
  const hosts = [
    ...new Set(ensemble!.membership.servers.flatMap(({ addresses }) => addresses.map(({ host }) => host))),
  ];
  const names = await Promise.all(hosts.map((host) => findCanonicalName(host, lookupMs)));
  hosts.forEach((host, at) => {
    const name = names[at];
    if (name?.toLowerCase() === host.toLowerCase()) return;
    const canonical = name ?? "a name that could not be looked up";
    add(
      "error",
      `with kerberos.canonicalizeHostNames=true, Apache changes ${host} in server.N to ${canonical}. ` +
        "Zoon does not, so logins between servers may fail",
      `write ${name ?? "the host of that server's principal"} in its place on all servers`,
    );
  });
}
