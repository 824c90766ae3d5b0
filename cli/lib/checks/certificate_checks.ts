import { isAbsolute } from "node:path";
import { type Logger, silentLogger } from "../../../src/base/log.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { BunNetwork } from "../../../src/io/network/bun_network.ts";
import { ExpiryWarnings } from "../../../src/io/tls/expiry_warnings.ts";
import { PeerIdentities } from "../../../src/io/tls/peer_identities.ts";
import { TlsIdentity } from "../../../src/io/tls/tls_identity.ts";
import { findMember } from "../../../src/quorum/membership.ts";
import type { AddFinding } from "../servers/finding.ts";

/** Reads the TLS files as a server would, and reports what it would log. */
export async function checkCertificates(
  { tls, ensemble, http, serverId }: ServerConfig,
  add: AddFinding,
): Promise<void> {
  const warn: Logger["warn"] = (message, { path, days, ...facts } = {}) =>
    add(
      Number(days) < 0 ? "error" : "warning",
      `${message}: ${Object.values(facts).join(", ")}`,
      "replace the files: a running server reloads them without a restart",
      String(path),
    );
  const logger = { ...silentLogger, warn };
  const expiry = new ExpiryWarnings(logger, Date.now);
  const ofHttp = [ensemble?.tls === undefined ? http.admin?.tls : undefined, http.secureMetrics?.tls];
  for (const settings of [tls, ensemble?.tls, ...ofHttp]) {
    if (settings === undefined) continue;
    try {
      if (settings !== ensemble?.tls) {
        new TlsIdentity(settings, logger, expiry);
        continue;
      }
      const own = serverId === undefined ? undefined : findMember(ensemble.membership, serverId);
      const hosts = own?.addresses.map(({ host }) => host) ?? [];
      const problem = await new PeerIdentities(ensemble.tls, logger, expiry)
        .findProblem(hosts, (name) => new BunNetwork().resolve(name));
      if (problem === undefined) continue;
      const advice = "use another certificate; zoon certificates can create one";
      add("error", `other servers may refuse this certificate: ${problem.reason}`, advice, problem.path);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      for (const { where, rule } of error.problems) {
        const first = rule.includes("ENOENT") && !isAbsolute(where)
          ? "the path is relative, so run this command in the server's working directory. If you did, "
          : "";
        add(
          "error",
          rule,
          `${first}correct the file or that line; otherwise the server will not start`,
          where,
        );
      }
    }
  }
}
