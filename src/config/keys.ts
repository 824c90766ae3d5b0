import { digestBytes } from "../base/digest_algorithms.ts";
import { keeperFeatureNames } from "../base/keeper_feature_names.ts";
import { authToLocal } from "./auth_to_local.ts";
import { always, javaOnly, type KeyRow, noEffect, protects } from "./key_row.ts";
import { tlsKeys } from "./tls_keys.ts";
import {
  decoded,
  flag,
  fraction,
  hours,
  list,
  named,
  oneOf,
  path,
  port,
  serverIds,
  size,
  someOf,
  text,
  type ValueOf,
  whole,
  word,
} from "./values.ts";

const ms = "milliseconds";
const bytes = "bytes";

/** Value of `metricsProvider.className` for Prometheus metrics on a port of their own. */
export const prometheusProvider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";

const metricsProviders: ReadonlySet<string> = new Set([
  "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
  "org.apache.zookeeper.metrics.impl.NullMetricsProvider",
  prometheusProvider,
]);

/** A hash function by any of its names in Java. */
const digestAlgorithm = {
  ...oneOf<string>({
    "sha": "SHA1",
    "sha-1": "SHA1",
    ...Object.fromEntries(
      Object.keys(digestBytes).flatMap((name) =>
        [name, name.replace("SHA-", "SHA")].map((alias) => [alias.toLowerCase(), name])
      ),
    ),
  }),
  expected: `one of ${Object.keys(digestBytes).join(", ")}`,
};

/**
 * Keys that Apache parses itself (QuorumPeerConfig.parseProperties). It makes Java properties of all others.
 */
const fileKeys = {
  dataDir: path("a directory"),
  dataLogDir: path("a directory"),
  clientPort: port,
  clientPortAddress: named("a host name or address"),
  clientPortListenBacklog: noEffect(whole({ min: -1 }), -1),
  tickTime: whole({ min: 1, unit: ms }),
  maxClientCnxns: whole(),
  minSessionTimeout: whole({ min: -1, unit: ms }),
  maxSessionTimeout: whole({ min: -1, unit: ms }),
  initLimit: whole({ min: 0, unit: "ticks" }),
  syncLimit: whole({ min: 0, unit: "ticks" }),
  connectToLearnerMasterLimit: whole({ min: 0, unit: "ticks" }),
  electionAlg: always(oneOf({ "3": 3 })),
  peerType: oneOf<"participant" | "observer">({ participant: "participant", observer: "observer" }),
  quorumListenOnAllIPs: flag,
  syncEnabled: flag,
  dynamicConfigFile: path("a file"),
  standaloneEnabled: flag,
  reconfigEnabled: flag,
  "autopurge.snapRetainCount": whole(),
  "autopurge.purgeInterval": hours,
  // Not one of Apache's, which ignores it.
  "autopurge.snapRetainDays": whole({ min: 0 }),
  localSessionsEnabled: flag,
  localSessionsUpgradingEnabled: flag,
  secureClientPort: protects(port),
  secureClientPortAddress: named("a host name or address"),
  observerMasterPort: noEffect(port, 0),
  sslQuorum: protects(flag, false),
  portUnification: protects(flag, false),
  "multiAddress.enabled": flag,
  "multiAddress.reachabilityCheckEnabled": noEffect(flag, true),
  "multiAddress.reachabilityCheckTimeoutMs": noEffect(whole({ min: 1, unit: ms }), 1000),
  "quorum.auth.enableSasl": protects(flag, false),
  "quorum.auth.learnerRequireSasl": protects(flag, false),
  "quorum.auth.serverRequireSasl": protects(flag, false),
  "quorum.auth.learner.saslLoginContext": named("a section of the JAAS file"),
  "quorum.auth.server.saslLoginContext": named("a section of the JAAS file"),
  "quorum.auth.kerberos.servicePrincipal": named("the servers' principal, such as zkquorum/_HOST"),
  "quorum.cnxn.threads.size": noEffect(whole(), 20),
  "jvm.pause.monitor": noEffect(flag, false),
  "jvm.pause.info-threshold.ms": noEffect(whole({ unit: ms }), 1000),
  "jvm.pause.warn-threshold.ms": noEffect(whole({ unit: ms }), 10_000),
  "jvm.pause.sleep.time.ms": noEffect(whole({ unit: ms }), 500),
  "metricsProvider.className": { ...text, isMissed: (name: string) => !metricsProviders.has(name) },
  "metricsProvider.httpHost": text,
  "metricsProvider.httpPort": port,
  "metricsProvider.httpsPort": protects(port),
  "metricsProvider.exportJvmInfo": noEffect(flag, true),
  oraclePath: noEffect(text, ""),
} as const;

/**
 * All keys of Apache's with a fixed name. This table decides how a value is read, whether the key works,
 * gives a warning or stops the start, and which key is suggested for a misspelt one.
 *
 * If a value makes no sense, the server refuses to start. Apache does that only for {@link fileKeys}; for the
 * others it silently takes the default.
 */
export const knownKeys = {
  ...fileKeys,
  // Zoon's own.
  availabilityZone: named("a zone, such as eu-central-1a"),
  "keeper.disabledFeatures": someOf(keeperFeatureNames),
  holdClientsMs: whole({ min: 0, unit: ms }),
  preferredLeaders: serverIds,
  silentLeaderMs: whole({ min: 0, unit: ms }),
  maxMemoryBytes: size,
  maxTreeBytes: size,
  // Apache's Java properties.
  "4lw.commands.whitelist": text,
  snapCount: decoded(),
  snapSizeLimitInKb: decoded({ min: -1, unit: "KB" }),
  txnLogSizeLimitInKb: decoded({ min: -1, unit: "KB" }),
  preAllocSize: whole({ unit: "KB" }),
  commitLogCount: whole(),
  snapshotSizeFactor: fraction(-1, 1),
  forceSync: word("no", false),
  "fsync.warningthresholdms": decoded({ min: 0, unit: ms }),
  "snapshot.compression.method": oneOf<"none" | "gzip" | "snappy">({
    "": "none",
    gz: "gzip",
    snappy: "snappy",
  }),
  "snapshot.trust.empty": flag,
  "digest.enabled": flag,
  "serializeLastProcessedZxid.enabled": flag,
  "closeSessionTxn.enabled": flag,
  "db.autocreate": flag,
  "datadir.autocreate": flag,
  flushDelay: decoded({ min: 0, unit: ms }),
  maxWriteQueuePollTime: noEffect(decoded({ min: 0, unit: ms })),
  maxBatchSize: decoded({ min: 1 }),
  globalOutstandingLimit: decoded({ min: 1 }),
  maxCnxns: decoded(),
  leaderServes: word("no", false),
  skipACL: word("yes", true),
  enforceQuota: flag,
  enableEagerACLCheck: noEffect(flag, false),
  "audit.enable": flag,
  extendedTypesEnabled: flag,
  emulate353TTLNodes: flag,
  serverCnxnFactory: {
    ...text,
    isMissed: (name) => !/^org\.apache\.zookeeper\.server\.(?:NIO|Netty)ServerCnxnFactory$/.test(name),
  } as KeyRow<string>,
  maxResponseCacheSize: noEffect(decoded(), 400),
  maxGetChildrenResponseCacheSize: noEffect(decoded(), 400),
  cnxTimeout: whole({ min: 1, unit: ms }),
  quorumCnxnTimeoutMs: decoded({ min: -1, unit: ms }),
  electionPortBindRetry: decoded({ min: 0 }),
  "fastleader.minNotificationInterval": decoded({ min: 1, unit: ms }),
  "fastleader.maxNotificationInterval": decoded({ min: 1, unit: ms }),
  "leader.maxConcurrentSnapSyncs": decoded({ min: 1 }),
  "leader.maxConcurrentDiffSyncs": decoded({ min: 1 }),
  "leader.maxTimeToWaitForEpoch": decoded({ min: -1, unit: ms }),
  leaderConnectDelayDuringRetryMs: decoded({ min: 0, unit: ms }),
  "observer.reconnectDelayMs": decoded({ min: 0, unit: ms }),
  "observer.election.DelayMs": decoded({ min: 0, unit: ms }),
  "observerMaster.sizeLimit": noEffect(decoded({ unit: bytes }), 33_554_432),
  "learner.asyncSending": always(flag),
  "learner.closeSocketAsync": always(flag),
  "leader.closeSocketAsync": always(flag),
  "leader.ackLoggingFrequency": noEffect(decoded(), 1000),
  "follower.skipLearnerRequestToNextProcessor": noEffect(flag, false),
  forward_learner_requests_to_commit_processor_disabled: noEffect(flag, false),
  tcpKeepAlive: flag,
  clientTcpKeepAlive: flag,
  "nio.numSelectorThreads": noEffect(decoded()),
  "nio.numWorkerThreads": noEffect(decoded()),
  "nio.directBufferBytes": noEffect(decoded(), 65_536),
  "nio.shutdownTimeout": noEffect(decoded({ unit: ms }), 5000),
  "nio.sessionlessCnxnTimeout": decoded({ min: 1, unit: ms }),
  "commitProcessor.numWorkerThreads": noEffect(decoded()),
  "commitProcessor.maxReadBatchSize": noEffect(decoded(), -1),
  "commitProcessor.maxCommitBatchSize": noEffect(decoded(), 1),
  "commitProcessor.shutdownTimeout": noEffect(decoded({ unit: ms }), 5000),
  request_throttle_max_requests: noEffect(decoded({ min: 0 }), 0),
  request_throttle_stall_time: noEffect(decoded({ unit: ms }), 100),
  request_throttle_drop_stale: noEffect(flag, true),
  request_stale_latency_check: noEffect(flag, false),
  request_stale_connection_check: noEffect(flag, true),
  "request_throttler.shutdownTimeout": noEffect(decoded({ unit: ms }), 10_000),
  throttled_op_wait_time: noEffect(decoded({ min: 0, unit: ms }), 0),
  connection_throttle_tokens: noEffect(decoded({ min: 0 }), 0),
  connection_throttle_fill_time: noEffect(decoded({ unit: ms }), 1),
  connection_throttle_fill_count: noEffect(decoded(), 1),
  connection_throttle_freeze_time: noEffect(decoded({ unit: ms }), -1),
  connection_throttle_drop_increase: noEffect(fraction(0, 1), 0.02),
  connection_throttle_drop_decrease: noEffect(fraction(0, 1), 0.002),
  connection_throttle_decrease_ratio: noEffect(fraction(0, 1), 0),
  connection_throttle_weight_enabled: noEffect(flag, false),
  largeRequestMaxBytes: decoded({ min: 0, unit: bytes }),
  "multiRead.maxOps": decoded(),
  "multiRead.maxResponseBytes": decoded({ max: Infinity, unit: bytes }),
  largeRequestThreshold: decoded({ min: -1, unit: bytes }),
  watchManagerName: noEffect(text, "org.apache.zookeeper.server.watch.WatchManager"),
  "enforce.auth.enabled": protects(flag, false),
  "enforce.auth.schemes": text,
  sessionRequireClientSASLAuth: protects(flag, false),
  allowSaslFailedClients: flag,
  letAnySaslUserDoX: text,
  "sasl.serverconfig": text,
  "kerberos.removeHostFromPrincipal": flag,
  "kerberos.removeRealmFromPrincipal": flag,
  "security.auth_to_local": authToLocal,
  "SASLAuthenticationProvider.superPassword": text,
  ensembleAuthName: list("the ensemble's names, with commas between them"),
  "DigestAuthenticationProvider.superDigest": named("super:<base64 of SHA-1>"),
  "DigestAuthenticationProvider.enabled": flag,
  "DigestAuthenticationProvider.digestAlg": digestAlgorithm,
  "client.portUnification": protects(flag, false),
  ...tlsKeys,
  "fips-mode": noEffect(flag, false),
  "admin.enableServer": flag,
  "admin.serverPort": decoded({ min: 0, max: 65535 }),
  "admin.serverAddress": text,
  "admin.idleTimeout": noEffect(decoded({ unit: ms })),
  "admin.commandURL": text,
  "admin.portUnification": flag,
  "admin.forceHttps": protects(flag, false),
  "admin.needClientAuth": protects(flag, false),
  "admin.snapshot.enabled": flag,
  "admin.restore.enabled": flag,
  "admin.rateLimiterIntervalInMS": whole({ unit: ms }),
  "jute.maxbuffer": javaOnly(decoded({ min: 1, unit: bytes })),
  "jute.maxbuffer.extrasize": decoded({ min: 0, unit: bytes }),
  "readonlymode.enabled": javaOnly(flag),
  "znode.container.checkIntervalMs": javaOnly(decoded({ min: 1, unit: ms })),
  "znode.container.maxPerMinute": javaOnly(decoded({ min: 1 })),
  "znode.container.maxNeverUsedIntervalMs": javaOnly(decoded({ min: 0, unit: ms })),
  "leader.nodelay": javaOnly(noEffect(flag, true)),
  "follower.nodelay": javaOnly(noEffect(flag, true)),
  "java.security.auth.login.config": javaOnly(path("a JAAS file")),
  // Java starts with any value of these two.
  "java.net.preferIPv6Addresses": javaOnly({ ...text, expected: "true, false or system" }),
  "java.net.preferIPv4Stack": javaOnly({ ...text, expected: "true or false" }),
  "jdk.net.hosts.file": javaOnly(noEffect(text)),
} as const;

/**
 * Keys of Apache's without a fixed name, by their beginning. Their values are not checked. True for keys that
 * have no effect here, which gives a warning; false for keys of Apache's clients, which a server ignores.
 */
const families: Readonly<Record<string, boolean>> = {
  "IPAuthenticationProvider.": true,
  "kerberos.": true,
  requireKerberosConfig: true,
  kinit: true,
  requireClientAuthScheme: true,
  jaasLoginRenew: true,
  "audit.": true,
  "admin.": true,
  "metricsProvider.": true,
  "messageTracker.": true,
  "netty.": true,
  "pathStats.": true,
  "jmx.": true,
  "log.": true,
  "log4j.": true,
  "root.logger": true,
  "console.threshold": true,
  traceFile: true,
  requestTraceFile: true,
  bitHashCacheSize: true,
  forceSnapshotSync: true,
  intBufferStartingSizeBytes: true,
  maxInProcessingDeadWatchers: true,
  watcherClean: true,
  "client.secure": false,
  clientCnxnSocket: false,
  "sasl.client": false,
  "server.principal": false,
  "server.realm": false,
  "request.timeout": false,
  disableAutoWatchReset: false,
};

/** A key of {@link knownKeys}. */
export type KnownKey = keyof typeof knownKeys;

/** The checked values of the keys that are set. */
export type KnownValues = { -readonly [K in KnownKey]?: ValueOf<(typeof knownKeys)[K]> };

/** Stands before the name of most keys in `-D` JVM flags. */
const propertyPrefix = "zookeeper.";

/** Keys that have another name as a property. */
const otherNames: Readonly<Record<string, KnownKey>> = { "observer.syncEnabled": "syncEnabled" };

/**
 * @returns The known key with this name, with or without `zookeeper.` before it; undefined if there is none.
 */
export function knownKeyOf(key: string): KnownKey | undefined {
  const bare = withoutPrefix(key);
  if (Object.hasOwn(otherNames, bare)) return otherNames[bare];
  return Object.hasOwn(knownKeys, bare) ? bare as KnownKey : undefined;
}

/** True for a key that Apache reads only from `-D` flags, and without `zookeeper.` before it. */
export function isJavaOnly(key: string): boolean {
  return Object.hasOwn(knownKeys, key) && "isJavaOnly" in knownKeys[key as KnownKey];
}

/** True for a key that Apache reads only from zoo.cfg. */
export function isFileOnly(key: string): boolean {
  return key.startsWith("metricsProvider.") ||
    (Object.hasOwn(fileKeys, key) && !key.startsWith("multiAddress."));
}

/** True if the name of a key, a variable or a file suggests that it protects the server. */
export function isAboutSecurity(name: string): boolean {
  return /acl|auth|login|sasl|ssl|tls|jaas|kerberos|krb|secur|super|secret|passw|whitelist|fips|admin\.|unification/i
    .test(name);
}

/**
 * @returns "unused" if keys that begin like this have no effect here, "clients" if they are for clients;
 *   undefined for others.
 */
export function familyOf(key: string): "unused" | "clients" | undefined {
  const bare = withoutPrefix(key);
  for (const [beginning, isUnused] of Object.entries(families)) {
    if (bare.startsWith(beginning)) return isUnused ? "unused" : "clients";
  }
  return undefined;
}

/** @returns The key of zoo.cfg for the name of a Java property. */
export function withoutPrefix(key: string): string {
  return key.startsWith(propertyPrefix) ? key.slice(propertyPrefix.length) : key;
}
