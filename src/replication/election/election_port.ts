/**
 * The election port (QuorumCnxManager). Two servers share one connection, and the one with the higher id
 * opens it:
 *
 *     connected to a lower id         send the handshake, keep the connection
 *     connected to a higher id        send the handshake, hang up; the other server connects
 *     accepted from a lower id        hang up and connect to it, even if there is a connection
 *     accepted from a higher id       keep the connection
 *
 * A newer connection replaces an older one. After the handshake both sides send notifications: int32 length,
 * then body.
 */
import { backoffMs } from "../../base/backoff.ts";
import type { Clock } from "../../base/clock.ts";
import { limits } from "../../base/limits.ts";
import { LimitedLog } from "../../base/limited_log.ts";
import type { Logger } from "../../base/log.ts";
import { ignoringEvents, type Network, type Socket, type SocketEvents } from "../../base/network.ts";
import { timeouts } from "../../base/timeouts.ts";
import type { EnsembleAddress } from "../../config/server_config.ts";
import { type ElectionAddress, encodeHandshake, type Handshake } from "../../protocol/notification.ts";
import type { ServerId } from "../../quorum/quorum.ts";
import { ElectionListeners } from "./election_listeners.ts";
import { ElectionLink, IncomingElectionLink } from "./election_link.ts";
import { ElectionPeer } from "./election_peer.ts";
import type { PeerLogins } from "../peer_logins.ts";

export interface ElectionPortHost {
  readonly network: Network;
  readonly clock: Clock;
  readonly log: Logger;
  /** The SASL login that follows the handshake. Absent without SASL. */
  readonly logins?: PeerLogins;
}

export interface ElectionPortOptions {
  readonly self: ServerId;
  /** Timeout for opening a connection, in ms (`cnxTimeout`). */
  readonly connectMs: number;
  /** Timeout for an incoming handshake, in ms: `syncLimit` ticks. */
  readonly handshakeMs: number;
  /** How many times to try to open the port, once per second; 0 means no limit (`electionPortBindRetry`). */
  readonly bindAttempts: number;
  /**
   * The election addresses of any server, including this one; empty if unknown. Called for each connection.
   */
  addressesOf(sid: ServerId): readonly Pick<EnsembleAddress, "host" | "electionPort">[];
}

export interface ElectionPortEvents {
  /** Called with the body of each notification. `bytes` is valid only during the call. */
  onMessage(from: ServerId, bytes: Uint8Array): void;
  /** Called when a connection to server `sid` is established. */
  onLinkUp(sid: ServerId): void;
  /**
   * Called when the connection breaks or the server is unreachable; not called again before {@link onLinkUp}.
   */
  onLinkDown(sid: ServerId): void;
}

/** Number of consecutive refused connections after which a warning is logged. */
const earlyClosesMax = 3;

/** Keeps one connection to each server, and carries notifications. */
export class ElectionPort {
  readonly #host: ElectionPortHost;
  readonly #options: ElectionPortOptions;
  /** A rate-limited log for problems that anybody who can reach the port can cause. */
  readonly #log: LimitedLog;
  readonly #events: ElectionPortEvents;
  readonly #listeners: ElectionListeners;
  readonly #peers = new Map<ServerId, ElectionPeer>();
  /** Accepted connections without a handshake yet. */
  readonly #incoming = new Set<IncomingElectionLink>();
  /** Servers to connect to, with retries, during an election. */
  #retried: ReadonlySet<ServerId> = new Set();
  #nextAnonymous: ServerId = -1;
  #closed = false;

  constructor(host: ElectionPortHost, options: ElectionPortOptions, events: ElectionPortEvents) {
    this.#host = host;
    this.#options = options;
    this.#log = new LimitedLog(host.log, host.clock);
    this.#events = events;
    this.#listeners = new ElectionListeners({
      ...host,
      bindAttempts: options.bindAttempts,
      accept: (socket) => this.#accept(socket),
    });
  }

  get ports(): readonly number[] {
    return this.#listeners.ports;
  }

  /** The connected servers. */
  get linked(): readonly ServerId[] {
    return [...this.#peers.values()].filter((peer) => peer.link !== null).map((peer) => peer.sid);
  }

  /** See {@link ElectionListeners.listen}. Connections are kept. @throws {ListenError} */
  listen(addresses: readonly ElectionAddress[]): Promise<void> {
    return this.#listeners.listen(addresses);
  }

  /**
   * Sends a message now, or connects first. Only the newest unsent message is kept. Until
   * {@link stopRetries}, that message is sent again over each new connection, because the old connection may
   * have broken before the message arrived.
   */
  send(to: ServerId, body: Uint8Array): void {
    const peer = this.#getOrAddPeer(to);
    if (this.#closed || peer === undefined) return;
    const frame = new Uint8Array(4 + body.length);
    new DataView(frame.buffer).setInt32(0, body.length);
    frame.set(body, 4);
    peer.lastMessage = frame;
    if (peer.link !== null) {
      peer.link.write(frame);
      this.#awaitAnswer(peer);
    } else this.#maybeConnect(peer);
  }

  /** Connects to each server in `sids` that is not connected, with retries until {@link stopRetries}. */
  connect(sids: readonly ServerId[]): void {
    if (this.#closed) return;
    const before = this.#retried;
    this.#retried = new Set(sids);
    for (const sid of sids) {
      const peer = this.#getOrAddPeer(sid);
      if (peer === undefined || peer.link !== null) continue;
      if (!before.has(sid)) peer.redials = 0;
      this.#maybeConnect(peer);
    }
  }

  /** The election ended: stops retries and forgets unsent messages. Connections are kept. */
  stopRetries(): void {
    this.#retried = new Set();
    for (const peer of this.#peers.values()) {
      peer.lastMessage = null;
      peer.setTimer(null);
      peer.resetSilenceTimeout();
      this.#forgetUnknown(peer);
    }
  }

  /** Closes the port and all connections. No event follows. */
  close(): void {
    this.#closed = true;
    this.#listeners.close();
    for (const incoming of this.#incoming) incoming.drop();
    for (const peer of this.#peers.values()) {
      peer.setTimer(null);
      peer.resetSilenceTimeout();
      peer.link?.drop();
      peer.link = null;
    }
    this.#peers.clear();
  }

  #accept(socket: Socket): SocketEvents {
    const incoming = new IncomingElectionLink(socket, {
      done: () => this.#incoming.delete(incoming),
      introduced: (handshake) => {
        const { logins } = this.#host;
        const open = () => this.#onHandshake(socket, handshake) ?? ignoringEvents;
        const from = `server ${handshake.sid ?? "without an id"} at ${socket.remoteAddress}`;
        return logins === undefined ? open() : logins.accept(socket, from, open);
      },
      refused: (reason) => this.#logClosedConnection({ from: socket.remoteAddress, reason }),
    });
    if (this.#closed) {
      socket.destroy();
      return incoming;
    }
    this.#incoming.add(incoming);
    // A real server sends its handshake at once. So above the limit the oldest connection is closed: silent
    // connections must not keep real servers out.
    if (this.#incoming.size > limits.electionGreetingsMax) {
      const [oldest] = this.#incoming;
      oldest.drop();
    }
    incoming.setHandshakeTimeout(this.#host.clock, this.#options.handshakeMs);
    return incoming;
  }

  /** @returns The link that the connection becomes, or null if it is closed. */
  #onHandshake(socket: Socket, { sid: given, addresses }: Handshake): ElectionLink | null {
    const sid = given ?? this.#nextAnonymous--;
    const isSelf = sid === this.#options.self;
    if (isSelf) {
      this.#logClosedConnection({
        from: socket.remoteAddress,
        reason: `it claims this server's own id ${sid}`,
      });
    }
    const peer = isSelf ? undefined : this.#getOrAddPeer(sid);
    if (peer === undefined) {
      socket.destroy();
      return null;
    }
    // The peer may have restarted with a new address. Look it up now, in case DNS fails later.
    for (const { host } of this.#options.addressesOf(sid)) void this.#host.network.resolve?.(host);
    if (sid > this.#options.self) return this.#establish(peer, socket);
    socket.end();
    const isCrossing = peer.link !== null &&
      this.#host.clock.monotonicMs() - peer.linkedAtMs < timeouts.electionPort.crossingMs;
    if (peer.isConnecting || isCrossing) return null;
    peer.wasSilent = false;
    void this.#connectTo(peer, addresses);
    return null;
  }

  #maybeConnect(peer: ElectionPeer): void {
    if (!peer.isConnecting && !peer.awaitsConnection) void this.#connectTo(peer, []);
  }

  /** @param reported Addresses from the server's own handshake; tried first. */
  async #connectTo(peer: ElectionPeer, reported: readonly ElectionAddress[]): Promise<void> {
    const { network, logins } = this.#host;
    const sendHandshake = (socket: Socket) => this.#sendHandshake(peer, socket);
    const open = (socket: Socket) => this.#onConnected(peer, socket);
    const handshakeAndOpen = (socket: Socket) => sendHandshake(socket) ? open(socket) : ignoringEvents;
    peer.setTimer(null);
    peer.isConnecting = true;
    const addresses = [...reported];
    for (const { host, electionPort } of this.#options.addressesOf(peer.sid)) {
      if (!reported.some((address) => address.host === host && address.port === electionPort)) {
        addresses.push({ host, port: electionPort });
      }
    }
    const reasons: string[] = [];
    for (const { host, port } of addresses) {
      try {
        const limitMs = this.#options.connectMs / addresses.length;
        if (logins !== undefined) await logins.dial(host, port, limitMs, open, sendHandshake);
        else await network.dial(host, port, limitMs, handshakeAndOpen);
        peer.isConnecting = false;
        return;
      } catch (error) {
        reasons.push((error as Error).message);
      }
      if (this.#closed) return;
    }
    peer.isConnecting = false;
    this.#onUnreachable(peer, reasons.join("; ") || "its address is unknown");
  }

  /** Sends the handshake. @returns False if the connection is not needed any more. */
  #sendHandshake(peer: ElectionPeer, socket: Socket): boolean {
    const { self } = this.#options;
    // If the peer has connected meanwhile, drop this connection: a handshake would close the peer's.
    if (this.#closed || (peer.sid > self && peer.link !== null && peer.link !== peer.silentLink)) {
      // Use end(), not destroy(): with TLS, the other side would mistake a reset for a failed handshake.
      socket.end();
      return false;
    }
    const own = this.#options.addressesOf(self).map(({ host, electionPort }) => ({
      host,
      port: electionPort,
    }));
    socket.write(encodeHandshake(self, own));
    return true;
  }

  /** Called after the handshake has been sent and any login has completed. */
  #onConnected(peer: ElectionPeer, socket: Socket): SocketEvents {
    if (this.#closed) {
      socket.destroy();
      return ignoringEvents;
    }
    if (peer.sid < this.#options.self) return this.#establish(peer, socket);
    socket.end();
    peer.setTimer(this.#host.clock.setTimer(timeouts.electionPort.connectBackMs, () => {
      peer.setTimer(null);
      this.#onUnreachable(peer, `it did not connect back within ${timeouts.electionPort.connectBackMs} ms`);
    }));
    peer.awaitsConnection = true;
    return ignoringEvents;
  }

  #establish(peer: ElectionPeer, socket: Socket): ElectionLink {
    const old = peer.link;
    const bytesMax = this.#isKnown(peer.sid)
      ? limits.electionMessageBytesMax
      : limits.electionNonMemberBytesMax;
    const link: ElectionLink = new ElectionLink(socket, bytesMax, {
      onMessage: (bytes) => {
        if (peer.link === link) {
          peer.resetSilenceTimeout();
          peer.resetRetryCounters();
        }
        this.#events.onMessage(peer.sid, bytes);
      },
      onBadLength: (length) =>
        this.#logClosedConnection({ server: peer.sid, reason: `invalid message length ${length}` }),
      onClose: () => {
        if (peer.link === link) this.#onBroken(peer);
      },
    });
    peer.link = link;
    peer.linkedAtMs = this.#host.clock.monotonicMs();
    old?.drop();
    peer.setTimer(null);
    peer.earlyCloses++;
    peer.state = "up";
    this.#host.log[peer.isReported ? "info" : "debug"]("Election connection established", {
      server: peer.sid,
      address: socket.remoteAddress,
    });
    peer.forgetFailures();
    if (peer.lastMessage !== null) {
      link.write(peer.lastMessage);
      peer.setSilenceTimer(null);
      this.#awaitAnswer(peer);
    }
    this.#events.onLinkUp(peer.sid);
    return link;
  }

  /** During an election, reconnects to a peer that does not answer in time. */
  #awaitAnswer(peer: ElectionPeer): void {
    if (peer.awaitsAnswer || !this.#retried.has(peer.sid)) return;
    peer.setSilenceTimer(this.#host.clock.setTimer(peer.silenceMs, () => {
      peer.setSilenceTimer(null);
      if (peer.link === null) return;
      this.#host.log.debug("An election connection is silent", { server: peer.sid, ms: peer.silenceMs });
      peer.onSilent();
      this.#maybeConnect(peer);
    }));
  }

  #onBroken(peer: ElectionPeer): void {
    peer.link = null;
    this.#host.log.debug("An election connection broke", { server: peer.sid });
    if (this.#host.clock.monotonicMs() - peer.linkedAtMs >= timeouts.electionPort.refusedMs) {
      peer.resetRetryCounters();
    } else if (peer.earlyCloses === earlyClosesMax) {
      this.#host.log.warn(
        "A server closes every election connection immediately: see its log for the reason",
        {
          server: peer.sid,
          check: "sslQuorum, portUnification, this server's certificate, quorum.auth.*",
        },
      );
    }
    this.#onDown(peer);
  }

  /** Called when an attempt to connect fails. */
  #onUnreachable(peer: ElectionPeer, reason: string): void {
    // The peer connected meanwhile, or was only slow to answer.
    const isGood = peer.link !== null && peer.link !== peer.silentLink;
    if (isGood && (peer.wasSilent || peer.sid > this.#options.self)) return;
    this.#host.log[peer.noteFailure(reason) ? "warn" : "debug"](
      "Cannot connect to a server's election port",
      {
        server: peer.sid,
        reason,
      },
    );
    // Drop the existing connection, if any. Either it has fallen silent, or the peer asked for a new one,
    // which means that the peer considers it broken.
    peer.link?.drop();
    peer.link = null;
    this.#onDown(peer);
  }

  #onDown(peer: ElectionPeer): void {
    if (peer.state !== "down") {
      peer.state = "down";
      this.#events.onLinkDown(peer.sid);
    }
    if (this.#closed || peer.link !== null || peer.isConnecting) return;
    if (this.#retried.has(peer.sid)) {
      const delayMs = backoffMs(timeouts.electionPort.redial, peer.redials++);
      peer.setTimer(this.#host.clock.setTimer(delayMs, () => this.#maybeConnect(peer)));
    } else {
      this.#forgetUnknown(peer);
    }
  }

  #logClosedConnection(fields: Record<string, string | number>): void {
    this.#log.warn("Closed an election connection", fields);
  }

  /** @returns The peer with this id, added if necessary; undefined if there are too many peers. */
  #getOrAddPeer(sid: ServerId): ElectionPeer | undefined {
    let peer = this.#peers.get(sid);
    if (peer === undefined) {
      if (this.#peers.size >= limits.electionPeersMax && !this.#isKnown(sid)) return undefined;
      peer = new ElectionPeer(sid);
      this.#peers.set(sid, peer);
    }
    return peer;
  }

  /** Forgets a server that is not connected and in no configuration. */
  #forgetUnknown(peer: ElectionPeer): void {
    if (peer.link !== null || peer.isConnecting || this.#isKnown(peer.sid)) return;
    this.#peers.delete(peer.sid);
  }

  /** True if a configuration lists this server. */
  #isKnown(sid: ServerId): boolean {
    return this.#options.addressesOf(sid).length > 0;
  }
}
