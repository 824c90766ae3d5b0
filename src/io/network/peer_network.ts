import type { Logger } from "../../base/log.ts";
import type { Network } from "../../base/network.ts";
import type { EnsembleConfig } from "../../config/server_config.ts";
import { serverOf } from "../../quorum/membership.ts";
import { BunNetwork } from "./bun_network.ts";
import type { ExpiryWarnings } from "../tls/expiry_warnings.ts";
import { ownCertificateProblem } from "../tls/own_certificate.ts";
import { PeerNames } from "../tls/peer_names.ts";
import { TlsIdentity } from "../tls/tls_identity.ts";

/**
 * Reads the certificate files for TLS between servers.
 *
 * @returns A function that makes the network between servers, for `ServerEnvironment.peerNetwork`.
 * @throws {ConfigError} If a file cannot be used.
 */
export function securePeers(
  { membership, tcpKeepAlive, tls }: Pick<EnsembleConfig, "membership" | "tcpKeepAlive" | "tls">,
  self: number,
  logger: Logger,
  certificates?: ExpiryWarnings,
): (memberHosts: () => readonly string[]) => Network {
  const config = tls!;
  const ownHosts = serverOf(membership, self)?.addresses.map(({ host }) => host) ?? [];
  const identity = new TlsIdentity(config, logger, certificates);
  const lookUp = (name: string) => new BunNetwork().resolve(name);
  void ownCertificateProblem(identity.certificate, config.checksNames ? ownHosts : [], lookUp).then(
    (reason) => {
      if (reason === undefined) return;
      logger.warn("Other servers may refuse this server's certificate", {
        path: config.keyStore.path,
        reason,
      });
    },
  );
  const use = config.takesPlain ? "optional" : "required";
  return (memberHosts) => {
    const resolve = (name: string) => network.resolve(name);
    const secure = { identity, peers: new PeerNames({ config, memberHosts, resolve }) };
    const network: BunNetwork = new BunNetwork({
      dialKeepAlive: tcpKeepAlive,
      tls: { ...secure, logger },
      dialTls: config.dials ? secure : undefined,
    });
    return {
      handshakes: network.handshakes,
      resolve,
      listen: (host, port, accept) => network.listen(host, port, accept, undefined, use),
      dial: (host, port, timeoutMs, open) => network.dial(host, port, timeoutMs, open),
    };
  };
}
