/** SASL between servers: the keys `quorum.auth.*`, and two sections of the JAAS file (QuorumAuth). */
import { ConfigError } from "./config_error.ts";
import { type ConfigInput, makeWarning } from "./config_input.ts";
import {
  findKerberosSection,
  findLoginUser,
  type KerberosSection,
  listIgnoredLoginOptions,
  type LoginModule,
} from "./jaas.ts";
import {
  jaasKey,
  makeKeyError,
  makeMissingSectionError,
  readJaasFile,
  readPasswords,
  refusePasswordsInFipsMode,
} from "./jaas_file.ts";
import { makeIgnoredSettingsWarning } from "./java_security.ts";
import { type KnownKey, withoutPrefix } from "./keys.ts";

/** Kerberos settings with which this server logs in to other servers. */
export interface PeerPrincipal extends KerberosSection {
  /**
   * Principal of the other servers; `_HOST` stands for the host of each
   * (`quorum.auth.kerberos.servicePrincipal`).
   */
  readonly target: string;
}

/** How servers log in to each other. */
export interface QuorumSaslConfig {
  /** This server logs in when it connects to another (`quorum.auth.learnerRequireSasl`). */
  readonly logsIn: boolean;
  /** The credentials that this server logs in with (section `QuorumLearner`). */
  readonly user: { readonly username: string; readonly password: string } | PeerPrincipal;
  /** Servers that connect to this one must log in (`quorum.auth.serverRequireSasl`). */
  readonly demandsLogin: boolean;
  /** Passwords by user (section `QuorumServer`); none with Kerberos. */
  readonly passwords: Readonly<Record<string, string>>;
  /** This server's own key, if others log in to it by Kerberos (section `QuorumServer`). */
  readonly kerberos: { readonly principal: string; readonly keyTab: string | undefined } | undefined;
}

const enableKey = "quorum.auth.enableSasl";
const learnerKey = "quorum.auth.learnerRequireSasl";
const serverKey = "quorum.auth.serverRequireSasl";

/**
 * @returns undefined without `quorum.auth.enableSasl=true`.
 * @throws {ConfigError} If a key lacks another one, the JAAS file, or a section of it.
 */
export function readQuorumSasl(input: ConfigInput): QuorumSaslConfig | undefined {
  const { values } = input;
  const expectKey = (key: KnownKey, needed: KnownKey) => {
    if (values[key] === true && values[needed] !== true) {
      throw makeKeyError(input, key, `needs ${needed}=true`);
    }
  };
  expectKey(learnerKey, enableKey);
  // A server that requires logins must also log in, or it could not join servers with the same setting.
  expectKey(serverKey, learnerKey);
  if (!values[enableKey]) return undefined;

  const sections = readJaasFile(input);
  const sectionOf = (side: "learner" | "server") => {
    const key = `quorum.auth.${side}.saslLoginContext` as const;
    const name = values[key];
    const modules = sections?.get(name);
    if (modules !== undefined) return { name, modules };
    throw makeMissingSectionError(
      input,
      sections !== undefined && input.whereOf.has(key) ? key : enableKey,
      name,
    );
  };
  const learner = sectionOf("learner");
  const server = sectionOf("server");
  const sectionError = (name: string, problem: string) =>
    new ConfigError([{ where: values[jaasKey]!, rule: `section ${name} ${problem}` }]);
  const target = values["quorum.auth.kerberos.servicePrincipal"];
  const ticket = findKerberosSection(learner.modules);
  const user = ticket === undefined ? findLoginUser(learner.modules) : { ...ticket, target };
  if ("problem" in user) throw sectionError(learner.name, user.problem);
  const accepted = readAcceptedLogins(server.modules);
  if ("problem" in accepted) throw sectionError(server.name, accepted.problem);
  if (ticket === undefined || accepted.kerberos === undefined) refusePasswordsInFipsMode(input);
  const ignored = listIgnoredLoginOptions(learner.modules).map((option) =>
    `${option} in section ${learner.name}`
  );
  if (ignored.length > 0) input.notices.push(makeIgnoredSettingsWarning(ignored));
  if ((ticket ?? accepted.kerberos) !== undefined) warnAboutCanonicalNames(input);
  return { logsIn: values[learnerKey], user, demandsLogin: values[serverKey], ...accepted };
}

function warnAboutCanonicalNames({ entries, notices }: ConfigInput): void {
  const key = "kerberos.canonicalizeHostNames";
  if (entries.findLast((entry) => withoutPrefix(entry.key) === key)?.value.toLowerCase() !== "true") return;
  notices.push(
    makeWarning(
      "Zoon does not canonicalize host names, so each server.N line must have the host of that server's principal",
      { key },
      "replace aliases and addresses in server.N by full host names",
      "no canonical names",
    ),
  );
}

/** @returns The logins that a section accepts, or what the section lacks. */
function readAcceptedLogins(
  modules: readonly LoginModule[],
): Pick<QuorumSaslConfig, "passwords" | "kerberos"> | { readonly problem: string } {
  const section = findKerberosSection(modules);
  if (section === undefined) {
    const passwords = readPasswords(modules);
    if (Object.keys(passwords).length > 0) return { passwords, kerberos: undefined };
    return { problem: 'has no user: write one as user_NAME="password"' };
  }
  const { principal, keyTab } = section;
  return principal === undefined
    ? { problem: 'has no principal="…"' }
    : { passwords: {}, kerberos: { principal, keyTab } };
}
