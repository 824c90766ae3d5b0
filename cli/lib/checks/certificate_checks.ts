import { isAbsolute } from "node:path";
import { type LogFields, type Logger, silentLogger } from "../../../src/base/log.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import type { QuorumTlsConfig } from "../../../src/config/tls_config.ts";
import { BunNetwork } from "../../../src/io/network/bun_network.ts";
import { type Ending, ExpiryWarnings } from "../../../src/io/tls/expiry_warnings.ts";
import { PeerIdentities } from "../../../src/io/tls/peer_identities.ts";
import { TlsIdentity } from "../../../src/io/tls/tls_identity.ts";
import { findMember } from "../../../src/quorum/membership.ts";
import type { Finding } from "../status/finding.ts";
import { type PortSettings, type Refusal, tryAsClient, tryAsPeer } from "./refused_certificates.ts";

export interface CertificateFinding extends Finding {
  /** True if a handshake of the server with itself has failed for this reason. */
  readonly failsHandshake?: boolean;
  /** True if the finding is about a later day, and so explains no failure of today. */
  readonly isForecast?: boolean;
}

/** Reads the TLS files as a server would, and reports what it would log. Then tries them in a handshake. */
export async function checkCertificates(
  { tls, ensemble, http, serverId }: ServerConfig,
): Promise<CertificateFinding[]> {
  const findings = new CertificateFindings();
  // The ports between servers come first: if ports share a fault, it is reported once, and as an error.
  if (ensemble?.tls !== undefined) {
    const own = serverId === undefined ? undefined : findMember(ensemble.membership, serverId);
    await checkPeerPorts(ensemble.tls, own?.addresses.map(({ host }) => host) ?? [], findings);
  }
  const ofHttp = [ensemble?.tls === undefined ? http.admin?.tls : undefined, http.secureMetrics?.tls];
  for (const settings of [tls, ...ofHttp]) {
    if (settings !== undefined) await checkClientPort(settings, findings);
  }
  return findings.all;
}

async function checkPeerPorts(
  settings: QuorumTlsConfig,
  hosts: readonly string[],
  findings: CertificateFindings,
): Promise<void> {
  const identities = findings.load("error", (...logging) => new PeerIdentities(settings, ...logging));
  if (identities === undefined) return;
  const problem = await identities.findProblem(hosts, (name) => new BunNetwork().resolve(name));
  if (problem !== undefined) {
    findings.add({
      severity: "error",
      where: problem.path,
      seen: `other servers may refuse this certificate: ${problem.reason}`,
      advice: "use another certificate; zoon certificates can create one",
    });
  }
  findings.addRefusal(await tryAsPeer(identities, settings));
}

async function checkClientPort(settings: PortSettings, findings: CertificateFindings): Promise<void> {
  const identity = findings.load("warning", (...logging) => new TlsIdentity(settings, ...logging));
  if (identity !== undefined) findings.addRefusal(await tryAsClient(identity, settings));
}

/** Collects findings, one for each fault. */
class CertificateFindings {
  readonly all: CertificateFinding[] = [];

  add(finding: CertificateFinding): void {
    const isKnown = this.all.some(({ where, seen }) => where === finding.where && seen === finding.seen);
    if (!isKnown) this.all.push(finding);
  }

  /** An earlier finding about one of the handshake's files stands for the refusal. */
  addRefusal(refusal: Refusal | undefined): void {
    if (refusal === undefined) return;
    const { finding, paths } = refusal;
    const causes = this.all.filter(({ where, isForecast }) => !isForecast && paths.includes(where));
    if (causes.some(({ severity }) => severity === "error")) return;
    if (causes.length === 0) return this.add({ ...finding, failsHandshake: true });
    this.all[this.all.indexOf(causes[0])] = {
      ...causes[0],
      severity: finding.severity,
      failsHandshake: true,
    };
  }

  /**
   * Adds what a server would log while it reads its files.
   *
   * @param ofAuthority The severity if an authority of the server's own chain has expired.
   * @returns The result of `read`; undefined if a file cannot be used.
   */
  load<T>(
    ofAuthority: Finding["severity"],
    read: (logger: Logger, expiry: ExpiryWarnings) => T,
  ): T | undefined {
    const warn = (message: string, { path, days, ...facts }: LogFields = {}, ending?: Ending) => {
      const ofExpired = ending?.isOwnAuthority ? ofAuthority : "error";
      this.add({
        severity: Number(days) < 0 ? ofExpired : "warning",
        where: String(path),
        seen: `${message}: ${Object.values(facts).join(", ")}`,
        advice: "replace the files: a running server reloads them without a restart",
        isForecast: Number(days) >= 0,
      });
    };
    const logger = { ...silentLogger, warn };
    try {
      return read(logger, new ExpiryWarnings(logger, Date.now));
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error;
      for (const { where, rule, isMissing } of error.problems) {
        const first = isMissing && !isAbsolute(where)
          ? "the path is relative, so run this command in the server's working directory. If you did, "
          : "";
        const advice = `${first}correct the file or that line; otherwise the server will not start`;
        this.add({ severity: "error", where, seen: rule, advice });
      }
      return undefined;
    }
  }
}
