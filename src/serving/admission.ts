import { LimitedLog } from "../base/limited_log.ts";
import type { Socket } from "../base/network.ts";
import type { AuthId } from "../protocol/acl.ts";
import { type SessionId, sessionIdToHex } from "../protocol/session_id.ts";
import type { ClosingUse } from "./client_memory.ts";
import { foreignProtocol } from "./foreign_protocol.ts";
import type { ClientHubParts } from "./client_hub_parts.ts";
import type { ConnectionTable } from "./connection_table.ts";
import { isLoopback } from "../base/host.ts";

/** A client that is refused something. */
export interface RefusedClient {
  readonly socket: Socket;
  readonly sessionId: SessionId;
  /** Disconnects it at once. */
  drop(): void;
}

const outOfMemoryTexts: Readonly<Record<ClosingUse, string>> = {
  requests:
    "Client disconnected: waiting requests use all their memory, and it has the most. Send fewer large requests at once, or give the server more memory",
  replies: "Client disconnected: it does not read its replies",
  watches:
    "Client disconnected: watches use all their memory, and it has the most. Make it watch fewer paths, or give the server more memory",
};

/** Refuses connections and requests that are over a limit or malformed, and logs why. */
export class Admission {
  isStopping = false;
  readonly #parts: ClientHubParts;
  readonly #connections: ConnectionTable<RefusedClient>;
  /** For what clients can cause at will. */
  readonly #log: LimitedLog;
  #wasFull = false;
  /** Total bytes of the large requests that are pending. */
  #largeBytes = 0;
  readonly #enforcedSchemes: readonly string[] | undefined;
  /** Larger requests count as large (`largeRequestThreshold`). */
  readonly #largeFrom: number;

  constructor(parts: ClientHubParts, connections: ConnectionTable<RefusedClient>) {
    this.#parts = parts;
    this.#connections = connections;
    this.#log = new LimitedLog(parts.logger, parts.clock);
    this.#enforcedSchemes = parts.config.auth.enforcedSchemes;
    this.#largeFrom = parts.config.limits.largeRequestBytes ?? Infinity;
  }

  /** @returns True if a new connection is refused; its socket is closed then. */
  refuses(socket: Socket): boolean {
    const { metrics } = this.#parts;
    if (this.#isOutOfDescriptors()) {
      metrics.connectionsRejected.add(1);
      // Destroy it: a graceful close would keep the file descriptor in use.
      socket.destroy();
      return true;
    }
    const reason = this.isStopping
      ? "the server is stopping"
      : this.#connections.refusal(socket.remoteAddress);
    if (reason === null) {
      if (socket.certificate === undefined) {
        const { localWithoutCertificate, remoteWithoutCertificate } = metrics;
        (isLoopback(socket.remoteAddress) ? localWithoutCertificate : remoteWithoutCertificate).add(1);
      }
      return false;
    }
    metrics.connectionsRejected.add(1);
    this.#log.warn("Connection refused", { address: socket.remoteAddress, reason });
    socket.end();
    return true;
  }

  #isOutOfDescriptors(): boolean {
    const isFull = this.#parts.isNetworkFull();
    if (isFull === this.#wasFull) return isFull;
    this.#wasFull = isFull;
    const { logger } = this.#parts;
    const connections = this.#connections.size;
    if (isFull) {
      logger.error(
        "Out of file descriptors: new connections are refused until others end. Raise the limit (ulimit -n)",
        { connections },
      );
    } else logger.info("There are file descriptors again: connections are accepted", { connections });
    return isFull;
  }

  /**
   * @returns False if the server requires an authentication scheme that the client has not used
   *   (`enforce.auth.schemes`).
   */
  mayServe(authIds: readonly AuthId[]): boolean {
    const enforced = this.#enforcedSchemes;
    return enforced === undefined || authIds.some((id) => id.scheme !== null && enforced.includes(id.scheme));
  }

  /**
   * @returns False if large requests in memory leave no room for this one (`largeRequestMaxBytes`): the
   *   client is disconnected.
   */
  admitsRequest(bytes: number): boolean {
    if (bytes <= this.#largeFrom) return true;
    const { config: { limits: { largeRequestsBytesMax } }, logger, metrics } = this.#parts;
    if (this.#largeBytes + bytes <= largeRequestsBytesMax) return true;
    metrics.largeRequestsRejected.add(1);
    logger.warn("Client disconnected: large requests use all the memory that largeRequestMaxBytes allows", {
      bytes,
      inMemory: this.#largeBytes,
    });
    return false;
  }

  /** A request was received (1) or answered (-1). Only large ones count (`largeRequestThreshold`). */
  onPendingBytes(bytes: number, sign: 1 | -1): void {
    if (bytes > this.#largeFrom) this.#largeBytes += sign * bytes;
  }

  onBadFrame(client: RefusedClient, length: number): void {
    const { config: { limits: { frameBytesMax } }, metrics } = this.#parts;
    const protocol = client.sessionId === 0n ? foreignProtocol(length) : undefined;
    if (protocol !== undefined) {
      const text =
        `Client disconnected: it speaks ${protocol}, and this port is for ZooKeeper clients without TLS`;
      return this.#warn(text, client);
    }
    if (length > frameBytesMax) metrics.largeRequestsRejected.add(1);
    this.#warn(
      "Client disconnected: it sent a frame of impossible length. For larger requests raise jute.maxbuffer",
      client,
      {
        length,
        largest: frameBytesMax,
      },
    );
  }

  /** A request from ClickHouse is refused because it, or its reply, is too large. */
  onTooLarge(client: RefusedClient, reason: string): void {
    this.#parts.metrics.largeRequestsRejected.add(1);
    this.#warn("Request refused: it is too large", client, { reason });
  }

  onBadConnectRequest(client: RefusedClient): void {
    this.#warn("Client disconnected: its connect request cannot be decoded", client);
  }

  /** @param setting What to turn off in ClickHouse's configuration. */
  onOtherFrames(client: RefusedClient, setting: string): void {
    this.#warn(
      "Client disconnected: it is a ClickHouse server that asks for a protocol of ClickHouse Keeper. Turn this setting off in its <zookeeper> section",
      client,
      { setting },
    );
  }

  onAuthFailed(client: RefusedClient, reason: string): void {
    this.#parts.metrics.authFailed.add(1);
    this.#warn("Client failed to authenticate", client, { reason });
  }

  /** Disconnects the client that holds the most memory of a use that is over its bound. */
  onOutOfMemory(client: RefusedClient, use: ClosingUse, bytes: number, bytesMax: number): void {
    this.#warn(outOfMemoryTexts[use], client, {
      [use === "replies" ? "unsentBytes" : "bytes"]: bytes,
      bytesMax,
    });
    client.drop();
  }

  /** @param sessions The number of open sessions. @returns False if there is no memory for another. */
  admitsSession(client: RefusedClient, sessions: number): boolean {
    if (sessions < this.#parts.budget.sessionsMax) return true;
    this.#parts.metrics.connectionsRejected.add(1);
    this.#warn(
      "New session refused: sessions use all their memory. Stop the client that leaks sessions, or give the servers more memory",
      client,
      { sessions },
    );
    return false;
  }

  onLargeReplyRefused(client: RefusedClient): void {
    this.#warn(
      "Client disconnected at a reply over 1 MB. If it asks again, it gets an error. To accept such replies, it needs a larger jute.maxbuffer",
      client,
    );
  }

  #warn(
    text: string,
    { socket, sessionId }: RefusedClient,
    more: Record<string, string | number> = {},
  ): void {
    this.#log.warn(text, {
      address: socket.remoteAddress,
      port: socket.remotePort,
      session: sessionIdToHex(sessionId),
      ...more,
    });
  }
}
