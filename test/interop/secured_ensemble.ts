/**
 * An ensemble with protection: clients need a certificate, and servers have certificates and log in to each
 * other with a password.
 */
import { writeFileSync } from "node:fs";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { clientCertificate } from "./login_servers.ts";
import { locateStore } from "../kit/tls/tls_stores.ts";

const digest = "org.apache.zookeeper.server.auth.DigestLoginModule required";

/** Without a password: Java takes a fifth of a second to open a store that has one. */
const stores = (prefix: string) => ({
  [`${prefix}.keyStore.location`]: locateStore("plain.pem"),
  [`${prefix}.trustStore.location`]: locateStore("ca.pem"),
});

/** Keys for TLS between servers. */
export function quorumTlsCfg(): Record<string, string> {
  return { sslQuorum: "true", ...stores("ssl.quorum") };
}

/** Keys for logins between servers. @param password What a server logs in with (default: the right one). */
export function quorumSaslCfg(password = "server secret"): Record<string, string> {
  const jaas = makeTempPath("jaas.conf");
  writeFileSync(
    jaas,
    `QuorumServer { ${digest} user_server="server secret"; };
QuorumLearner { ${digest} username="server" password="${password}"; };
`,
  );
  return {
    "quorum.auth.enableSasl": "true",
    "quorum.auth.learnerRequireSasl": "true",
    "quorum.auth.serverRequireSasl": "true",
    "java.security.auth.login.config": jaas,
    "zookeeper.fips-mode": "false",
  };
}

/** What servers and clients need. Servers also have an ordinary client port, for the questions of tests. */
export function securedEnsemble(): { cfg: Record<string, string>; clientFlags: readonly string[] } {
  return {
    cfg: {
      ...stores("ssl"),
      serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
      secureClientPortAddress: "127.0.0.1",
      // Without it Apache's servers read their stores anew for each connection.
      "ssl.authProvider": "x509",
      ...quorumTlsCfg(),
      ...quorumSaslCfg(),
    },
    clientFlags: [
      // Only the load itself may access the znodes that it creates.
      "-Dload.ownsAll=true",
      ...Object.entries(clientCertificate).map(([name, value]) => `-D${name}=${value}`),
    ],
  };
}
