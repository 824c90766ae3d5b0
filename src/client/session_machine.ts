/**
 * A client's session over many connections, without I/O: when to connect, when to ping, when to leave a
 * silent server, and when the session has ended (ClientCnxn, ClientCnxnSocketNIO, HostConnectionManager).
 * ServerRotation says which server is next.
 *
 * Time since the last inbound byte, with T the negotiated session timeout:
 *
 * | after | the client |
 * | --- | --- |
 * | T/3 without sending, at most 10 s | pings |
 * | 2T/3 | drops the connection and tries the next server |
 * | 4T/3 | regards the session as expired: the server certainly does |
 *
 * A server that is shown to be frozen is left sooner: see `freeze_check.ts`.
 *
 * A machine that is off does not refuse connections; it is just silent. So attempts overlap: if one is slow,
 * the next server is tried as well, and the first that answers wins. An existing session is offered to only
 * one server at a time, because the later request would take it away from the earlier one. For such a session
 * only the dialling overlaps.
 */
import type { Random } from "../base/random.ts";
import type { ConnectRequest, ConnectResponse } from "../protocol/connect.ts";
import { noSession, type SessionId, sessionIdToHex } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import { formatServer, type ServerAddress } from "./connection_string.ts";
import { type Candidate, formatCandidate, ServerRotation } from "./server_rotation.ts";
import type { FailedAttempt, SessionHandle } from "./types.ts";

/** The configuration of a session machine. */
export interface SessionConfig {
  /** The servers, already shuffled, in the order in which they are tried. Empty until `onServersFound`. */
  readonly servers: readonly ServerAddress[];
  /** The session timeout to request, in ms. */
  readonly sessionTimeoutMs: number;
  /** How long the caller waits for the first connection, in ms. Default: the session timeout. */
  readonly connectTimeoutMs?: number | undefined;
  readonly readOnlyAllowed: boolean;
  /** An existing session to resume; null to open a new one. */
  readonly session: SessionHandle | null;
  readonly random: Random;
  /** True if each connection must complete a SASL login before it is used. */
  readonly logsIn?: boolean;
  /**
   * The next server is tried as well if an attempt takes longer than this, in ms. Default: attempts never
   * overlap.
   */
  readonly overlapAfterMs?: number;
}

/** One attempt to connect the session to a server. */
export interface Attempt extends Candidate {
  step: keyof typeof unfinished;
  endMs: number;
  /** When the connect request was sent. */
  askedAtMs: number;
}

/**
 * The callbacks that a session machine makes to its host. They must not re-enter the machine synchronously.
 */
export interface SessionEffects {
  /**
   * Opens a connection. Answered by `onDialed` or `onConnectionClosed`; if the host is a name, `onResolved`
   * comes before.
   */
  dial(server: ServerAddress, timeoutMs: number, attempt: Attempt): void;
  /** Drops the connection of an attempt, or stops dialling. The host must report nothing more about it. */
  hangUp(attempt: Attempt): void;
  sendConnectRequest(request: ConnectRequest, attempt: Attempt): void;
  /** Logs the connection in; answered by `onLoggedIn` or `onAuthFailed`. */
  logIn(attempt: Attempt): void;
  sendPing(): void;
  /** Sends closeSession; answered by `onCloseAnswered`. */
  sendClose(): void;
  /** Asks a server with `isro` whether it takes writes; answered by `onProbed`. */
  probe(server: ServerAddress, timeoutMs: number): void;
  /** The session is connected. Credentials, watches and requests may now be sent. */
  established(readOnly: boolean, attempt: Attempt): void;
  /** The connection was lost. The session may still be alive. */
  lost(reason: string): void;
  /** A connection attempt failed; the next server will be tried. */
  attemptFailed(attempt: FailedAttempt): void;
  /** The session has ended, or the client was closed. */
  died(state: "expired" | "authFailed" | "closed", reason: string | null): void;
}

type Phase = "searching" | "established" | "closing" | "dead";

/** Longest time between two pings, in ms (ClientCnxn MAX_SEND_PING_INTERVAL). */
const pingIntervalMsMax = 10_000;
/** Longest wait for the answer to closeSession, in ms. */
const closeTimeoutMs = 5_000;
/** A server that drops the connection within this time, in ms, counts as failed. */
const shortLifeMs = 1_000;
/**
 * First and longest wait between two searches for a read-write server, in ms. It doubles each time
 * (ClientCnxn).
 */
const probeDelayMs = 100;
const probeDelayMsMax = 60_000;

/** Error texts for a connection attempt that timed out, keyed by the step it had reached. */
const unfinished = {
  dialing: "could not be reached",
  handshaking: "did not finish the session handshake",
  loggingIn: "did not finish the login",
} as const;

/** Error texts for a connection that closed early, keyed by the step its attempt had reached. */
const cutOff: Readonly<Record<Attempt["step"], (reason: string) => string>> = {
  dialing: (reason) => `: ${reason}`,
  handshaking: (reason) => ` ended the connection during the session handshake (${reason})`,
  loggingIn: (reason) => ` ended the connection during the login: ${reason}`,
};

/** Times are monotonic milliseconds. */
export class SessionMachine {
  readonly #config: SessionConfig;
  readonly #effects: SessionEffects;
  #phase: Phase = "searching";
  #sessionId: SessionId;
  #password: Uint8Array;
  #timeoutMs: number;
  /**
   * True if a read-write server knows the session. A session that a read-only server opened is unknown to
   * other servers, and is not offered to them.
   */
  #seenReadWrite: boolean;
  #readOnly = false;
  readonly #servers: ServerRotation;
  /** Connection attempts in progress. Once connected, only the attempt that succeeded. */
  #attempts: Attempt[] = [];
  /** The newest connection attempt, or the one that succeeded. */
  #last: Attempt | undefined;
  #attemptAtMs = Infinity;
  #sentAtMs = 0;
  #heardAtMs = 0;
  #openedAtMs = -Infinity;
  /**
   * When the newest answered request was sent. Replies of read-only servers do not count: they do not keep
   * the session alive.
   */
  #contactSentAtMs = -Infinity;
  #establishedAtMs = 0;
  #probeAtMs = Infinity;
  #probeDelayMs = probeDelayMs;
  #closeEndMs = Infinity;
  /** The newest zxid in any reply; the host keeps it up to date. */
  lastZxid: Zxid = 0;

  constructor(config: SessionConfig, effects: SessionEffects) {
    this.#config = config;
    this.#effects = effects;
    this.#servers = new ServerRotation(config.servers, config.random);
    this.#timeoutMs = config.sessionTimeoutMs;
    this.#sessionId = config.session?.id ?? noSession;
    this.#password = config.session?.password ?? new Uint8Array(16);
    this.#seenReadWrite = config.session !== null;
  }

  get sessionId(): SessionId {
    return this.#sessionId;
  }

  get password(): Uint8Array {
    return this.#password;
  }

  /** The session timeout in ms: as granted by the server, or as requested until one has answered. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  /** When the connect request of the last successful connection was sent. */
  get openedAtMs(): number {
    return this.#openedAtMs;
  }

  /** See `ZooKeeper.leaseEndMs`. */
  get leaseEndMs(): number {
    const over = this.#phase === "closing" || this.#phase === "dead";
    return over ? -Infinity : this.#contactSentAtMs + this.#timeoutMs;
  }

  /**
   * How long a request may wait for a connection, in ms: as long as the session lives, or one timeout if
   * there is none yet.
   */
  get connectionWaitMsMax(): number {
    return this.#seenReadWrite ? Infinity : this.#timeoutMs;
  }

  /** The server that the session is currently connected to. */
  get server(): ServerAddress | null {
    return this.#phase === "established" || this.#phase === "closing" ? this.lastServer : null;
  }

  /** The server that was connected or tried last. */
  get lastServer(): ServerAddress | null {
    return this.#last?.server ?? null;
  }

  get established(): boolean {
    return this.#phase === "established";
  }

  get dead(): boolean {
    return this.#phase === "dead";
  }

  /** The failure of each server tried since the session was last connected, for error messages. */
  get failures(): string {
    const { failures } = this.#servers;
    const silent = this.#attempts.map(formatCandidate).filter((name) =>
      !failures.some((text) => text.includes(name))
    );
    return [...failures, ...silent.map((name) => `no answer from ${name}`)].join("; ") ||
      (this.#servers.roundLength === 0
        ? "no answer to the lookup of the SRV records"
        : "no server was tried");
  }

  /** How long one attempt may take, in ms. */
  get attemptTimeoutMs(): number {
    const { roundLength } = this.#servers;
    // During the first connect, one hanging server must not use up the whole connect timeout.
    const isAwaited = !this.#seenReadWrite && roundLength > 1;
    const firstMsMax = isAwaited ? (this.#config.connectTimeoutMs ?? Infinity) / 2 : Infinity;
    return Math.ceil(Math.min(this.#timeoutMs / roundLength, firstMsMax));
  }

  /** True if the connection string resolves to more than one server. */
  get hasOtherServers(): boolean {
    return this.#servers.roundLength > 1;
  }

  /** @returns The next server to probe while the current server appears frozen. */
  nextOtherServer(): ServerAddress {
    return this.#servers.nextOtherServer();
  }

  /** Starts the first attempt immediately. */
  start(nowMs: number): void {
    this.#heardAtMs = nowMs;
    this.#startAttempt(nowMs);
  }

  /** When to call `onDeadline`, in monotonic ms. Earlier calls do no harm. */
  nextDeadlineMs(): number {
    switch (this.#phase) {
      case "searching":
        return Math.min(this.#attemptAtMs, this.#expiryMs(), ...this.#attempts.map(({ endMs }) => endMs));
      case "established":
        return Math.min(this.#nextPingAtMs(), this.#readDeadlineMs(), this.#probeAtMs);
      case "closing":
        return this.#closeEndMs;
      case "dead":
        return Infinity;
    }
  }

  /**
   * Call this when the time of the next step has come: to connect, send a ping, drop a silent connection or
   * expire the session.
   */
  onDeadline(nowMs: number): void {
    if (this.#phase === "searching") this.#onDeadlineSearching(nowMs);
    else if (this.#phase === "established") this.#onDeadlineEstablished(nowMs);
    else if (this.#phase === "closing" && nowMs >= this.#closeEndMs) this.#terminate("closed", null);
  }

  /** The SRV records now list these servers. The list is shuffled and not empty. */
  onServersFound(servers: readonly ServerAddress[], nowMs: number): void {
    this.#servers.replace(servers);
    // If the search had run out of servers to try, resume it with the new list.
    const isStuck = this.#attemptAtMs === Infinity && this.#attempts.every(({ step }) => step === "dialing");
    if (this.#phase === "searching" && isStuck) this.#attemptAtMs = nowMs;
  }

  /** The SRV records could not be found. The last known servers stay in use. */
  onLookupFailed(records: ServerAddress, problem: string): void {
    if (this.#phase === "searching") this.#recordFailure({ server: records, address: null }, `: ${problem}`);
  }

  /** The server's name resolved to `count` addresses, and `address` is being dialled. */
  onResolved(address: string, count: number, nowMs: number, attempt: Attempt): void {
    if (!this.#isAtStep(attempt, "dialing")) return;
    this.#servers.onResolved(attempt, address, count);
    attempt.endMs = nowMs + this.attemptTimeoutMs;
    // The lookup may have found more addresses to try, so schedule the next attempt.
    this.#attemptAtMs = Math.min(this.#attemptAtMs, this.#nextParallelAttemptMs(nowMs));
  }

  /** The connection is open. */
  onDialed(nowMs: number, attempt: Attempt): void {
    if (!this.#isAtStep(attempt, "dialing")) return;
    attempt.step = "handshaking";
    this.#sentAtMs = attempt.askedAtMs = nowMs;
    const known = this.#seenReadWrite;
    if (known) this.#abortOtherAttempts(attempt);
    this.#effects.sendConnectRequest({
      protocolVersion: 0,
      lastZxidSeen: this.lastZxid,
      timeoutMs: this.#config.sessionTimeoutMs,
      sessionId: known ? this.#sessionId : noSession,
      password: known ? this.#password : new Uint8Array(16),
      readOnly: this.#config.readOnlyAllowed,
    }, attempt);
  }

  /** Handles the server's response to `sendConnectRequest`. */
  onConnectResponse(response: ConnectResponse, nowMs: number, attempt: Attempt): void {
    if (!this.#isAtStep(attempt, "handshaking")) return;
    const asked = this.#seenReadWrite ? this.#sessionId : noSession;
    const refused = response.timeoutMs <= 0 || response.sessionId === noSession;
    if (asked !== noSession && (refused || response.sessionId !== asked)) {
      return this.#terminate(
        "expired",
        `session ${sessionIdToHex(asked)} has expired, according to ${formatCandidate(attempt)}`,
      );
    }
    const readOnly = response.readOnly === true;
    if (refused || (readOnly && !this.#config.readOnlyAllowed)) {
      this.#effects.hangUp(attempt);
      const problem = refused ? " refused a new session" : " is read-only at the moment";
      return this.#attemptFailed(attempt, problem, nowMs);
    }
    this.#abortOtherAttempts(attempt);
    this.#sessionId = response.sessionId;
    this.#password = response.password;
    this.#timeoutMs = response.timeoutMs;
    this.#readOnly = readOnly;
    this.#seenReadWrite ||= !readOnly;
    // A read-only server cannot keep the session alive in the ensemble.
    if (!readOnly) this.#contactSentAtMs = this.#openedAtMs = attempt.askedAtMs;
    this.#heardAtMs = nowMs;
    if (this.#config.logsIn !== true) return this.#becomeEstablished(attempt, nowMs);
    attempt.step = "loggingIn";
    attempt.endMs = nowMs + this.attemptTimeoutMs;
    this.#effects.logIn(attempt);
  }

  /** The server has accepted the login. */
  onLoggedIn(nowMs: number): void {
    if (this.#isAtStep(this.#last, "loggingIn")) this.#becomeEstablished(this.#last, nowMs);
  }

  #becomeEstablished(attempt: Attempt, nowMs: number): void {
    this.#phase = "established";
    this.#establishedAtMs = nowMs;
    this.#servers.onServed(attempt);
    this.#probeDelayMs = probeDelayMs;
    this.#probeAtMs = this.#readOnly ? nowMs + probeDelayMs : Infinity;
    this.#effects.established(this.#readOnly, attempt);
  }

  /**
   * Dialling failed, the connection ended, or the host dropped it because the server broke the protocol. Not
   * called after `hangUp`.
   *
   * @param cause What may have led to `reason`.
   */
  onConnectionClosed(reason: string, nowMs: number, attempt: Attempt, cause?: string): void {
    if (!this.#attempts.includes(attempt)) return;
    if (this.#phase === "searching") {
      return this.#attemptFailed(attempt, cutOff[attempt.step](reason) + (cause ? `: ${cause}` : ""), nowMs);
    }
    if (this.#phase === "established") {
      return this.#onConnectionLost(
        `the connection to ${formatCandidate(attempt)} was lost: ${reason}`,
        nowMs,
      );
    }
    this.#attempts = [];
    this.#terminate("closed", null);
  }

  /** Records that bytes were received from the server. */
  onHeard(nowMs: number): void {
    // Bytes received during the handshake do not prove that the session is alive.
    if (this.#phase !== "searching" || this.#isAtStep(this.#last, "loggingIn")) {
      this.#heardAtMs = nowMs;
    }
  }

  /** The server has answered something that was sent at `sentAtMs`; -Infinity if that is unknown. */
  onContact(sentAtMs: number): void {
    // Keep the latest time: ping replies and request replies can arrive out of order relative to each other.
    if (!this.#readOnly && sentAtMs > this.#contactSentAtMs) this.#contactSentAtMs = sentAtMs;
  }

  /** Records that bytes were sent to the server. */
  onSent(nowMs: number): void {
    this.#sentAtMs = nowMs;
  }

  /** @param writable True if the probed server accepts writes. */
  onProbed(writable: boolean, nowMs: number): void {
    if (this.#readOnly && writable) this.moveToProbed("a read-write server is available again", nowMs);
  }

  /** Moves the session from its current server to the one that was probed last. */
  moveToProbed(reason: string, nowMs: number): void {
    if (this.#phase !== "established") return;
    this.#effects.hangUp(this.#last!);
    this.#onConnectionLost(reason, nowMs);
    this.#servers.preferProbed();
  }

  /** The server refused credentials; it ends the connection by itself. */
  onAuthFailed(reason: string): void {
    if (this.#phase !== "dead") this.#terminate("authFailed", reason);
  }

  /** The server has ended the session as asked. */
  onCloseAnswered(): void {
    if (this.#phase === "closing") this.#terminate("closed", null);
  }

  /** Closes the session. If the client is disconnected, the session is left to expire. */
  close(nowMs: number): void {
    if (this.#phase === "searching") return this.#terminate("closed", null);
    if (this.#phase !== "established") return;
    this.#phase = "closing";
    this.#closeEndMs = nowMs + closeTimeoutMs;
    this.#effects.sendClose();
  }

  #onDeadlineSearching(nowMs: number): void {
    if (nowMs >= this.#expiryMs()) return this.#expireLocally(nowMs);
    const late = this.#attempts.find(({ endMs }) => nowMs >= endMs);
    if (late !== undefined) {
      this.#effects.hangUp(late);
      this.#attemptFailed(late, ` ${unfinished[late.step]} within ${this.attemptTimeoutMs} ms`, nowMs);
    } else if (nowMs >= this.#attemptAtMs) {
      this.#startAttempt(nowMs);
    }
  }

  #onDeadlineEstablished(nowMs: number): void {
    if (nowMs >= this.#readDeadlineMs()) {
      this.#effects.hangUp(this.#last!);
      const silenceMs = Math.round(nowMs - this.#heardAtMs);
      this.#onConnectionLost(`nothing heard from ${formatCandidate(this.#last!)} for ${silenceMs} ms`, nowMs);
      return;
    }
    if (nowMs >= this.#nextPingAtMs()) {
      this.#sentAtMs = nowMs;
      this.#effects.sendPing();
    }
    if (nowMs >= this.#probeAtMs) {
      this.#probeDelayMs = Math.min(this.#probeDelayMs * 2, probeDelayMsMax);
      this.#probeAtMs = nowMs + this.#probeDelayMs;
      this.#effects.probe(this.#servers.nextServerToProbe(), this.attemptTimeoutMs);
    }
  }

  #startAttempt(nowMs: number): void {
    const candidate = this.#servers.next(this.#attempts);
    this.#attemptAtMs = candidate === null ? Infinity : this.#nextParallelAttemptMs(nowMs);
    if (candidate === null) return;
    this.#last = { ...candidate, step: "dialing", endMs: nowMs + this.attemptTimeoutMs, askedAtMs: nowMs };
    this.#attempts.push(this.#last);
    this.#effects.dial(candidate.server, this.attemptTimeoutMs, this.#last);
  }

  #nextParallelAttemptMs(nowMs: number): number {
    return nowMs + (this.#config.overlapAfterMs ?? Infinity);
  }

  #isAtStep(attempt: Attempt | undefined, step: Attempt["step"]): attempt is Attempt {
    return this.#phase === "searching" && attempt?.step === step && this.#attempts.includes(attempt);
  }

  /** Aborts all attempts except `winner`, and starts no new one unless `winner` fails. */
  #abortOtherAttempts(winner: Attempt): void {
    for (const attempt of this.#attempts) if (attempt !== winner) this.#effects.hangUp(attempt);
    this.#attempts = [winner];
    this.#last = winner;
    this.#attemptAtMs = Infinity;
  }

  /** @param problem Text that is printed after the server's name. */
  #attemptFailed(attempt: Attempt, problem: string, nowMs: number): void {
    this.#attempts = this.#attempts.filter((each) => each !== attempt);
    this.#attemptAtMs = nowMs + this.#servers.delayMs();
    this.#recordFailure(attempt, problem);
  }

  #recordFailure(failed: Candidate, problem: string): void {
    const reason = `${formatCandidate(failed)}${problem}`;
    this.#servers.onFailed(failed, reason);
    this.#effects.attemptFailed({ server: formatServer(failed.server), address: failed.address, reason });
  }

  #onConnectionLost(reason: string, nowMs: number): void {
    this.#attempts = [];
    this.#servers.onFailed(this.#last!, reason);
    // Otherwise a server that accepts and drops each connection would be dialled in a tight loop.
    if (nowMs - this.#establishedAtMs >= shortLifeMs) this.#servers.onStableConnection();
    this.#phase = "searching";
    this.#attemptAtMs = nowMs + this.#servers.delayMs();
    this.#effects.lost(reason);
  }

  #nextPingAtMs(): number {
    return this.#sentAtMs + Math.min(this.#timeoutMs / 3, pingIntervalMsMax);
  }

  #readDeadlineMs(): number {
    return this.#heardAtMs + (this.#timeoutMs * 2) / 3;
  }

  #expiryMs(): number {
    return this.#seenReadWrite ? this.#heardAtMs + (this.#timeoutMs * 4) / 3 : Infinity;
  }

  #expireLocally(nowMs: number): void {
    const silenceMs = Math.round(nowMs - this.#heardAtMs);
    this.#terminate(
      "expired",
      `session ${sessionIdToHex(this.#sessionId)} has expired: no server has answered for ${silenceMs} ms, ` +
        `its timeout is ${this.#timeoutMs} ms; ${this.failures}`,
    );
  }

  #terminate(state: "expired" | "authFailed" | "closed", reason: string | null): void {
    this.#phase = "dead";
    for (const attempt of this.#attempts) this.#effects.hangUp(attempt);
    this.#attempts = [];
    this.#effects.died(state, reason);
  }
}
