/** Reads the SASL user that Apache's shell would log in as. */
import { LineError } from "../../../src/base/text.ts";
import type { SaslMechanism, SaslOptions } from "../../../mod.ts";
import {
  findKerberosSection,
  findLoginUser,
  type JavaProperties,
  parseJaas,
  resolveJaasPath,
} from "../../../src/config/jaas.ts";
import { type ClientSettings, readApacheClientSettings } from "./apache_client_settings.ts";
import { jaasVariable } from "./client_flags.ts";
import { makeKerberosMechanism } from "./client_kerberos.ts";
import { CliError, wrongUsage } from "../kit/errors.ts";
import { getBuiltInProperty } from "./java_properties.ts";
import { writeErr } from "../kit/output.ts";
import { readApacheText } from "../kit/files/read_named_file.ts";

/**
 * @param file Value of `--jaas`. Without it the environment may name a JAAS file, or have settings of
 *   Apache's client that name one.
 * @returns undefined if nothing names one.
 * @throws {CliError} If the file cannot be read, or has no user. The message never repeats a password.
 */
export function readJaasUser(
  file: string | undefined,
  environment: NodeJS.ProcessEnv,
): SaslOptions | SaslMechanism | undefined {
  const path = file ?? (environment[jaasVariable] || undefined);
  const settings = readApacheClientSettings(environment);
  if (path !== undefined) return parseLogin(path, "Client", settings);
  const named = settings("java.security.auth.login.config");
  if (named === undefined || settings("sasl.client")?.value.toLowerCase() === "false") return undefined;
  const section = settings("sasl.clientconfig")?.value ?? "Client";
  const namedPath = resolveJaasPath(named.value, toJavaProperties(settings));
  // JVMFLAGS may be meant for a server, whose JAAS file may lack a client section or be unreadable.
  try {
    if (named.where === "JVMFLAGS" && readLoginModules(namedPath, section, settings) === undefined) {
      return undefined;
    }
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    writeErr(`zoon: JVMFLAGS: ${error.message}. Connecting without a SASL login\n`);
    return undefined;
  }
  return parseLogin(namedPath, section, settings);
}

function toJavaProperties(settings: ClientSettings): JavaProperties {
  return (name) => settings(name.replace(/^zookeeper\./, ""))?.value ?? getBuiltInProperty(name);
}

/** @returns The login modules of a JAAS section; undefined if the section is missing. @throws {CliError} */
function readLoginModules(path: string, section: string, settings: ClientSettings) {
  try {
    return parseJaas(readApacheText(path), toJavaProperties(settings)).get(section);
  } catch (error) {
    if (!(error instanceof LineError)) throw error;
    throw wrongUsage(`${path}:${error.line}: ${error.message}`);
  }
}

function parseLogin(path: string, section: string, settings: ClientSettings): SaslOptions | SaslMechanism {
  const modules = readLoginModules(path, section, settings);
  const kerberos = modules && findKerberosSection(modules);
  if (kerberos !== undefined) return makeKerberosMechanism(kerberos, modules!, settings);
  const user = modules === undefined ? { problem: "does not exist" } : findLoginUser(modules);
  if ("problem" in user) throw wrongUsage(`${path}: section ${section} ${user.problem}`);
  return user;
}
