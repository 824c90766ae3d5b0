import type { KeyRow } from "./key_row.ts";
import { clientKeys } from "./key_rows/clients.ts";
import { diskKeys } from "./key_rows/disk.ts";
import { ensembleKeys } from "./key_rows/ensemble.ts";
import { loginKeys } from "./key_rows/logins.ts";
import { monitoringKeys } from "./key_rows/monitoring.ts";
import { clientTlsKeys, quorumTlsKeys } from "./key_rows/tls.ts";
import { keysWithoutEffect } from "./key_rows/without_effect.ts";
import { znodeKeys } from "./key_rows/znodes.ts";
import type { ValueOf } from "./values.ts";

/**
 * All keys with a fixed name. A key's row decides how its value is read, what its default is, whether the key
 * works, gives a warning or stops the start, and what the page of keys says. The defaults are those of
 * Apache, unless docs/guide/compatibility.md says otherwise.
 *
 * If a value makes no sense, the server refuses to start. For most keys Apache silently takes the default.
 */
export const knownKeys = {
  ...clientKeys,
  ...znodeKeys,
  ...diskKeys,
  ...ensembleKeys,
  ...loginKeys,
  ...clientTlsKeys,
  ...quorumTlsKeys,
  ...monitoringKeys,
  ...keysWithoutEffect,
};

/** The keys, grouped by the headings of docs/reference/keys.md. */
export const keySections: Readonly<Record<string, object>> = {
  "Clients": clientKeys,
  "Znodes": znodeKeys,
  "Disk": diskKeys,
  "Ensemble": ensembleKeys,
  "Logins and permissions": loginKeys,
  "TLS for clients": clientTlsKeys,
  "TLS between servers": quorumTlsKeys,
  "Monitoring": monitoringKeys,
};

/**
 * Keys of Apache's without a fixed name, by their beginning. Their values are not checked. True for keys that
 * have no effect here, which gives a warning; false for keys of Apache's clients, which a server ignores.
 */
const families: Readonly<Record<string, boolean>> = {
  "IPAuthenticationProvider.": true,
  "kerberos.canonicalizeHostNames": true,
  "kerberos.minReLoginTimeMs": true,
  "kerberos.shutdownTimeoutMs": true,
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
  "sasl.clientconfig": false,
  "sasl.client.allowReverseDnsLookup": false,
  "sasl.client.canonicalize.hostname": false,
  "sasl.client.username": false,
  "hostProvider.": false,
  shuffleDnsResponse: false,
  "server.principal": false,
  "server.realm": false,
  "request.timeout": false,
  disableAutoWatchReset: false,
};

/** A key of {@link knownKeys}. */
export type KnownKey = keyof typeof knownKeys;

/** The checked values of the keys that are set. */
export type KnownValues = { -readonly [K in KnownKey]?: ValueOf<(typeof knownKeys)[K]> };

/** The values that are in force: a key with a default always has one. */
export type ValuesWithDefaults =
  & KnownValues
  & { [K in KeyWithDefault]: NonNullable<KnownValues[K]> };

type KeyWithDefault = {
  [K in KnownKey]: (typeof knownKeys)[K] extends { readonly default: unknown } ? K : never;
}[KnownKey];

export function withDefaults(values: KnownValues): ValuesWithDefaults {
  const all: Record<string, unknown> = { ...values };
  for (const [key, row] of Object.entries<KeyRow<unknown>>(knownKeys)) all[key] ??= row.default;
  return all as ValuesWithDefaults;
}

/** The prefix of most keys in `-D` JVM flags. */
const propertyPrefix = "zookeeper.";

/** Keys whose Java property has a different name. */
const otherNames: Readonly<Record<string, KnownKey>> = { "observer.syncEnabled": "syncEnabled" };

/**
 * @returns The known key with this name, with or without `zookeeper.` before it; undefined if there is none.
 */
export function findKnownKey(key: string): KnownKey | undefined {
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
    (Object.hasOwn(knownKeys, key) && "isFileOnly" in knownKeys[key as KnownKey]);
}

/** Prefixes of the keys that decide who may connect, and as whom. */
const guardPrefix =
  /^(?:(?:metricsProvider\.)?ssl|sasl|(?:quorum|enforce)\.auth|kerberos|authProvider|(?:Digest|SASL|X509)AuthenticationProvider)\./i;

/** True if a key, known or unknown, has a security prefix such as `ssl.`. */
export function hasSecurityPrefix(key: string): boolean {
  return guardPrefix.test(withoutPrefix(key));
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
export function findKeyFamily(key: string): "unused" | "clients" | undefined {
  const bare = withoutPrefix(key);
  // A later release may add a security key with the same prefix, so such keys must match exactly.
  const isGuard = hasSecurityPrefix(bare);
  for (const [beginning, isUnused] of Object.entries(families)) {
    if (isGuard ? bare === beginning : bare.startsWith(beginning)) return isUnused ? "unused" : "clients";
  }
  return undefined;
}

/** @returns The key of zoo.cfg for the name of a Java property. */
export function withoutPrefix(key: string): string {
  return key.startsWith(propertyPrefix) ? key.slice(propertyPrefix.length) : key;
}
