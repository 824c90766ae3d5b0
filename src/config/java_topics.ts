/**
 * What the security settings of Java are about. Each client command loads this file, so it must not import
 * the table of keys, or zod.
 */
import type { ServerConfig } from "./server_config.ts";

/** What a flag of Java is about. The first pattern that matches counts. */
const topics = [
  // These are keys of zoo.cfg.
  ["harmless", /^java\.security\.(?:auth\.login\.config|krb5\.conf)$|^com\.sun\.net\.ssl\.checkRevocation$/],
  // Debug output, the source of random numbers, and how Java calls Kerberos.
  ["harmless", /\.debug$|^java\.security\.egd$|^sun\.security\.jgss\.(?:native|lib)$|\.useSubjectCredsOnly$/],
  // Zoon's servers have no cipher suites with DHE, and never renegotiate.
  [
    "harmless",
    /^jdk\.tls\.(?:ephemeralDHKeySize|rejectClientInitiatedRenegotiation)$|\.allowUnsafeRenegotiation$/,
  ],
  // Servers of ZooKeeper choose no certificate by SNI, and Zoon has no session tickets.
  ["harmless", /^jsse\.enableSNIExtension$|^jdk\.tls\.\w+\.enableSessionTicketExtension$/],
  // How Java closes a connection, and the size of its buffers.
  ["harmless", /^jdk\.tls\.(?:acknowledgeCloseNotify|maxHandshakeMessageSize)$/],
  ["kerberos", /^(?:(?:java|sun|jdk)\.security\.(?:krb5|jgss)|javax\.security)\./],
  // Apache uses these stores only in place of its own, and a server of Zoon does not start without those.
  ["stores", /^javax\.net\.ssl\.(?:key|trust)Store/],
  // This file can name the JAAS file, and forbid versions and ciphers of TLS.
  ["all", /^java\.security\.properties$/],
  [
    "tls",
    /^(?:javax\.net|jdk\.(?:tls|certpath|security)|jsse|com\.sun\.(?:net\.ssl|security)|sun\.security)\./,
  ],
  ["other", /^java\.security\.|^https\.(?:protocols|cipherSuites)$/],
] as const;

/** @returns What a `-D` flag is about, if it is a security setting of Java that Zoon ignores. */
export function findIgnoredFlagTopic(
  name: string,
): Exclude<typeof topics[number][0], "harmless"> | undefined {
  const topic = topics.find(([, pattern]) => pattern.test(name))?.[0];
  return topic === "harmless" ? undefined : topic;
}

/** True if clients or other servers log in by Kerberos. */
export function usesKerberos({ auth, ensemble }: ServerConfig): boolean {
  const peers = ensemble?.sasl;
  return (auth.sasl?.kerberos ?? peers?.kerberos) !== undefined ||
    (peers !== undefined && "target" in peers.user);
}
