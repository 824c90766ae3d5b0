/**
 * Two servers for tests of logins, Zoon's or Apache's. One accepts all clients, and users and certificates;
 * the other requires Kerberos.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type RunningServer, startServer } from "../kit/processes/server.ts";
import { type Kdc, startKdc } from "./kerberos_kdc.ts";
import { locateStore } from "../kit/tls/tls_stores.ts";

/** Subject of the certificate in `client.pem` and `client.p12`. */
export const subject = "CN=cli,O=Zoon";

/** The server's stores, as lines of `zoo.cfg`. */
const serverStores: Record<string, string> = {
  "ssl.keyStore.location": locateStore("keytool.jks"),
  "ssl.keyStore.password": "changeit",
  "ssl.trustStore.location": locateStore("trust.p12"),
  "ssl.trustStore.password": "changeit",
};

/** Files for clients and servers, and the KDC that they name. */
export interface LoginFiles {
  readonly kdc: Kdc;
  /** Sections `Server` and `Client` with a password. */
  readonly passwordJaas: string;
  /** The same with Kerberos, and `Password` for clients that can choose a section. */
  readonly kerberosJaas: string;
  /** @returns Path of a properties file of Apache's client. */
  properties(way: Way): string;
}

/** How a client connects. */
export type Way = "plain" | "tls" | "certificate" | "password" | "wrong" | "both" | "kerberos";

const secure = {
  "zookeeper.client.secure": "true",
  "zookeeper.clientCnxnSocket": "org.apache.zookeeper.ClientCnxnSocketNetty",
  "zookeeper.ssl.trustStore.location": locateStore("trust.jks"),
  "zookeeper.ssl.trustStore.password": "changeit",
};
/** By TLS with a certificate, as Apache's client has it. */
export const clientCertificate: Record<string, string> = {
  ...secure,
  "zookeeper.ssl.keyStore.location": locateStore("client.p12"),
  "zookeeper.ssl.keyStore.password": "changeit",
};
const noLogin = { "zookeeper.sasl.client": "false" };

/** What a properties file of Apache's client says for each way. The sections are those of `kerberosJaas`. */
const javaProperties: Record<Way, Record<string, string>> = {
  plain: noLogin,
  tls: { ...secure, ...noLogin },
  certificate: { ...clientCertificate, ...noLogin },
  password: { "zookeeper.sasl.clientconfig": "Password" },
  wrong: { "zookeeper.sasl.clientconfig": "Wrong" },
  both: { ...clientCertificate, "zookeeper.sasl.clientconfig": "Password" },
  kerberos: {},
};

/** Writes the files into a directory and starts the KDC. */
export async function writeLoginFiles(directory: string): Promise<LoginFiles> {
  const kdc = await startKdc(directory, ["zookeeper/localhost", "ada"]);
  const file = (name: string, text: string) => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };
  const digest = "org.apache.zookeeper.server.auth.DigestLoginModule required";
  const user = (section: string, password: string) =>
    `${section} { ${digest} username="bob" password="${password}"; };\n`;
  for (const [way, properties] of Object.entries(javaProperties)) {
    file(way, Object.entries(properties).map(([name, value]) => `${name}=${value}\n`).join(""));
  }
  return {
    kdc,
    passwordJaas: file(
      "password.conf",
      `Server { ${digest} user_bob="bob secret" user_eve="eve secret" user_zoë="5€"; };\n` +
        user("Client", "bob secret"),
    ),
    kerberosJaas: file(
      "kerberos.conf",
      kdc.section("Server", "zookeeper/localhost@ZOON.TEST") + kdc.section("Client", "ada@ZOON.TEST") +
        user("Password", "bob secret") + user("Wrong", "guess"),
    ),
    properties: (way) => join(directory, way),
  };
}

/** A server's ports. Names in certificates and tickets are `localhost`. */
export interface LoginServers {
  /** Takes clients with TLS and without, with users and without. */
  readonly passwords: string;
  readonly kerberos: string;
  /** What the servers logged. */
  log(): string;
  stop(): Promise<unknown>;
}

/** Starts both servers of one kind. */
export async function startLoginServers(
  flavor: "Zoon" | "Apache",
  { kdc, passwordJaas, kerberosJaas }: LoginFiles,
): Promise<LoginServers> {
  const login = "java.security.auth.login.config";
  const start = (cfg: Record<string, string>, jaas: string): Promise<RunningServer> =>
    flavor === "Zoon" ? startServer({ cfg: { ...cfg, [login]: jaas }, env: kdc.env }) : startServer({
      flavor: "apache-3.9",
      cfg: {
        ...cfg,
        serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
        "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        // Without it the server closes all clients with TLS, unless it also has a secureClientPort.
        "authProvider.x509": "org.apache.zookeeper.server.auth.X509AuthenticationProvider",
        // Without it the server reads its stores anew for each connection, which takes a fifth of a second.
        "ssl.authProvider": "x509",
        // In FIPS mode the server refuses DIGEST-MD5.
        "fips-mode": "false",
      },
      properties: { [login]: jaas, "java.security.krb5.conf": kdc.configFile },
    });
  const starts = [
    start({ ...serverStores, "client.portUnification": "true", "ssl.clientAuth": "want" }, passwordJaas),
    start(
      { "kerberos.removeRealmFromPrincipal": "true", sessionRequireClientSASLAuth: "true" },
      kerberosJaas,
    ),
  ];
  const servers = await Promise.all(starts);
  const [passwords, kerberos] = servers.map(({ port }) => `localhost:${port}`);
  return {
    passwords,
    kerberos,
    log: () => servers.map((server) => server.log()).join("\n"),
    stop: () => Promise.all(servers.map((server) => server.stop())),
  };
}
