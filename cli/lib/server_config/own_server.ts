/**
 * Asks the server of a zoo.cfg on this machine for its state.
 *
 * If that server has only a TLS port, and no flag asks for TLS, its certificate is not checked. Nothing but
 * its state is read, and a company's certificate seldom names the address at which a probe asks.
 */
import type { PeerCertificate } from "node:tls";
import { formatHostAndPort } from "../../../src/base/host.ts";
import type { ServerAddress } from "../../../src/client/connection_string.ts";
import type { TlsOptions } from "../../../src/client/types.ts";
import type { KnownValues } from "../../../src/config/keys.ts";
import { readStoreSettings } from "../../../src/config/tls_config.ts";
import { isWildcard } from "../../../src/quorum/membership.ts";
import { getClientTls, readClientKey } from "../connect/client_tls.ts";
import { sendFourLetterWord, type WordAnswer } from "../connect/four_letter_word.ts";
import { readInstalledAddresses } from "../connect/which_server/installed_addresses.ts";
import { CliError } from "../kit/errors.ts";
import { warnOnce } from "../kit/output.ts";

export interface OwnServer {
  /** `host:port`; undefined if it is unclear which member this machine is. */
  readonly address: string | undefined;
  /** Sends a word with the certificate that zoo.cfg names. Undefined if the flags say how to connect. */
  readonly ask?: (
    server: ServerAddress,
    word: string,
    timeoutMs: number,
    onCertificate?: (certificate: PeerCertificate) => void,
  ) => Promise<WordAnswer>;
}

/** @returns Undefined if the zoo.cfg cannot be read, or has no port for clients. */
export async function locateOwnServer(zooCfg: string): Promise<OwnServer | undefined> {
  const hasFlags = getClientTls() !== undefined;
  const addresses = readInstalledAddresses(zooCfg, hasFlags);
  if (addresses === undefined) return undefined;
  const { own, listening, isSecure } = addresses;
  if (!isSecure || hasFlags || listening === undefined) return { address: own };
  // Loaded late, since a health probe runs often, and seldom needs the whole configuration.
  const values = (await import("./installation.ts")).readZooCfgValues(zooCfg);
  const tls = loadOwnTls(values);
  // The server's host name may fail to resolve, or lead to another machine. But a server that checks where a
  // client connects from would refuse its own certificate from 127.0.0.1.
  const usesLoopback = isWildcard(listening.host) && !values["ssl.clientHostnameVerification"];
  return {
    address: usesLoopback ? formatHostAndPort("127.0.0.1", listening.port) : own,
    ask: (server, word, timeoutMs, onCertificate) =>
      sendFourLetterWord(server, word, timeoutMs, tls, onCertificate),
  };
}

/** @returns How to connect to the server with these settings. Without a certificate if none can be read. */
export function loadOwnTls(values: KnownValues): TlsOptions & { readonly rejectUnauthorized: false } {
  const store = readStoreSettings(values, "ssl.client.keyStore") ?? readStoreSettings(values, "ssl.keyStore");
  try {
    return { ...store && readClientKey(store), rejectUnauthorized: false };
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    warnOnce(`the server is asked without a certificate: ${error.message}`);
    return { rejectUnauthorized: false };
  }
}
