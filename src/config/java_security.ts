/**
 * Apache leaves much of logins and TLS to Java, which has settings of its own. This file names those that
 * Zoon does not obey, so that none is passed over in silence.
 */
import { type ConfigNotice, makeWarning } from "./config_input.ts";
import { findIgnoredFlagTopic, usesKerberos } from "./java_topics.ts";
import type { ServerConfig } from "./server_config.ts";

/** The one flag for Kerberos that Zoon obeys, if it can tell the value without a shell. */
export const kerberosFileFlag = "java.security.krb5.conf";

/** @param settings Names of flags, or of options in the JAAS file. A value may be a secret. */
export function makeIgnoredSettingsWarning(settings: readonly string[]): ConfigNotice {
  return makeWarning(
    "Logins or TLS may differ from Apache's: Zoon ignores these settings of Java",
    { settings: settings.join(", ") },
    'set the same as "zoon help guide kerberos" says under "Settings of Java", and then remove these',
    "security differs",
  );
}

/** @param flags Names of all `-D` flags. */
export function reportJavaSecurity(flags: Iterable<string>, config: ServerConfig): ConfigNotice[] {
  const { tls, ensemble, http } = config;
  const hasTls = (tls ?? ensemble?.tls ?? http.admin?.tls ?? http.secureMetrics) !== undefined;
  const matters = {
    all: true,
    kerberos: usesKerberos(config),
    tls: hasTls,
    stores: false,
    other: false,
  };
  const needed: string[] = [];
  const unneeded: string[] = [];
  for (const name of flags) {
    const isUncertain = name === kerberosFileFlag && config.auth.kerberosConfigFile === undefined;
    const topic = isUncertain ? "kerberos" : findIgnoredFlagTopic(name);
    if (topic !== undefined) (matters[topic] ? needed : unneeded).push(`-D${name}`);
  }
  const notices = needed.length > 0 ? [makeIgnoredSettingsWarning(needed)] : [];
  if (unneeded.length > 0) {
    const advice = "no action is needed. Keep them if Apache's servers may read this configuration";
    notices.push(
      makeWarning("These flags of Java have no effect in Zoon", { settings: unneeded.join(", ") }, advice),
    );
  }
  return notices;
}
