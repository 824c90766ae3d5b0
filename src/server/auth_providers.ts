import type { AuthProvider } from "../auth/auth_provider.ts";
import { DigestAuth } from "../auth/digest_auth.ts";
import { EnsembleAuth } from "../auth/ensemble_auth.ts";
import { IpAuth } from "../auth/ip_auth.ts";
import { SaslAuth } from "../auth/sasl/sasl_auth.ts";
import { X509Auth } from "../auth/x509_auth.ts";
import type { ServerConfig } from "../config/server_config.ts";
import type { ServerMetrics } from "../metrics/server_metrics.ts";
import { GssError } from "../protocol/sasl/gssapi.ts";
import type { ServerEnvironment } from "./environment.ts";

/**
 * @returns A provider for each authentication scheme that the configuration enables.
 * @throws {GssError} If Kerberos is configured, but this system has no GSSAPI library.
 */
export function makeAuthProviders(
  config: ServerConfig,
  { hasher, random, kerberos }: ServerEnvironment,
  metrics: ServerMetrics,
): AuthProvider[] {
  const providers: AuthProvider[] = [new IpAuth()];
  if (config.auth.digestEnabled) {
    const superDigest = config.auth.superDigest ?? null;
    providers.push(new DigestAuth(hasher, { algorithm: config.auth.digestAlgorithm, superDigest }));
  }
  if (config.tls !== undefined) providers.push(new X509Auth(config.auth.superSubject));
  const { sasl, ensembleNames } = config.auth;
  if (ensembleNames !== undefined) providers.push(new EnsembleAuth(ensembleNames, metrics.ensembleAuth));
  if (sasl?.kerberos !== undefined && kerberos === undefined) {
    throw new GssError("Kerberos is not available in this environment");
  }
  const beginContext = sasl?.kerberos && kerberos?.(sasl.kerberos);
  if (sasl !== undefined) providers.push(new SaslAuth(hasher, random, sasl, beginContext));
  return providers;
}
