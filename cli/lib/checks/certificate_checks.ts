import { type Logger, silentLogger } from "../../../src/base/log.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { BunNetwork } from "../../../src/io/network/bun_network.ts";
import { ownCertificateProblem } from "../../../src/io/tls/own_certificate.ts";
import { TlsIdentity } from "../../../src/io/tls/tls_identity.ts";
import { serverOf } from "../../../src/quorum/membership.ts";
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
      "put new files in its place: a running server takes them without a restart",
      String(path),
    );
  const ofHttp = [ensemble?.tls === undefined ? http.admin?.tls : undefined, http.secureMetrics?.tls];
  for (const settings of [tls, ensemble?.tls, ...ofHttp]) {
    if (settings === undefined) continue;
    try {
      const { certificate } = new TlsIdentity(settings, { ...silentLogger, warn });
      if (settings !== ensemble?.tls || serverId === undefined) continue;
      const own = ensemble.tls.checksNames ? serverOf(ensemble.membership, serverId) : undefined;
      const hosts = own?.addresses.map(({ host }) => host) ?? [];
      const reason = await ownCertificateProblem(
        certificate,
        hosts,
        (name) => new BunNetwork().resolve(name),
      );
      if (reason === undefined) continue;
      const advice = "another certificate; zoon certificates makes some";
      add("error", `other servers may refuse this certificate: ${reason}`, advice, settings.keyStore.path);
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      for (const { where, rule } of error.problems) {
        add("error", rule, "correct the file or that line; the server does not start with it", where);
      }
    }
  }
}
