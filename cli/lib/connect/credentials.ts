/** Reads the credentials of a session from flags, files and the environment. */
import type { ClientOptions, Credentials, SaslOptions } from "../../../mod.ts";
import { normalizeText } from "../../../src/base/text_files.ts";
import { readWholeFile } from "../../../src/io/disk/read_input.ts";
import { type CredentialFlags, credentialsVariable } from "./client_flags.ts";
import { readJaasUser } from "./client_jaas.ts";
import { wrongUsage } from "../kit/errors.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { warnOnce } from "../kit/output.ts";
import { describeEmptyValue } from "../kit/command_line/value_warnings.ts";

interface Login {
  readonly scheme: string;
  readonly auth: string;
  /** The flag, file or variable, for messages. */
  readonly source: string;
}

/**
 * Reads the credentials of the flags, the file and the environment; each may have several lines.
 * `sasl:user:password` logs in by SASL, as a JAAS file does. All others are sent as they are.
 *
 * @throws {CliError} If a file cannot be read, a line is malformed, or a digest login has no password. No
 *   message repeats a secret.
 */
export function readCredentials(
  { auth = [], authFile, jaas, isZkCli = false }: CredentialFlags & { readonly isZkCli?: boolean },
  environment: NodeJS.ProcessEnv = process.env,
): Pick<ClientOptions, "sasl"> & { readonly auth: readonly Credentials[] } {
  // With the scheme digest a wrong password is not an error: it just gives a different id. All flags are
  // checked for a carriage return.
  if (auth.some((text) => /[^\S\r]$/.test(text))) {
    warnOnce("--auth ends with white space, which counts as part of the password");
  }
  const all = [
    ...auth.map((text) => parse(text, "--auth")),
    ...authFile === undefined ? [] : parseLines(readSecret(authFile), authFile),
    ...parseLines(environment[credentialsVariable] ?? "", credentialsVariable),
  ];
  for (const each of all) checkEmptyParts(each, isZkCli);
  const logins = all.filter(({ scheme }) => scheme === "sasl");
  if (logins.length > 1) {
    throw wrongUsage("a session can have only one sasl login");
  }
  return {
    auth: all.filter(({ scheme }) => scheme !== "sasl").map(({ scheme, auth }) => ({ scheme, auth })),
    sasl: logins.length === 1 ? parseSasl(logins[0].auth) : readJaasUser(jaas, environment),
  };
}

let known: ReturnType<typeof readCredentials> | null = null;

/** @returns The credentials in the environment, for commands without flags for them. @throws {CliError} */
export function readEnvironmentCredentials(): ReturnType<typeof readCredentials> {
  return known ??= readCredentials({});
}

function parseSasl(text: string): SaslOptions {
  const colon = text.indexOf(":");
  if (colon <= 0) throw wrongUsage("sasl credentials must have the form sasl:user:password");
  return { username: text.slice(0, colon), password: text.slice(colon + 1) };
}

function parseLines(text: string, source: string): Login[] {
  const lines = normalizeText(text).split("\n").map((line) => line.trimStart()).filter((line) =>
    /^[^#]/.test(line)
  );
  if (lines.some((line) => line !== line.trimEnd())) {
    warnOnce(`${source}: a line ends with a space, which counts as part of the password`);
  }
  return lines.map((line) => parse(line, source));
}

function readSecret(path: string): string {
  try {
    return normalizeText(readWholeFile(path));
  } catch (error) {
    throw wrongUsage(`--auth-file: ${describeFileError(error)}`);
  }
}

function parse(text: string, source: string): Login {
  const colon = text.indexOf(":");
  if (colon <= 0) {
    throw wrongUsage(
      `${source}: credentials must have the form scheme:credentials, such as digest:user:password`,
    );
  }
  return { scheme: text.slice(0, colon), auth: text.slice(colon + 1), source };
}

/**
 * A server accepts any digest login. Without a password, the user name alone would open each new znode.
 *
 * @throws {CliError}
 */
function checkEmptyParts({ scheme, auth, source }: Login, isZkCli: boolean): void {
  const describe = (part: string) => describeEmptyValue(`${source}: the ${part}`);
  if (scheme === "digest" && /^(?:[^:]*:)?$/.test(auth) && !isZkCli) {
    throw wrongUsage(`${describe("password")}. To repair znodes of such a login, use addauth in zoon shell`);
  }
  const [, user, password] = /^(?:digest|sasl):([^:]*):(.*)$/s.exec(`${scheme}:${auth}`) ?? [];
  if (user === "" || password === "") warnOnce(describe(user === "" ? "user name" : "password"));
}
