import { lookup } from "node:dns/promises";
import { connect, isIP, type LookupFunction, type Socket as NodeSocket } from "node:net";
import type { PeerCertificate, TLSSocket } from "node:tls";
import type { ClientNetwork } from "../../client/environment.ts";
import type { TlsOptions } from "../../client/types.ts";
import { isSameBytes } from "../../base/bytes.ts";
import { dropFinalDot } from "../../base/host.ts";
import type { Socket, SocketEvents } from "../../base/network.ts";
import { offeredCurves } from "../../tls/curves.ts";
import { parsePemBlocks, tidyPem } from "../../tls/pem.ts";
import { SystemClock } from "../system_clock.ts";
import { openPrivateKey } from "../tls/private_key.ts";
import { resolveSrv } from "./srv_records.ts";

/** Loaded on first use, as loading it slows the start of a short command. */
const tlsModule = () => process.getBuiltinModule("node:tls");

const clock = new SystemClock();

/** If an address of a name has not answered after this time, in ms, the next one is tried. */
const nextAddressMs = 500;

/** The client's network. It uses node:net, which Bun, Node and Deno have. */
export const nodeDialer: Required<ClientNetwork> = {
  async resolve(host): Promise<readonly string[]> {
    if (isIP(host) !== 0) return [host];
    const found = await lookup(host, { all: true });
    return [...new Set(found.map(({ address }) => address))];
  },
  resolveSrv,
  dial(host, port, timeoutMs, open, tls, signal?: AbortSignal): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const done = () => {
        timer.cancel();
        socket.off("error", fail);
        const dialed = new DialedSocket(socket);
        dialed.deliver(open(dialed));
        resolve(dialed);
      };
      const socket = tls === undefined
        ? connect({ ...makeDialOptions(host, port), noDelay: true }, done)
        : connectSecurely(host, port, tls, done);
      const timer = clock.setTimer(timeoutMs, () => fail(new Error(`no connection within ${timeoutMs} ms`)));
      const fail = (error: Error) => {
        timer.cancel();
        socket.destroy();
        // For a name with several addresses, Node's own message does not give the reasons.
        reject(
          error instanceof AggregateError ? new Error(error.errors.map(getErrorMessage).join("; ")) : error,
        );
      };
      socket.on("error", fail);
      signal?.addEventListener("abort", () => fail(new Error("given up")), { once: true });
    });
  },
};

/**
 * Options with which node:net and node:tls try the same addresses of a name as the client does. By themselves
 * they skip IPv4 or IPv6 if only loopback has it (AI_ADDRCONFIG), and then miss a server on `localhost`.
 */
export function makeDialOptions(host: string, port: number) {
  return {
    host,
    port,
    lookup: lookUpAll,
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: nextAddressMs,
  };
}

const lookUpAll: LookupFunction = (host, _options, done) => {
  nodeDialer.resolve(host).then(
    (addresses) => done(null, addresses.map((address) => ({ address, family: isIP(address) }))),
    (error) => done(error, []),
  );
};

/**
 * Key of a TLS option for Zoon's own commands: a host that the server's certificate need not name. As a
 * symbol, it passes through the client without being one of its options.
 */
export const uncheckedHost: unique symbol = Symbol("uncheckedHost");

/** Key of a TLS option for `zoon bench`: a function that says whether a host name may be sent as SNI. */
export const maySendName: unique symbol = Symbol("maySendName");

interface CommandTlsOptions extends TlsOptions {
  readonly [uncheckedHost]?: string;
  readonly [maySendName]?: (name: string) => boolean;
}

/**
 * Connects by TLS. Each certificate in `ca` is trusted by itself, as in Java: an authority that another one
 * has signed, and the server's own certificate.
 *
 * @param onConnected Called once the server's certificate has been checked.
 */
export function connectSecurely(
  host: string,
  port: number,
  { serverName = host, ca, cert, key, ...identity }: CommandTlsOptions,
  onConnected: () => void,
): NodeSocket {
  const anchors = (typeof ca === "string" ? [ca] : [...ca ?? []]).map(tidyPemIfString);
  // Deno does not accept the server's own certificate as a trust anchor.
  const checksHere = "deno" in process.versions && anchors.length > 0;
  const name = dropFinalDot(serverName);
  const socket: TLSSocket = tlsModule().connect({
    ...makeDialOptions(host, port),
    // By default NODE_TLS_REJECT_UNAUTHORIZED=0, which may be set for another tool, would turn the check off.
    ...(ca === undefined ? {} : { rejectUnauthorized: true }),
    ...identity,
    cert: tidyPemIfString(cert),
    key: prepareKey(key, identity.passphrase),
    // SNI does not allow an IP address. Without a name, Node checks the certificate against the address.
    ...(isIP(name) !== 0
      ? {}
      : identity[maySendName]?.(name) === false
      ? { servername: "", checkServerIdentity: (_, shown) => tlsModule().checkServerIdentity(name, shown) }
      : { servername: name }),
    ...(ca === undefined ? {} : { ca: anchors }),
    allowPartialTrustChain: true,
    ...("bun" in process.versions ? { ecdhCurve: offeredCurves } : {}),
    ...(serverName === identity[uncheckedHost] ? { checkServerIdentity: () => undefined } : {}),
    ...(checksHere ? { rejectUnauthorized: false } : {}),
  }, () => {
    const problem = checksHere ? findTrustProblem(socket, anchors, serverName) : undefined;
    if (problem === undefined) onConnected();
    else socket.destroy(problem);
  });
  return socket.setNoDelay(true);
}

/** Decrypts a key: node:tls may blame the key for a wrong password, and Deno's ignores an encrypted one. */
function prepareKey(key: string | undefined, passphrase = ""): string | undefined {
  const block = parsePemBlocks(String(key)).find(({ text }) => text.includes("ENCRYPTED"));
  if (block === undefined) return tidyPemIfString(key);
  return String(openPrivateKey(block.text, passphrase).export({ type: "pkcs8", format: "pem" }));
}

/** Tidies a PEM string. Other values pass through, since JavaScript callers may pass a file's bytes. */
function tidyPemIfString<Pem>(pem: Pem): Pem | string {
  return typeof pem === "string" ? tidyPem(pem) : pem;
}

/** @returns Why a server is not trusted; undefined if it is. */
function findTrustProblem(socket: TLSSocket, anchors: readonly string[], host: string): Error | undefined {
  if (socket.authorized) return undefined;
  const certificate = socket.getPeerCertificate();
  const isAnchor = anchors.flatMap(parsePemBlocks).some(({ der }) => isSameBytes(der, certificate.raw));
  const code = isAnchor ? findDateFault(certificate) : String(socket.authorizationError);
  return tlsModule().checkServerIdentity(host, certificate) ??
    (code === null
      ? undefined
      : Object.assign(new Error(`the server's certificate is not trusted: ${code}`), { code }));
}

/**
 * Checks the dates of a server's certificate that is itself a trust anchor. Deno has one error code for all
 * faults of such a certificate, and does not show its key usage.
 *
 * @returns Node's code for the fault; null if there is none.
 */
function findDateFault(certificate: PeerCertificate): string | null {
  const nowMs = clock.wallMs();
  if (nowMs < Date.parse(certificate.valid_from)) return "CERT_NOT_YET_VALID";
  return nowMs < Date.parse(certificate.valid_to) ? null : "CERT_HAS_EXPIRED";
}

function getErrorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** A connected node:net socket as {@linkcode Socket}. */
class DialedSocket implements Socket {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly #socket: NodeSocket;

  constructor(socket: NodeSocket) {
    this.#socket = socket;
    const address = socket.remoteAddress ?? "";
    this.remoteAddress = address.startsWith("::ffff:") ? address.slice(7) : address;
    this.remotePort = socket.remotePort ?? 0;
  }

  deliver(events: SocketEvents): void {
    const socket = this.#socket;
    let failure: Error | null = null;
    // Pass on a plain Uint8Array, because slice() on a Buffer does not copy.
    socket.on(
      "data",
      (bytes: Uint8Array) => events.onData(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)),
    );
    socket.on("drain", () => events.onDrain());
    socket.on("error", (error: Error) => failure = error);
    let isClosed = false;
    const close = () => {
      if (isClosed) return;
      isClosed = true;
      events.onClose(failure);
    };
    socket.on("close", close);
    // Node reports "close" only some event-loop turns after the peer's end. There is no reason to wait for
    // it.
    socket.on("end", () => {
      socket.destroy();
      close();
    });
  }

  write(bytes: Uint8Array): number {
    if (this.#socket.destroyed) return 0;
    // Copy the bytes: the stream may keep them, and the caller reuses its buffer.
    return this.#socket.write(bytes.slice()) ? 0 : this.#socket.writableLength;
  }

  end(): void {
    this.#socket.end();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }
}
