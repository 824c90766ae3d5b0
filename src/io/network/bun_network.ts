import {
  type HandshakeCounts,
  ignoringEvents,
  type Listener,
  ListenError,
  type Network,
  type PortSharing,
  type Socket,
  type SocketEvents,
  type TlsUse,
} from "../../base/network.ts";
import { formatHostAndPort } from "../../base/host.ts";
import { type HostNames, noAddress } from "../../base/host_names.ts";
import { chooseListenAddress, normalizeAddress } from "./address.ts";
import { BunSocket, type RawEvents, socketHandlers } from "./bun_socket.ts";
import { listensOnIpv6, systemNames } from "./system_names.ts";
import type { DialTls } from "../tls/tls_dial.ts";
import { TlsGate, type TlsPorts } from "../tls/tls_gate.ts";

export interface BunNetworkOptions {
  /** Turns on TCP keepalive for accepted connections. Default: off. */
  readonly keepAlive?: boolean;
  /** Turns on TCP keepalive for connections that this process dials. */
  readonly dialKeepAlive?: boolean;
  /** File descriptors of this process (`ulimit -n`); -1 for no limit. */
  readonly openFilesMax?: number;
  /** TLS settings for listening; required if any port uses TLS. */
  readonly tls?: TlsPorts;
  /** Makes `dial` connect by TLS. */
  readonly dialTls?: DialTls;
}

/** The machine's network, built on Bun's sockets. Every connection has TCP_NODELAY. */
export class BunNetwork implements Network {
  readonly #options: BunNetworkOptions;
  readonly #socketsMax: number;
  readonly handshakes: HandshakeCounts = { pending: 0, failed: 0, exceeded: 0 };
  readonly names: HostNames = systemNames;
  #isFull = false;

  constructor(options: BunNetworkOptions = {}) {
    this.#options = options;
    const { openFilesMax = -1 } = options;
    this.#socketsMax = openFilesMax < 0 ? Infinity : Math.max(1, openFilesMax - filesReserved);
  }

  /**
   * Once true, it stays true until a tenth of the limit is free again, so that it does not flip with every
   * connection.
   */
  get isFull(): boolean {
    return this.#isFull = BunSocket.openCount > this.#socketsMax * (this.#isFull ? 0.9 : 1);
  }

  async listen(
    host: string,
    port: number,
    accept: (socket: Socket) => SocketEvents,
    sharing?: PortSharing,
    tls?: TlsUse,
  ): Promise<Listener> {
    const gate = tls === undefined ? undefined : new TlsGate({
      ...this.#options.tls!,
      resolve: (name) => this.resolve(name),
      counts: this.handshakes,
      use: tls,
      accept,
    });
    const options = { keepAlive: this.#options.keepAlive === true, sharing, gate };
    if (sharing === "first" && port !== 0) await checkPortIsFree(host, port);
    if (host !== "") return listenOn(await chooseBindAddress(host, port), port, options, accept);
    try {
      return listenOn(listensOnIpv6() ? "::" : "0.0.0.0", port, options, accept);
    } catch (error) {
      // "::" takes IPv4 connections too, but does not exist on a machine without IPv6.
      if (!(error instanceof ListenError) || !noIpv6.has(error.code)) throw error;
      return listenOn("0.0.0.0", port, options, accept);
    }
  }

  async resolve(host: string): Promise<readonly string[]> {
    return (await this.names.resolveOrEmpty(host)).map(normalizeAddress);
  }

  async dial(
    host: string,
    port: number,
    timeoutMs: number,
    open: (socket: Socket) => SocketEvents,
  ): Promise<Socket> {
    const { dialKeepAlive: keepAlive = false, dialTls } = this.#options;
    const secure = dialTls && { ...dialTls, host, ...await import("../tls/tls_dial.ts") };
    return await this.names.dial(
      host,
      port,
      timeoutMs,
      (address, timeoutMs, signal) =>
        connectTo(address, port, { timeoutMs, signal, keepAlive, secure }, open),
    );
  }
}

/**
 * File descriptors that clients may not use. They are reserved for logs, snapshots, peers and the runtime.
 */
export const filesReserved = 64;

const noIpv6: ReadonlySet<string> = new Set(["EAFNOSUPPORT", "EADDRNOTAVAIL", "EINVAL"]);

/**
 * How long to wait for a port, ms. The workers of a server that was killed hold it a moment longer than the
 * server.
 */
const busyPortMs = 2000;
const busyPortPollMs = 50;

/**
 * Opens the port without SO_REUSEPORT for a moment. With it, two servers could listen on one port, and
 * neither would notice.
 *
 * @throws {ListenError} If another server has the port.
 */
async function checkPortIsFree(host: string, port: number): Promise<void> {
  const dueMs = performance.now() + busyPortMs;
  for (;;) {
    try {
      (await new BunNetwork().listen(host, port, () => ignoringEvents)).close();
      return;
    } catch (error) {
      const isTaken = error instanceof ListenError && error.code === "EADDRINUSE";
      if (!isTaken || performance.now() > dueMs) throw error;
      await new Promise((resolve) => setTimeout(resolve, busyPortPollMs));
    }
  }
}

function listenOn(
  address: string,
  port: number,
  { keepAlive, sharing, gate }: {
    readonly keepAlive: boolean;
    readonly sharing: PortSharing | undefined;
    readonly gate: TlsGate | undefined;
  },
  accept: (socket: Socket) => SocketEvents,
): Listener {
  let server: Bun.TCPSocketListener<RawEvents>;
  try {
    server = Bun.listen<RawEvents>({
      hostname: address,
      port,
      allowHalfOpen: true,
      ...(sharing === undefined ? {} : shared),
      socket: {
        ...socketHandlers,
        open(raw) {
          const remoteAddress: string | undefined = raw.remoteAddress;
          if (remoteAddress === undefined) return raw.terminate();
          if (keepAlive) raw.setKeepAlive(true);
          if (gate === undefined) BunSocket.open(raw, remoteAddress, raw.remotePort, accept);
          else gate.open(raw, remoteAddress, raw.remotePort);
        },
      },
    });
  } catch (error) {
    const code = readErrorCode(error);
    const where = formatHostAndPort(address, port);
    throw new ListenError(code, `Cannot listen on ${where}: ${reasons.get(code) ?? code}`, {
      host: address,
      port,
    });
  }
  const close = () => {
    server.stop();
    gate?.close();
  };
  return { address: normalizeAddress(address), port: server.port, close };
}

/** SO_REUSEPORT, which Bun's socket types omit. */
const shared = { reusePort: true } as const;

const reasons = new Map([
  ["EADDRINUSE", "the port is in use (EADDRINUSE)"],
  ["EACCES", "only root can listen on this port (EACCES)"],
  ["EADDRNOTAVAIL", "the address does not belong to this machine (EADDRNOTAVAIL)"],
]);

/**
 * Resolves `host` to the address to bind.
 *
 * @throws {ListenError} If no lookup of `host` has ever succeeded.
 */
export async function chooseBindAddress(host: string, port: number): Promise<string> {
  try {
    return chooseListenAddress(await systemNames.resolve(host));
  } catch {
    const problem = systemNames.findProblem(host);
    throw new ListenError(
      noAddress,
      `Cannot listen on ${formatHostAndPort(host, port)}: the DNS lookup failed: ${problem}`,
      { host, port },
    );
  }
}

function connectTo(
  address: string,
  port: number,
  { timeoutMs, signal, keepAlive, secure }: {
    readonly timeoutMs: number;
    readonly signal: AbortSignal;
    readonly keepAlive: boolean;
    readonly secure: (DialTls & { readonly host: string } & typeof import("../tls/tls_dial.ts")) | undefined;
  },
  open: (socket: Socket) => SocketEvents,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    let late = false;
    let isConnected = false;
    const disarm = () => {
      clearTimeout(timer);
      signal.onabort = null;
    };
    const fail = (why: string, cause?: unknown) => {
      disarm();
      reject(new Error(`Cannot connect to ${formatHostAndPort(address, port)}: ${why}`, { cause }));
    };
    // A TLS handshake that has begun goes on, and `open` still gets its connection. Otherwise a `cnxTimeout`
    // below two round trips would prevent every election.
    const giveUp = (why: string) => {
      late = true;
      fail(why);
    };
    const timer = setTimeout(
      () => giveUp(`no ${isConnected ? "TLS handshake" : "answer"} within ${Math.round(timeoutMs)} ms`),
      timeoutMs,
    );
    signal.onabort = () => giveUp("the host name now resolves to a different address");
    Bun.connect<RawEvents>({
      hostname: address,
      port,
      allowHalfOpen: true,
      socket: {
        ...socketHandlers,
        open(raw) {
          if (late) {
            raw.terminate();
            return;
          }
          if (keepAlive) raw.setKeepAlive(true);
          if (secure !== undefined) {
            isConnected = true;
            return secure.dialSecurely(
              raw,
              { ...secure, address },
              {
                done(tls, certificate) {
                  disarm();
                  const opened = BunSocket.open(tls, address, port, open, { certificate, isClient: false });
                  secure.identity.watch(opened);
                  resolve(opened);
                },
                failed: (reason) => void (late || fail(reason)),
              },
            );
          }
          disarm();
          resolve(BunSocket.open(raw, address, port, open));
        },
        connectError: (_raw, error) => fail(readErrorCode(error), error),
      },
    }).catch((error) => fail(readErrorCode(error), error));
  });
}

function readErrorCode(error: unknown): string {
  const code = (error as { code?: unknown }).code;
  return typeof code === "string" ? code : "EIO";
}
