import { logTexts } from "../admin/log_texts.ts";
import type { LimitName } from "../admin/limit_table.ts";
import { LimitedLog } from "../base/limited_log.ts";
import { limits } from "../base/limits.ts";
import { reconnectFactor } from "../base/memory_budget.ts";
import type { Socket } from "../base/network.ts";
import type { AuthId } from "../protocol/acl.ts";
import { sessionIdToHex } from "../protocol/session_id.ts";
import type { ClientMemory, ClosingUse } from "./client_memory.ts";
import type { Connection } from "./connection.ts";
import { detectForeignProtocol, readLengthAsText } from "./foreign_protocol.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";
import type { ConnectionTable } from "./connection_table.ts";
import { isLoopback } from "../base/host.ts";

const pathLengthLogged = 200;

const outOfMemoryTexts: Readonly<Record<ClosingUse, string>> = {
  requests:
    "Client disconnected: the memory for waiting requests is full, and this client uses the most. Send fewer large requests at once, or give the server more memory",
  replies:
    "Client disconnected: the memory for unread replies and watch events is full, and this client uses the most. Make it read faster or watch less, or give the server more memory",
};

const stalledTexts: Readonly<Record<ClosingUse, string>> = {
  requests:
    "Client disconnected: it has not sent the rest of a large request, and others are waiting for that memory",
  replies: "Client disconnected: it does not read its replies, and others need that memory",
};

/** Refuses connections and requests that are over a limit or malformed, and logs why. */
export class Admission {
  isStopping = false;
  readonly #options: ClientHubOptions;
  readonly #connections: ConnectionTable;
  readonly #memory: ClientMemory;
  /** A rate-limited log, for warnings that clients can cause at will. */
  readonly #log: LimitedLog;
  #wasFull = false;
  /** Total bytes of the large requests that are pending. */
  #largeBytes = 0;
  readonly #enforcedSchemes: readonly string[] | undefined;
  /** Larger requests count as large (`largeRequestThreshold`). */
  readonly #largeFrom: number;

  constructor(options: ClientHubOptions, connections: ConnectionTable, memory: ClientMemory) {
    this.#options = options;
    this.#connections = connections;
    this.#memory = memory;
    this.#log = new LimitedLog(options.logger, options.clock);
    this.#enforcedSchemes = options.config.auth.enforcedSchemes;
    this.#largeFrom = options.config.limits.largeRequestBytes ?? Infinity;
  }

  /** @returns True if a new connection is refused; its socket is closed then. */
  refuseIfUnacceptable(socket: Socket): boolean {
    const { metrics } = this.#options;
    if (this.#isOutOfDescriptors()) {
      metrics.connectionsRejected.add(1);
      // Destroy the socket: a graceful close would keep the file descriptor in use.
      socket.destroy();
      return true;
    }
    const reason = this.isStopping
      ? "the server is stopping"
      : this.#connections.findRefusalReason(socket.remoteAddress);
    if (reason === null) {
      this.#makeRoom();
      if (socket.certificate === undefined) {
        const { localWithoutCertificate, remoteWithoutCertificate } = metrics;
        (isLoopback(socket.remoteAddress) ? localWithoutCertificate : remoteWithoutCertificate).add(1);
      }
      return false;
    }
    metrics.connectionsRejected.add(1);
    if (!this.isStopping) this.#memory.refusals.connections++;
    this.#log.warn(logTexts.connectionRefused, { address: socket.remoteAddress, reason });
    socket.end();
    return true;
  }

  /** A full server still accepts connections, as they may bring a four-letter word or an existing session. */
  #makeRoom(): void {
    const { sessionless, size } = this.#connections;
    const spare = limits.sessionlessConnectionsMax;
    if (sessionless.size < spare || size < this.#memory.connectionsMax * reconnectFactor + spare) return;
    const [oldest] = sessionless;
    const text =
      "Client disconnected: the memory for connections is full, and this client has not requested a session";
    this.#refuse("connections", text, oldest);
    oldest.drop();
  }

  #isOutOfDescriptors(): boolean {
    const isFull = this.#options.isNetworkFull();
    if (isFull === this.#wasFull) return isFull;
    this.#wasFull = isFull;
    const { logger } = this.#options;
    const connections = this.#connections.size;
    if (isFull) {
      logger.error(
        "Out of file descriptors: new connections are refused until others end. Raise the limit (ulimit -n)",
        { connections },
      );
    } else logger.info("File descriptors are available again: connections are accepted", { connections });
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
    const { config: { limits: { largeRequestsBytesMax } }, logger, metrics } = this.#options;
    if (this.#largeBytes + bytes <= largeRequestsBytesMax) return true;
    metrics.largeRequestsRejected.add(1);
    logger.warn("Client disconnected: large requests would exceed largeRequestMaxBytes", {
      bytes,
      inMemory: this.#largeBytes,
    });
    return false;
  }

  /**
   * Tracks the bytes of pending requests over `largeRequestThreshold`.
   * @param sign 1 when a request is received, -1 when it is answered.
   */
  onPendingBytes(bytes: number, sign: 1 | -1): void {
    if (bytes > this.#largeFrom) this.#largeBytes += sign * bytes;
  }

  onBadFrame(client: Connection, length: number): void {
    const { config: { limits: { frameBytesMax } }, metrics } = this.#options;
    const protocol = client.sessionId === 0n ? detectForeignProtocol(length) : undefined;
    if (protocol !== undefined) {
      const mistake = logTexts.foreignProtocol(protocol);
      const text = `Client disconnected: ${mistake} for ZooKeeper clients without TLS`;
      return this.#warn(text, client);
    }
    const word = client.sessionId === 0n ? readLengthAsText(length) : undefined;
    if (word !== undefined) {
      return this.#warn("Client disconnected: it sent an unknown four-letter word", client, { word });
    }
    if (length > frameBytesMax) metrics.largeRequestsRejected.add(1);
    this.#warn(
      "Client disconnected: it sent a frame with an invalid length. For larger requests raise jute.maxbuffer",
      client,
      {
        length,
        largest: frameBytesMax,
      },
    );
  }

  /** A request from ClickHouse is refused because it, or its reply, is too large. */
  onTooLarge(client: Connection, reason: string): void {
    this.#options.metrics.largeRequestsRejected.add(1);
    this.#warn("Request refused: it is too large", client, { reason });
  }

  onBadConnectRequest(client: Connection): void {
    this.#warn("Client disconnected: its connect request cannot be decoded", client);
  }

  /** @param setting What to turn off in ClickHouse's configuration. */
  onKeeperProtocol(client: Connection, setting: string): void {
    this.#warn(
      "Client disconnected: it is a ClickHouse server that requested a ClickHouse Keeper protocol. Turn this setting off in its <zookeeper> section",
      client,
      { setting },
    );
  }

  onAuthFailed(client: Connection, reason: string): void {
    this.#options.metrics.authFailed.add(1);
    this.#warn("Client failed to authenticate", client, { reason });
  }

  /** Disconnects the client that holds the most of a kind of memory that is over its limit. */
  onOutOfMemory(client: Connection, use: ClosingUse, bytes: number, bytesMax: number): void {
    this.#refuse(use, outOfMemoryTexts[use], client, {
      [use === "replies" ? "unsentBytes" : "bytes"]: bytes,
      bytesMax,
    });
    client.drop();
  }

  /** Disconnects a client that holds memory and makes no progress. */
  onStalled(client: Connection, use: ClosingUse, bytes: number): void {
    this.#refuse(use, stalledTexts[use], client, { [use === "replies" ? "unsentBytes" : "bytes"]: bytes });
    client.drop();
  }

  onWatchRefused(client: Connection, path: string): void {
    this.#refuse(
      "watches",
      "Read refused: the memory for watches is full, and this client keeps adding more. Make it watch fewer paths, or give the server more memory",
      client,
      { path: path.slice(0, pathLengthLogged), bytesMax: this.#memory.watchBytesMax },
    );
  }

  /** Disconnects a client, so that it does not rely on a watch that was not set. */
  onRestoredWatchesRefused(client: Connection, bytes: number): void {
    this.#refuse(
      "watches",
      "Client disconnected: there is not enough memory to restore its watches. Make clients watch fewer paths, or give the server more memory",
      client,
      { bytes, bytesMax: this.#memory.watchBytesMax },
    );
    client.drop();
  }

  /**
   * @param isNew False for a session that reconnects. It may use connections that new sessions may not.
   * @param sessions The number of open sessions.
   * @returns False if there is no memory for it.
   */
  admitsSession(client: Connection, isNew: boolean, sessions: number): boolean {
    const connections = this.#connections.sessionCount;
    if (connections >= this.#memory.connectionsMax * (isNew ? 1 : reconnectFactor)) {
      this.#refuse(
        "connections",
        "Session refused: the memory for connections is full. Stop the client that leaks connections, or give the server more memory",
        client,
        { connections },
      );
    } else if (isNew && sessions >= this.#options.budget.sessionsMax) {
      this.#refuse(
        "sessions",
        "New session refused: the memory for sessions is full. Stop the client that leaks sessions, or give the servers more memory",
        client,
        { sessions },
      );
    } else {
      this.#connections.onSessionAdmitted(client);
      return true;
    }
    this.#options.metrics.connectionsRejected.add(1);
    return false;
  }

  onLargeReplyRefused(client: Connection): void {
    this.#warn(
      "Client disconnected after a reply over 1 MB. If it repeats the request, it will get an error. Raise the client's jute.maxbuffer to accept such replies",
      client,
    );
  }

  #refuse(
    limit: LimitName,
    text: string,
    client: Connection,
    more?: Record<string, string | number>,
  ): void {
    this.#memory.refusals[limit]++;
    this.#warn(text, client, more);
  }

  #warn(
    text: string,
    { socket, sessionId }: Connection,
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
