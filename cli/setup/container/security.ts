import { VariableError, type Variables } from "./variable_reader.ts";

/** A server's security settings: lines of zoo.cfg, and the JAAS file that they refer to. */
export interface Protection {
  readonly lines: readonly string[];
  /** Default lines. Each is used unless the user has set its key. */
  readonly defaults: readonly string[];
  /** Text of the JAAS file; undefined without logins. */
  readonly logins: string | undefined;
}

/** Sections of a JAAS file. */
type Section = readonly [name: string, options: readonly (readonly [name: string, value: string])[]];

/**
 * Reads Bitnami's variables for logins and TLS. With `ZOO_ENABLE_AUTH=yes` clients must log in. In Bitnami's
 * image they may stay anonymous, and only the znodes that existed at the first start are closed to them.
 *
 * @param loginFile Where the JAAS file will be.
 * @throws {VariableError} If protection is wanted and a part of it is missing.
 */
export function readSecuritySettings(variables: Variables, loginFile: string): Protection {
  const sections: Section[] = [];
  const lines: string[] = [];
  if (variables.isYes("ZOO_ENABLE_AUTH")) {
    sections.push(["Server", readUsers(variables, "ZOO_SERVER_USERS", "ZOO_SERVER_PASSWORDS")]);
    lines.push("sessionRequireClientSASLAuth=true");
  }
  for (const name of ["ALLOW_ANONYMOUS_LOGIN", "ALLOW_EMPTY_PASSWORD"]) {
    if (variables.isYes(name) === false && lines.length === 0) {
      throw new VariableError(name, "refusing anonymous clients needs ZOO_ENABLE_AUTH=yes");
    }
  }
  if (variables.isYes("ZOO_ENABLE_QUORUM_AUTH")) {
    const learner = [
      ["username", requireVariable(variables, "ZOO_QUORUM_LEARNER_USER")],
      ["password", requireVariable(variables, "ZOO_QUORUM_LEARNER_PASSWORD")],
    ] as const;
    sections.push(["QuorumLearner", learner]);
    sections.push([
      "QuorumServer",
      readUsers(variables, "ZOO_QUORUM_SERVER_USERS", "ZOO_QUORUM_SERVER_PASSWORDS"),
    ]);
    lines.push(
      "quorum.auth.enableSasl=true",
      "quorum.auth.learnerRequireSasl=true",
      "quorum.auth.serverRequireSasl=true",
    );
  }
  if (sections.length > 0) lines.push(`java.security.auth.login.config=${loginFile}`);
  lines.push(...buildTlsLines(variables));
  const defaults = variables.isYes("ZOO_TLS_CLIENT_ENABLE") ? ["secureClientPort=3181"] : [];
  return {
    lines,
    defaults,
    logins: sections.length === 0 ? undefined : sections.map(formatJaasSection).join(""),
  };
}

function buildTlsLines(variables: Variables): string[] {
  const lines: string[] = [];
  for (const [kind, prefix] of [["CLIENT", "ssl."], ["QUORUM", "ssl.quorum."]] as const) {
    if (!variables.isYes(`ZOO_TLS_${kind}_ENABLE`)) continue;
    const add = (key: string, name: string) => {
      const value = variables.get(name);
      if (value !== undefined) lines.push(`${key}=${value.replaceAll("\\", "\\\\")}`);
    };
    if (kind === "CLIENT") add("secureClientPort", "ZOO_TLS_PORT_NUMBER");
    else lines.push("sslQuorum=true");
    add(`${prefix}clientAuth`, kind === "CLIENT" ? "ZOO_TLS_CLIENT_AUTH" : "ZOO_TLS_QUORUM_CLIENT_AUTH");
    for (const [store, key] of [["KEYSTORE", "keyStore"], ["TRUSTSTORE", "trustStore"]] as const) {
      lines.push(`${prefix}${key}.location=${requireVariable(variables, `ZOO_TLS_${kind}_${store}_FILE`)}`);
      add(`${prefix}${key}.password`, `ZOO_TLS_${kind}_${store}_PASSWORD`);
      add(`${prefix}${key}.type`, `ZOO_TLS_${kind}_${store}_TYPE`);
    }
  }
  return lines;
}

function readUsers(variables: Variables, users: string, passwords: string): (readonly [string, string])[] {
  const names = splitList(requireVariable(variables, users)),
    secrets = splitList(requireVariable(variables, passwords));
  if (names.length !== secrets.length) {
    throw new VariableError(
      users,
      `it has ${names.length} names, and ${passwords} has ${secrets.length} passwords`,
    );
  }
  return names.map((name, index) => [`user_${name}`, secrets[index]]);
}

function splitList(text: string): string[] {
  return text.split(/[;,\s]+/).filter((word) => word !== "");
}

function requireVariable(variables: Variables, name: string): string {
  const value = variables.get(name);
  if (value === undefined) {
    throw new VariableError(name, "must be set, because other variables enable authentication or TLS");
  }
  return value;
}

function formatJaasSection([name, options]: Section): string {
  const quoted = (text: string) => `"${text.replaceAll("\\", "\\\\").replaceAll('"', '\\"')}"`;
  const lines = options.map(([option, value]) => `\n  ${option}=${quoted(value)}`);
  return `${name} {\n  org.apache.zookeeper.server.auth.DigestLoginModule required${lines.join("")};\n};\n`;
}
