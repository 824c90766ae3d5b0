/**
 * Reads how this process connects to servers by TLS, from the environment variables that `tls_flags.ts`
 * lists.
 */
import type { TlsOptions } from "../../../mod.ts";
import { decodePasswordFile } from "../../../src/base/text_files.ts";
import { findIgnoredFlagTopic } from "../../../src/config/java_topics.ts";
import type { StoreFile, TlsConfig } from "../../../src/config/tls_config.ts";
import { maySendName, uncheckedHost } from "../../../src/io/network/node_network.ts";
import { toServerName, Usage } from "../../../src/io/tls/certificate_names.ts";
import { chooseKey } from "../../../src/io/tls/choose_key.ts";
import { storeCrypto } from "../../../src/io/tls/store_crypto.ts";
import { offeredCurves } from "../../../src/tls/curves.ts";
import { describeTlsError } from "../../../src/tls/library_error.ts";
import { readStore } from "../../../src/tls/read_store.ts";
import { type Store, type StoredKey } from "../../../src/tls/store.ts";
import {
  type ClientSettings,
  readApacheClientSettings,
  warnOfIgnoredSettings,
} from "./apache_client_settings.ts";
import { wrongUsage } from "../kit/errors.ts";
import { decodeNamedFile, readNamedFile } from "../kit/files/read_named_file.ts";
import { passwordVariable, tlsVariables } from "./tls_flags.ts";

let known: { readonly options: TlsOptions | undefined } | null = null;
let ownOptions = {};

/**
 * @returns How this process connects to servers; undefined without TLS.
 * @throws {CliError} If a file cannot be read.
 */
export function getClientTls(): TlsOptions | undefined {
  if (known === null) {
    const options = loadTlsOptions(process.env);
    known = { options: options && { ...options, ...ownOptions } };
  }
  return known.options;
}

/** Makes the sessions of this process send the same name (SNI) as {@link toBunTlsOptions}. */
export function omitInvalidServerNames(): void {
  ownOptions = { [maySendName]: (name: string) => toServerName(name) !== "" };
  known = null;
}

/** Makes {@link getClientTls} read the environment again. */
export function forgetClientTls(): void {
  known = null;
}

/**
 * Makes this process connect with the stores of a server of this machine.
 *
 * @param ownHost The host at which that server is asked. It need not be in the server's certificate.
 * @throws {CliError} If a file cannot be read.
 */
export function useServerTlsStores(config: TlsConfig, ownHost: string | undefined): void {
  const { keyStore, trustStore } = config.dialStores ?? config;
  const own = readClientKey(keyStore);
  const { cert } = readServerKey(config.keyStore.path, readStorePassword(config.keyStore));
  const trusted = trustStore === undefined
    ? []
    : readStoreFile(trustStore.path, readStorePassword(trustStore)).trusted;
  const options = { ...own, ca: [...trusted, cert], [uncheckedHost]: ownHost };
  known = { options };
}

/** Reads the client's key and certificate from a key store that zoo.cfg names. @throws {CliError} */
export function readClientKey(store: StoreFile): KeyAndCertificate {
  return readOwnKey(store.path, undefined, readStorePassword(store));
}

function readStorePassword({ password, passwordPath }: Pick<StoreFile, "password" | "passwordPath">): string {
  return passwordPath === undefined ? password : decodeNamedFile(passwordPath, decodePasswordFile);
}

/** Reads the files that the environment names. They may be PEM, PKCS12 or JKS. @throws {CliError} */
export function loadTlsOptions(environment: NodeJS.ProcessEnv): TlsOptions | undefined {
  const files = findTlsFiles(environment);
  if (files === undefined) return undefined;
  const { ca, cert, key, caPassword, keyPassword } = files;
  const trusted = ca === undefined ? undefined : readStoreFile(ca, caPassword).trusted;
  if (trusted?.length === 0) throw wrongUsage(`${describeKeySource(ca!)} contains no CA certificate`);
  return {
    ...(trusted === undefined ? {} : { ca: trusted }),
    ...(cert === undefined && key === undefined ? {} : readOwnKey(cert ?? key!, key, keyPassword)),
  };
}

/** @param keyFile A separate file that holds the private key. */
function readOwnKey(file: string, keyFile: string | undefined, password: string): KeyAndCertificate {
  const { keys, trusted } = readStoreFile(file, password);
  if (keys.length > 0) return chooseBestKey(file, keys, Usage.clientAuth);
  if (keyFile === undefined) {
    throw wrongUsage(`${describeKeySource(file)} has no private key: pass the key file with --key`);
  }
  const separate = readStoreFile(keyFile, password).keys;
  if (separate.length === 0) throw wrongUsage(`${describeKeySource(keyFile)} has no private key`);
  const withChain = separate.map((each) => each.chain.length > 0 ? each : { ...each, chain: trusted });
  return chooseBestKey(keyFile, withChain, Usage.clientAuth);
}

/**
 * @returns Of several keys or certificates, those that are valid and for this usage, as in Java.
 * @throws {CliError}
 */
function chooseBestKey(file: string, keys: readonly StoredKey[], usage: string): KeyAndCertificate {
  try {
    const { stored: { key, passphrase }, own, others } = chooseKey(keys, Date.now(), usage);
    return { key, passphrase, cert: [own, ...others].join("") };
  } catch (error) {
    throw wrongUsage(`${describeKeySource(file)} cannot be used: ${describeTlsError(error)}`);
  }
}

export interface KeyAndCertificate {
  readonly key: string;
  readonly cert: string;
  readonly passphrase: string | undefined;
}

/**
 * Reads the key and the certificate of a port that speaks TLS.
 * @throws {CliError} If the file does not have them.
 */
export function readServerKey(
  file: string,
  password = process.env[passwordVariable] ?? "",
): KeyAndCertificate {
  const { keys } = readStoreFile(file, password);
  if (keys.length === 0) {
    throw wrongUsage(`${describeKeySource(file)} must have a private key and its certificate`);
  }
  return chooseBestKey(file, keys, Usage.serverAuth);
}

interface Files {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly caPassword: string;
  readonly keyPassword: string;
}

/** @returns The TLS files to use; undefined if no setting enables TLS. */
function findTlsFiles(environment: NodeJS.ProcessEnv): Files | undefined {
  const value = (name: keyof typeof tlsVariables) => environment[tlsVariables[name]] || undefined;
  const password = environment[passwordVariable] ?? "";
  const [ca, cert, key] = [value("ca"), value("cert"), value("key")];
  if (ca === undefined && cert === undefined && key === undefined && !asksForTls(value("tls"))) {
    return findApacheTlsFiles(readApacheClientSettings(environment));
  }
  return { ca, cert, key, caPassword: password, keyPassword: password };
}

/** Reads `ZOON_TLS`. A file of variables may leave quotes or a carriage return in its value. */
function asksForTls(text = ""): boolean {
  const word = text.trim().replace(/^(["'])(.*)\1$/, "$2");
  if (/^(?:true|t|1|yes|y|on|enabled?|required?)$/i.test(word)) return true;
  if (/^(?:false|f|0|no|n|off|disabled?|)$/i.test(word)) return false;
  throw wrongUsage(`${tlsVariables.tls} has an unknown value: write true or false`);
}

/**
 * Checks of Apache's client that Zoon's does not have. Connecting without them would be less safe than the
 * user expects.
 */
const missingChecks = {
  "ssl.context.supplier.class": "a custom Java TLS class",
  "ssl.crl": "certificate revocation lists",
  "com.sun.net.ssl.checkRevocation": "certificate revocation lists",
  "ssl.ocsp": "OCSP certificate checks",
};

function isIgnoredTlsSetting(key: string, settings: ClientSettings): boolean {
  const topic = findIgnoredFlagTopic(key);
  // Java's own stores count only where ZooKeeper's are not set.
  if (topic === "stores") {
    return settings(`ssl.${key.includes("trust") ? "trust" : "key"}Store.location`) === undefined;
  }
  if (/^(?:zookeeper\.)?ssl\.hostnameVerification$/.test(key)) {
    return settings("ssl.hostnameVerification")!.value === "false";
  }
  return topic === "tls" || topic === "all" ||
    /^(?:zookeeper\.)?ssl\.(?:protocol|enabled\.?protocols|cipher\.?suites)$/i.test(key);
}

/** Reads the settings of Apache's client: `client.secure=true` and the stores. */
function findApacheTlsFiles(settings: ClientSettings): Files | undefined {
  const value = (name: string) => settings(name)?.value;
  const secure = settings("client.secure");
  if (secure === undefined || /^false$/i.test(secure.value)) return undefined;
  if (!/^true$/i.test(secure.value)) {
    // Apache's client would treat any other value as false, and silently connect without TLS.
    throw wrongUsage(`${secure.where}: client.secure=${secure.value} must be true or false`);
  }
  for (const [name, what] of Object.entries(missingChecks)) {
    const asked = settings(name);
    if (asked === undefined || /^(?:false)?$/i.test(asked.value)) continue;
    // `ssl.crl` overrides Java's own `com.sun.*` flag.
    if (name.startsWith("com.sun.") && settings("ssl.crl") !== undefined) continue;
    throw wrongUsage(
      `${asked.where}: ${name}=${asked.value} asks for ${what}, which this command does not support: remove it to connect without that`,
    );
  }
  warnOfIgnoredSettings([...settings.keys].filter((key) => isIgnoredTlsSetting(key, settings)));
  const passwordFor = (store: string) =>
    readStorePassword({
      password: value(`${store}.password`) ?? "",
      passwordPath: value(`${store}.passwordPath`),
    });
  // Since 3.10, Apache's client prefers ssl.client.keyStore to ssl.keyStore.
  const keyStore = value("ssl.client.keyStore.location") ? "ssl.client.keyStore" : "ssl.keyStore";
  return {
    ca: value("ssl.trustStore.location"),
    cert: value(`${keyStore}.location`),
    caPassword: passwordFor("ssl.trustStore"),
    keyPassword: passwordFor(keyStore),
  };
}

/** True if the value is PEM text, plain or base64-encoded, rather than a file name. */
export function isPem(path: string): boolean {
  return /-----BEGIN |^LS0tLS1CRUdJTi/.test(path);
}

/** A message must never contain a private key. */
function describeKeySource(path: string): string {
  return isPem(path) ? "the PEM text in the variable" : path;
}

function readStoreFile(path: string, password: string): Store {
  const bytes = isPem(path) ? Buffer.from(path) : readNamedFile(path);
  try {
    const store = readStore(bytes, password, storeCrypto);
    // TLS would find a damaged certificate only when it connects, and could not name the file.
    for (const pem of store.trusted) new (process.getBuiltinModule("node:crypto").X509Certificate)(pem);
    return store;
  } catch (error) {
    throw wrongUsage(`cannot read ${describeKeySource(path)}: ${describeTlsError(error)}`);
  }
}

export function toBunTlsOptions({ ca, serverName, ...identity }: TlsOptions, host: string): Bun.TLSOptions {
  return {
    ...identity,
    // Bun's types lack these options. The first makes each trusted certificate a trust anchor.
    ...{ allowPartialTrustChain: true, ecdhCurve: offeredCurves },
    ...(ca === undefined ? {} : { ca: typeof ca === "string" ? ca : [...ca], rejectUnauthorized: true }),
    serverName: toServerName(serverName ?? host),
  };
}
