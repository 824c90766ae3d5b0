import { logTexts } from "../../admin/log_texts.ts";
import { describeBug } from "../../base/assert.ts";
import { concatBytes } from "../../base/bytes.ts";
import type { Logger } from "../../base/log.ts";
import type { HandshakeCounts, Socket, SocketEvents, TlsUse } from "../../base/network.ts";
import { isProbe } from "../../protocol/port_probe.ts";
import { normalizeAddress } from "../network/address.ts";
import { BunSocket, type RawSocket } from "../network/bun_socket.ts";
import type { Resolve } from "./certificate_names.ts";
import { EarlyInput } from "./early_input.ts";
import type { FailedHandshakes } from "./failed_handshakes.ts";
import type { PeerNames } from "./peer_names.ts";
import { PendingHandshakes } from "./pending_handshakes.ts";
import type { TlsIdentity } from "./tls_identity.ts";
import {
  cancelHello,
  dropHellos,
  handshakeMs,
  makePendingSocketHandlers,
  queueHello,
  readPeerCertificate,
  upgradeToTls,
  type WaitingHello,
} from "./tls_upgrade.ts";
import { judgeSafely, makeVerdict, type Verdict } from "./verdict.ts";

/** Largest number of pending handshakes on a port for clients. */
const clientHandshakesMax = 2000;
/**
 * The same for servers. At the limit, the oldest is closed: a real server needs little time, and must get in.
 */
const peerHandshakesMax = 256;
/** Failed handshakes are logged at most this often, in ms. A new reason to refuse a server does not wait. */
const logEveryMs = 1000;
/** The first byte of a TLS connection: a handshake record. */
const handshakeRecord = 0x16;
/** A waiting connection may have sent this much. A hello with post-quantum keys has about 2 kB. */
const helloBytesMax = 32 * 1024;

/** The TLS settings of a network's listening ports. */
export interface TlsPorts {
  readonly identity: TlsIdentity;
  readonly logger: Logger;
  /** Set for ports where other servers connect. */
  readonly peers?: PeerNames;
  /** Collects why other servers are refused. */
  readonly failures?: FailedHandshakes;
  /** A client's certificate must name the host that the client connects from. */
  readonly checksClientHosts?: boolean;
}

export interface TlsGateOptions extends TlsPorts {
  readonly use: TlsUse;
  readonly counts: HandshakeCounts;
  readonly accept: (socket: Socket) => SocketEvents;
  readonly resolve: Resolve;
}

/**
 * Takes the connections of a port with TLS:
 *
 * 1. The first byte shows whether the peer speaks TLS. If not, it is refused, unless TLS is optional.
 * 2. Its hello waits in the queue (`hello_queue.ts`). The socket is still read, so that a peer that has left
 *    costs no signature.
 * 3. After the handshake, the peer's certificate is checked. What the peer sends meanwhile has to wait.
 * 4. Only then the server gets the connection (`accept`).
 */
export class TlsGate {
  readonly #options: TlsGateOptions;
  readonly #other: string;
  readonly #pending: PendingHandshakes;
  #loggedMs = -Infinity;
  #unlogged = 0;

  constructor(options: TlsGateOptions) {
    this.#options = options;
    this.#other = options.peers === undefined ? "the client" : "the other server";
    this.#pending = options.peers === undefined
      ? new PendingHandshakes(clientHandshakesMax, { replacesOldest: false })
      : new PendingHandshakes(peerHandshakesMax, { replacesOldest: true });
  }

  /** Handles a connection that has just been opened. */
  open(raw: RawSocket, remoteAddress: string, port: number): void {
    const { use, identity, counts, accept, peers, failures } = this.#options;
    const address = normalizeAddress(remoteAddress);
    if (!this.#hasRoom(address)) return void raw.terminate();
    counts.pending++;
    let hello: WaitingHello | null = null;
    let tls: RawSocket | null = null;
    const done = () => {
      if (this.#pending.delete(handshake)) counts.pending--;
      if (hello !== null) cancelHello(this, hello);
      clearTimeout(timer);
    };
    /** True for a probe by a `zoon` command that has no certificate, and once a failure has been reported. */
    let isQuiet = false;
    /** @param isCause True if the reason says what is wrong, and not just that the handshake has ended. */
    const report = (reason: string, isCause: boolean) => {
      if (isQuiet || !this.#pending.has(handshake)) return;
      isQuiet = true;
      counts.failed++;
      this.#logRefusal(address, reason, isCause && failures?.record(address, reason));
    };
    const refuse = (reason: string, isCause = false) => {
      report(reason, isCause);
      done();
      (tls ?? raw).terminate();
    };
    const handshake = { address, refuse };
    this.#pending.add(handshake);
    const timer = setTimeout(() => refuse(`no handshake within ${handshakeMs} ms`), handshakeMs);
    const close = () => {
      done();
      raw.end();
    };
    // A health check disconnects without sending anything. Close the socket, or it would stay half open.
    raw.data = makePendingSocketHandlers((bytes) => {
      isQuiet = isProbe(bytes);
      if (bytes[0] === handshakeRecord) return waitInQueue(bytes);
      if (use !== "required") {
        done();
        return BunSocket.open(raw, address, port, accept).onRawData(bytes);
      }
      report(`${this.#other} does not speak TLS, but this port requires it`, true);
      // Send a FIN, and discard input until the peer's FIN: unread bytes would turn a close into a reset.
      raw.data = makePendingSocketHandlers(() => {}, close);
      raw.shutdown();
    }, close);

    const onEnd = () =>
      refuse(
        peers === undefined
          ? "the connection closed during the handshake"
          : "the other server ended the handshake: its log says why",
      );
    const waitInQueue = (first: Uint8Array) => {
      let received: Uint8Array = new Uint8Array();
      queueHello(this, hello = { begin: () => beginTls(received), drop: close });
      raw.data = makePendingSocketHandlers((bytes) => {
        received = concatBytes([received, bytes]);
        if (received.length > helloBytesMax) refuse(`its hello has more than ${helloBytesMax} bytes`);
      }, onEnd);
      raw.data.onRawData(first);
    };

    const beginTls = (initialData: Uint8Array) => {
      const early = new EarlyInput(() => tls!);
      const waiting = makePendingSocketHandlers((bytes) => early.onData(bytes), onEnd);
      const onHandshake = (socket: RawSocket, error: NodeJS.ErrnoException | null) => {
        if (error?.code === "ECONNRESET") return onEnd();
        const obey = ({ problem, certificate }: Verdict) => {
          if (!this.#pending.has(handshake)) return;
          if (problem !== undefined) return refuse(problem, true);
          done();
          early.passTo(() => {
            const opened = BunSocket.open(socket, address, port, accept, {
              certificate,
              isClient: peers === undefined,
            });
            identity.watch(opened);
            return opened;
          });
        };
        const verdict = judgeSafely(() => {
          const certificate = readPeerCertificate(socket);
          isQuiet &&= certificate === undefined;
          // Without `clientAuth=need` a caller may have no certificate.
          const problem = identity.findPeerProblem(this.#other, certificate, error) ??
            (certificate && this.#findCallerProblem(certificate, address));
          if (!(problem instanceof Promise)) return makeVerdict(certificate, problem);
          // A client may end its half after a four-letter word, and still wait for the answer.
          if (peers === undefined) waiting.onRawEnd = () => early.onEnd();
          return problem.then(async (found) => {
            if (found === undefined) await early.catchUp();
            return makeVerdict(certificate, found);
          });
        });
        if (verdict instanceof Promise) void verdict.then(obey);
        else obey(verdict);
      };
      try {
        const options = { tls: identity.options, isServer: true, initialData, data: waiting } as const;
        tls = upgradeToTls(raw, options, onHandshake);
      } catch (error) {
        refuse(describeBug(error), true);
      }
    };
  }

  /** Closes the connections whose hellos are waiting. Call it when the port closes. */
  close(): void {
    dropHellos(this);
  }

  /**
   * Checks a certificate beyond what TLS does.
   * @returns Why the caller is refused; undefined if it is accepted.
   */
  #findCallerProblem(certificate: Uint8Array, address: string) {
    const { peers, checksClientHosts, identity, resolve } = this.#options;
    if (peers !== undefined) return peers.findCallerProblem(certificate, address);
    return checksClientHosts ? identity.findClientHostProblem(certificate, address, resolve) : undefined;
  }

  #hasRoom(address: string): boolean {
    const excess = this.#pending.checkLimit(address);
    if (excess === null) return true;
    this.#options.counts.exceeded++;
    const { reason, replaceable } = excess;
    if (replaceable === undefined) this.#logRefusal(address, reason);
    else replaceable.refuse(reason);
    return replaceable !== undefined;
  }

  #logRefusal(address: string, reason: string, isNew = false): void {
    const nowMs = performance.now();
    if (!isNew && nowMs - this.#loggedMs < logEveryMs) {
      this.#unlogged++;
      return;
    }
    const more = this.#unlogged === 0 ? {} : { othersSince: this.#unlogged };
    this.#loggedMs = nowMs;
    this.#unlogged = 0;
    this.#options.logger.warn(
      this.#options.peers === undefined ? logTexts.tlsClientRefused : logTexts.tlsServerRefused,
      { address, reason, ...more },
    );
  }
}
