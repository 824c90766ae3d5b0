import type { PrincipalRule } from "./auth_to_local.ts";
import type { ConfigInput } from "./config_input.ts";
import { findKerberosSection } from "./jaas.ts";
import {
  jaasKey,
  makeKeyError,
  makeMissingSectionError,
  readJaasFile,
  readPasswords,
  refusePasswordsInFipsMode,
} from "./jaas_file.ts";

/** Clients log in by Kerberos (a `Server` section with Krb5LoginModule). */
export interface KerberosConfig {
  /** Principal of this server, such as `zookeeper/zk1.example.org@EXAMPLE.ORG`. */
  readonly principal: string;
  /** Path of the keytab; undefined for the system's keytab. */
  readonly keyTab: string | undefined;
  /** `ada/laptop@REALM` is the user `ada@REALM` (`kerberos.removeHostFromPrincipal`). */
  readonly removesHost: boolean;
  /** `ada@REALM` is the user `ada`, if it is this server's realm (`kerberos.removeRealmFromPrincipal`). */
  readonly removesRealm: boolean;
  /**
   * Names for principals, also those of other realms: the first rule that fits counts
   * (`security.auth_to_local`).
   */
  readonly rules: readonly PrincipalRule[];
}

/** Users that log in by SASL (the JAAS file that `java.security.auth.login.config` names). */
export interface SaslConfig {
  /** Settings for logins by Kerberos; undefined if users log in with passwords. */
  readonly kerberos: KerberosConfig | undefined;
  /** Passwords by user: `user_…` in the `Server` section. */
  readonly passwords: Readonly<Record<string, string>>;
  /** SASL users that have super user rights (`superUser`, `superUser.…`). */
  readonly superUsers: readonly string[];
  /** An ACL entry with this id matches every user who has logged in (`letAnySaslUserDoX`). */
  readonly anyUserId: string | undefined;
  /** A client whose login fails stays connected, unauthenticated (`allowSaslFailedClients`). */
  readonly allowsFailed: boolean;
}

/** @returns True if a key names a super user for SASL: `superUser`, `superUser.1`. */
export function isSuperUserKey(key: string): boolean {
  return /^(zookeeper\.)?superUser(\..*)?$/.test(key);
}

/**
 * Reads who may log in by SASL (ZooKeeperSaslServer, SaslServerCallbackHandler).
 *
 * @returns undefined if no JAAS file is configured, or if it has no section for clients and nothing demands
 *   one.
 * @throws {ConfigError} If the file is missing or cannot be parsed, or lacks what another key demands.
 */
export function readSasl(input: ConfigInput): SaslConfig | undefined {
  const { entries, values } = input;
  const section = values["sasl.serverconfig"];
  const modules = readJaasFile(input)?.get(section);
  if (modules === undefined) {
    if (values.sessionRequireClientSASLAuth) {
      throw makeMissingSectionError(input, "sessionRequireClientSASLAuth", section);
    }
    if (input.whereOf.has("sasl.serverconfig")) {
      throw makeMissingSectionError(input, "sasl.serverconfig", section);
    }
    return undefined;
  }
  const shared = {
    superUsers: entries.filter(({ key }) => isSuperUserKey(key)).map(({ value }) => value),
    anyUserId: values.letAnySaslUserDoX,
    allowsFailed: values.allowSaslFailedClients,
  };
  const kerberos = findKerberosSection(modules);
  if (kerberos !== undefined) {
    const { principal, keyTab } = kerberos;
    if (principal === undefined) {
      throw makeKeyError(input, jaasKey, `has no principal="…" in section ${section}`);
    }
    const removesHost = values["kerberos.removeHostFromPrincipal"];
    const removesRealm = values["kerberos.removeRealmFromPrincipal"];
    const rules = values["security.auth_to_local"];
    return { ...shared, passwords: {}, kerberos: { principal, keyTab, removesHost, removesRealm, rules } };
  }
  const passwords = readPasswords(modules);
  const superPassword = values["SASLAuthenticationProvider.superPassword"];
  if (superPassword !== undefined) passwords.super = superPassword;
  if (Object.keys(passwords).length === 0) {
    throw makeKeyError(
      input,
      jaasKey,
      `has no user in section ${section}: write one as user_NAME="password"`,
    );
  }
  refusePasswordsInFipsMode(input);
  return { ...shared, passwords, kerberos: undefined };
}
