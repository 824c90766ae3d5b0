import { defineSecurityKey, defineSetting, type KeyRow } from "../key_row.ts";
import { decimalInteger, flag, javaInteger, ms, port, text } from "../values.ts";
import { defineKeyAndTrustStoreKeys } from "./tls.ts";

/** Value of `metricsProvider.className` for Prometheus metrics on a port of their own. */
export const prometheusProvider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

const metricsProviders: ReadonlySet<string> = new Set([
  "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
  "org.apache.zookeeper.metrics.impl.NullMetricsProvider",
  prometheusProvider,
]);

const metricsProvider: KeyRow<string> = { ...text, isMissed: (name) => !metricsProviders.has(name) };

/** Keys for four-letter words, the audit log and the HTTP ports. */
export const monitoringKeys = {
  "4lw.commands.whitelist": defineSetting(text, {
    default: "srvr",
    about: "enabled four-letter words, separated by commas; `*` for all",
  }),
  "audit.enable": defineSetting(flag, { default: false, about: "log who changed what" }),
  "admin.enableServer": defineSetting(flag, {
    defaultText: "off, unless a key below sets a port, an address or TLS",
    about: "open the [AdminServer's HTTP port](../guide/operations.md#http)",
  }),
  "admin.serverPort": defineSetting(javaInteger({ min: 0, max: 65535 }), {
    default: 8080,
    about: "port of the AdminServer",
  }),
  "admin.serverAddress": defineSetting(text, {
    defaultText: "all addresses",
    about: "address on which the AdminServer listens; an empty value means 127.0.0.1",
  }),
  "admin.commandURL": defineSetting(text, { default: "/commands", about: "URL prefix for commands" }),
  "admin.forceHttps": defineSetting(defineSecurityKey(flag, false), {
    default: false,
    about: "the AdminServer accepts only TLS, with the stores of `ssl.quorum.*`",
  }),
  "admin.portUnification": defineSetting(flag, {
    default: false,
    about: "the AdminServer accepts both TLS and plain HTTP",
  }),
  "admin.needClientAuth": defineSetting(defineSecurityKey(flag, false), {
    default: false,
    about: "the AdminServer requires client certificates",
  }),
  "admin.snapshot.enabled": defineSetting(flag, { default: true, about: "allow the command `snapshot`" }),
  "admin.restore.enabled": defineSetting(flag, { default: true, about: "allow the command `restore`" }),
  "admin.rateLimiterIntervalInMS": defineSetting(decimalInteger({ unit: ms }), {
    default: 300_000,
    about: "minimum time between two restores",
  }),
  "metricsProvider.className": defineSetting(metricsProvider, {
    about:
      "[the class for Prometheus](../guide/operations.md#http) opens a port for metrics. Others have no effect",
  }),
  "metricsProvider.httpPort": defineSetting(port, { default: 7000, about: "port for Prometheus" }),
  "metricsProvider.httpHost": defineSetting(text, {
    defaultText: "all addresses",
    about: "listen address for the Prometheus port; an empty value means 127.0.0.1",
  }),
  "metricsProvider.httpsPort": defineSetting(defineSecurityKey(port), {
    about: "TLS port for Prometheus",
  }),
  ...defineKeyAndTrustStoreKeys("metricsProvider.ssl."),
  "metricsProvider.ssl.need.client.auth": defineSetting(flag, {
    default: true,
    about: "require client certificates on the Prometheus TLS port",
  }),
  "metricsProvider.ssl.want.client.auth": defineSetting(flag, {
    default: true,
    about: "ask clients for a certificate even if none is required",
  }),
};
