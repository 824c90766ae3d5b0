/** Gives the system's Kerberos library the settings that it takes only from environment variables. */
import { existsSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { type ConfigNotice, makeWarning } from "../../config/config_input.ts";
import { usesKerberos } from "../../config/java_topics.ts";
import type { KerberosConfig, ServerConfig } from "../../config/server_config.ts";
import { GssError } from "../../protocol/sasl/gssapi.ts";
import { findRealm } from "./gssapi.ts";
import { setLibcVariable } from "../process/libc.ts";

/** The warning that Zoon and Apache shorten the principals of different realms. */
const otherDefaultRealm =
  "User names differ from Apache's: the rule DEFAULT shortens principals of the server's realm, not of default_realm";

/** Sets a variable for the library, and for worker processes. */
function setVariable(name: string, value: string): void {
  process.env[name] = value;
  setLibcVariable(name, value);
}

/**
 * Obeys `java.security.krb5.conf`, unless `KRB5_CONFIG` is set.
 *
 * @param set By default, child processes do not get the variable.
 * @returns Why the file is not used, if it is not.
 */
export function useKerberosConfigFile(file: string | undefined, set = setLibcVariable): string | undefined {
  if (!file) return undefined;
  const { KRB5_CONFIG: other } = process.env;
  if (other) return resolve(other) === resolve(file) ? undefined : `KRB5_CONFIG names ${other}`;
  if (!existsSync(file)) return `${file} does not exist`;
  set("KRB5_CONFIG", resolve(file));
  return undefined;
}

/**
 * Call it before a server's first use of the library, and before its workers start.
 *
 * @returns Warnings about settings that act differently than in Apache.
 */
export function prepareKerberos(config: ServerConfig): ConfigNotice[] {
  if (!usesKerberos(config)) return [];
  // The library refuses each login if it cannot write its replay cache. Memory is better than the data
  // disk, which may hang or fill up: the library writes on the main thread.
  if (!process.env.KRB5RCACHEDIR) {
    setVariable("KRB5RCACHEDIR", takesWrites("/dev/shm") ? "/dev/shm" : resolve(config.storage.dataDir));
  }
  const reason = useKerberosConfigFile(config.auth.kerberosConfigFile, setVariable);
  const advice = "make sure that the flag and KRB5_CONFIG, if that is set, name the file that you want";
  return [
    ...reason === undefined ? [] : [makeWarning("Zoon ignores java.security.krb5.conf", { reason }, advice)],
    ...checkDefaultRealm(config.auth.sasl?.kerberos),
  ];
}

function takesWrites(directory: string): boolean {
  try {
    using probe = mkdtempDisposableSync(join(directory, "zoon-"));
    writeFileSync(join(probe.path, "probe"), "x");
    return true;
  } catch {
    return false;
  }
}

function checkDefaultRealm(kerberos: KerberosConfig | undefined): ConfigNotice[] {
  if (!kerberos?.rules.includes("DEFAULT") || !(kerberos.removesHost || kerberos.removesRealm)) return [];
  try {
    const [serverRealm, defaultRealm] = [kerberos.principal, "anybody"].map(findRealm);
    if (serverRealm === defaultRealm) return [];
    const rules = [1, 2].map((parts) => `RULE:[${parts}:$1@$0](.*@${defaultRealm})s/@.*//`).join(" ");
    const remedy =
      `to keep Apache's names, write this in place of DEFAULT in security.auth_to_local: ${rules}`;
    return [
      makeWarning(otherDefaultRealm, { serverRealm, defaultRealm, remedy }, remedy, "security differs"),
    ];
  } catch (error) {
    // There need be no default realm. Opening the server's key reports any other cause.
    if (error instanceof GssError) return [];
    throw error;
  }
}
