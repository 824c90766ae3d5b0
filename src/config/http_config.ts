import { type ConfigInput, makeWarning, refuse } from "./config_input.ts";
import { prometheusProvider } from "./key_rows/monitoring.ts";
import { buildHttpTls, type HttpTlsConfig, normalizeWildcardHost } from "./tls_config.ts";

export type HttpConfig = Readonly<ReturnType<typeof buildHttp>>;

export interface HttpPort {
  /** The address to listen on; "" means all addresses. */
  readonly host: string;
  readonly port: number;
  /** TLS settings of the port; undefined for plain HTTP. */
  readonly tls?: HttpTlsConfig;
}

/**
 * Builds the settings of the HTTP ports. Apache's AdminServer is on by default up to 3.9. Here a port is
 * opened only if a key asks for it, since port 8080 is often in use.
 */
export function buildHttp(input: ConfigInput) {
  const { values } = input;
  const admin = buildAdminPort(input);
  const path = values["admin.commandURL"];
  const { plain, secure } = buildMetricsPorts(input);
  return {
    /** The port for `/commands`, `/metrics`, `/health` and `/ready`. */
    admin,
    /** The port for only `/metrics`, `/health` and `/ready`. Undefined if `admin` has the same port. */
    metrics: admin !== undefined && isSamePlainPort(admin, plain) ? undefined : plain,
    /** The TLS counterpart of `metrics`. */
    secureMetrics: secure,
    /** Whether the commands `snapshot` and `restore` are enabled. */
    sendsSnapshots: values["admin.snapshot.enabled"],
    restoresSnapshots: values["admin.restore.enabled"],
    /** Minimum time between two restores. */
    rateLimitMs: values["admin.rateLimiterIntervalInMS"],
    /** URL path prefix of the admin commands. */
    commandPath: `/${path.replace(/^\/+|\/+$/g, "")}`,
  };
}

/** True if the admin port and the metrics port are the same plain HTTP port. */
function isSamePlainPort(admin: HttpPort, metrics: HttpPort | undefined): boolean {
  return admin.tls === undefined && admin.port !== 0 && admin.port === metrics?.port &&
    admin.host === metrics.host;
}

/** With TLS, the admin port uses the same stores as TLS between servers (JettyAdminServer). */
function buildAdminPort(input: ConfigInput): HttpPort | undefined {
  const { values } = input;
  const port = values["admin.serverPort"], host = values["admin.serverAddress"];
  const onlyTls = values["admin.forceHttps"];
  const hasTls = onlyTls || values["admin.portUnification"];
  const needsCertificate = values["admin.needClientAuth"];
  const isAsked = input.whereOf.has("admin.serverPort") || host !== undefined || hasTls || needsCertificate;
  if (!(values["admin.enableServer"] ?? isAsked)) return undefined;
  const plain = { host: chooseHost("admin.serverAddress", input), port };
  if (!hasTls) {
    if (needsCertificate) {
      refuse(
        input,
        "admin.needClientAuth",
        "asks for certificates, which need TLS: add admin.forceHttps=true",
      );
    }
    return plain;
  }
  if (needsCertificate && !onlyTls) {
    const message =
      "Clients of the HTTP port need no certificate if they connect without TLS. Set admin.forceHttps=true to require TLS";
    input.notices.push(makeWarning(message, { key: "admin.needClientAuth" }, "set admin.forceHttps=true"));
  }
  const use = { takesPlain: !onlyTls, clientAuth: needsCertificate ? "need" : "none" } as const;
  const key = onlyTls ? "admin.forceHttps" : "admin.portUnification";
  return { ...plain, tls: buildHttpTls(input, key, "ssl.quorum.", use) };
}

function buildMetricsPorts(input: ConfigInput): { plain?: HttpPort; secure?: HttpPort } {
  const { values } = input;
  if (values["metricsProvider.className"] !== prometheusProvider) return {};
  const host = chooseHost("metricsProvider.httpHost", input);
  const port = values["metricsProvider.httpPort"], securePort = values["metricsProvider.httpsPort"];
  if (securePort === undefined) return { plain: { host, port } };
  const clientAuth = values["metricsProvider.ssl.need.client.auth"]
    ? "need"
    : values["metricsProvider.ssl.want.client.auth"]
    ? "want"
    : "none";
  const hasPlain = input.whereOf.has("metricsProvider.httpPort");
  // As in Apache 3.10, if httpPort equals httpsPort, that port accepts both TLS and plain HTTP.
  const takesPlain = hasPlain && port === securePort && port !== 0;
  const tls = buildHttpTls(input, "metricsProvider.httpsPort", "metricsProvider.ssl.", {
    takesPlain,
    clientAuth,
  });
  const plain = hasPlain && !takesPlain ? { host, port } : undefined;
  return { plain, secure: { host, port: securePort, tls } };
}

/** The address to listen on. Without a zoo.cfg, it defaults to that of the client port. */
function chooseHost(
  key: "admin.serverAddress" | "metricsProvider.httpHost",
  { file, values, notices }: ConfigInput,
): string {
  const configured = values[key];
  if (configured === "") {
    const message =
      "An empty address means 127.0.0.1, as in Apache ZooKeeper. For all addresses, write 0.0.0.0";
    notices.push(makeWarning(message, { key }, `set ${key} to 127.0.0.1, or to 0.0.0.0`));
    return "127.0.0.1";
  }
  return normalizeWildcardHost(configured ?? (file === undefined ? values.clientPortAddress : undefined));
}
