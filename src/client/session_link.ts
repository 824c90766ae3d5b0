/**
 * The client's I/O. The session machine decides what to do (dial, ping, leave a silent server), the request
 * pipe encodes requests and decodes replies; both know neither sockets nor timers. The link has the
 * connection and the timer, does what the machine says, and tells it what happened.
 */
import type { Timer } from "../base/clock.ts";
import { HostNames } from "../base/host_names.ts";
import { limits } from "../base/limits.ts";
import type { Socket, SocketEvents } from "../base/network.ts";
import type { ConnectRequest } from "../protocol/connect.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { AddressChoice } from "./address_choice.ts";
import { formatServer, type ServerAddress, shuffled } from "./connection_string.ts";
import { describeDialError, isUnreachable } from "./dial_problem.ts";
import type { ClientEnvironment } from "./environment.ts";
import { clientClosedCode, createZkError, makeBadArgumentsError } from "./errors.ts";
import type { EventDelivery } from "./event_delivery.ts";
import { FreezeCheck } from "./freeze_check.ts";
import { LinkConnection } from "./link_connection.ts";
import { type Credential, RequestPipe } from "./request_pipe.ts";
import { chooseMechanism } from "./sasl_login.ts";
import { type Question, questions, ServerProbe } from "./server_probe.ts";
import { formatCandidate } from "./server_rotation.ts";
import { type Attempt, type SessionEffects, SessionMachine } from "./session_machine.ts";
import { SrvServers } from "./srv_servers.ts";
import type { ClientOptions, ClientState, FailedAttempt, SaslMechanism, StateChange } from "./types.ts";

const defaultSessionTimeoutMs = 30_000;

/** Above this many buffered bytes, requests are sent without waiting for the end of the event-loop turn. */
const flushBytes = 64 * 1024;

/** If a server has not answered within this time, in ms, the next one is tried as well. */
const overlapAfterMs = 200;

/**
 * DNS may be down when the client needs another server, so it looks them all up this long after it has
 * connected, in ms. Not at once, because a lookup that hangs would keep a short program from ending.
 */
const lookUpOthersMs = 100;

export class SessionLink implements SessionEffects {
  readonly environment: ClientEnvironment;
  readonly machine: SessionMachine;
  readonly pipe: RequestPipe;
  readonly #options: Pick<ClientOptions, "tls" | "replyBytesMax" | "onAttemptFailed">;
  /** The SASL mechanism used on each connection; undefined to connect without SASL. */
  readonly #login: SaslMechanism | undefined;
  readonly #delivery: EventDelivery;
  readonly #onStateChange: (change: StateChange) => void;
  /** Credentials that are sent on each new connection. */
  readonly #credentials: Credential[] = [];
  /** The DNS cache; undefined if the network resolves names itself. */
  readonly #names: HostNames | undefined;
  #servers: readonly ServerAddress[];
  /** The name of the SRV records, for `dns-srv://NAME`. */
  readonly #records: ServerAddress | undefined;
  #srv: SrvServers | undefined;
  readonly #addresses = new AddressChoice();
  #state: ClientState = "connecting";
  /** One connection for each attempt of the session machine. */
  readonly #connections = new Map<Attempt, LinkConnection>();
  /** The connection that currently carries the session. */
  #connection: LinkConnection | null = null;
  #probe: ServerProbe | null = null;
  /** Detects a frozen server. Null if the connection is read-only, or if there is no other server. */
  #freezeCheck: FreezeCheck | null = null;
  #lookupTimer: Timer | null = null;
  #timer: Timer | null = null;
  #timerAtMs = Infinity;
  #flushDue = false;

  /**
   * @param onStateChange Called in the middle of a frame, so no user code may run inside.
   * @throws {BadArgumentsError} The session timeout or the login is invalid.
   */
  constructor(
    environment: ClientEnvironment,
    servers: readonly ServerAddress[],
    options: ClientOptions,
    delivery: EventDelivery,
    onStateChange: (change: StateChange) => void,
  ) {
    const sessionTimeoutMs = options.sessionTimeoutMs ?? defaultSessionTimeoutMs;
    if (!(sessionTimeoutMs >= 1 && sessionTimeoutMs <= 0x7fffffff)) {
      throw makeBadArgumentsError(
        "connect",
        null,
        `a session timeout must be 1 to 2147483647 ms, not ${sessionTimeoutMs}`,
      );
    }
    const { tls, replyBytesMax, onAttemptFailed } = options;
    const { network, clock } = this.environment = environment;
    this.#names = network.resolve && new HostNames((host) => network.resolve!(host), clock);
    const records = servers.find(({ isSrv }) => isSrv);
    this.#servers = records === undefined ? servers : [];
    this.#options = { tls, replyBytesMax, onAttemptFailed };
    this.#login = chooseMechanism(environment, options.sasl);
    this.#delivery = delivery;
    this.#onStateChange = onStateChange;
    this.machine = new SessionMachine({
      servers: shuffled(this.#servers, environment.random),
      sessionTimeoutMs: Math.ceil(sessionTimeoutMs),
      connectTimeoutMs: options.connectTimeoutMs,
      readOnlyAllowed: options.readOnlyAllowed ?? false,
      session: options.session ?? null,
      random: environment.random,
      logsIn: this.#login !== undefined,
      overlapAfterMs,
    }, this);
    this.pipe = new RequestPipe(options, this.machine, delivery.watches, (type, serverPath, zxid) => {
      delivery.watchFired(type, serverPath, zxid, this.#state);
    });
    this.#records = records;
  }

  /** Begins to connect. */
  start(): void {
    this.drive((machine, nowMs) => machine.start(nowMs));
    if (this.#records !== undefined) this.#srv = this.#trackSrvRecords(this.#records);
  }

  #trackSrvRecords(records: ServerAddress): SrvServers {
    const { network, clock, random } = this.environment;
    return new SrvServers({
      clock,
      lookUp: (signal) =>
        network.resolveSrv?.(records.host, signal) ??
          Promise.reject(new Error("this network does not support SRV lookups")),
      onFound: (servers) => {
        this.#servers = servers;
        this.drive((machine, nowMs) => machine.onServersFound(shuffled(servers, random), nowMs));
      },
      onFailed: (problem) => this.machine.onLookupFailed(records, problem),
    });
  }

  get state(): ClientState {
    return this.#state;
  }

  /** Passes an input to the session machine, which may change its next deadline. */
  drive(step: (machine: SessionMachine, nowMs: number) => void): void {
    step(this.machine, this.nowMs());
    this.#armTimer();
  }

  nowMs(): number {
    return this.environment.clock.monotonicMs();
  }

  /** Records that bytes were received from the server. */
  onHeard(): void {
    const nowMs = this.nowMs();
    this.machine.onHeard(nowMs);
    this.#freezeCheck?.onAlive(nowMs);
  }

  /** Sends a credential on this connection and on all later ones. */
  authenticate(credential: Credential): void {
    this.#credentials.push(credential);
    if (!this.machine.established) return;
    this.pipe.authenticate(credential);
    this.requestAdded();
  }

  /**
   * The pipe has more bytes to send. They are sent at the end of the event-loop turn, so that many requests
   * share a packet.
   */
  requestAdded(): void {
    if (this.#connection === null || !this.machine.established) {
      // The oldest waiting request is the first that can time out.
      if (this.pipe.waitingEndMs < this.#timerAtMs) this.#armTimer();
      return;
    }
    if (this.pipe.outBytes >= flushBytes) return this.flush();
    if (this.#flushDue) return;
    this.#flushDue = true;
    this.environment.clock.endOfTurn(this.#onEndOfTurn);
  }

  get usesTls(): boolean {
    return Boolean(this.#options.tls);
  }

  // The following methods are the effects that the session machine calls.

  dial(server: ServerAddress, timeoutMs: number, attempt: Attempt): void {
    const replyBytesMax = this.#options.replyBytesMax ?? limits.clientReplyBytesMax;
    const connection = new LinkConnection(this, attempt, replyBytesMax);
    this.#connections.set(attempt, connection);
    const onResolved = (address: string, count: number) => {
      if (!this.#connections.has(attempt)) return null;
      this.drive((machine, nowMs) => machine.onResolved(address, count, nowMs, attempt));
      return this.machine.attemptTimeoutMs;
    };
    this.#resolveAndDial(
      server,
      timeoutMs,
      (socket) => connection.open(socket),
      onResolved,
      connection.dialSignal,
    )
      .catch((error: unknown) => connection.end(describeDialError(error)));
  }

  hangUp(attempt: Attempt): void {
    const connection = this.#connections.get(attempt);
    this.#connections.delete(attempt);
    if (connection === this.#connection) this.#connection = null;
    connection?.drop();
  }

  sendConnectRequest(request: ConnectRequest, attempt: Attempt): void {
    this.#connections.get(attempt)?.writeConnectRequest(request);
  }

  logIn(attempt: Attempt): void {
    this.#connections.get(attempt)?.logIn(this.#login!);
  }

  sendPing(): void {
    this.pipe.ping(this.nowMs());
    this.flush();
  }

  sendClose(): void {
    this.#dropProbes();
    this.pipe.closeSession();
    this.flush();
  }

  probe(server: ServerAddress, timeoutMs: number): void {
    this.#probe?.drop();
    this.#probe = this.#probeServer(server, questions.takesWrites, timeoutMs, (address) => {
      this.#addresses.prefer(server.host, address);
      this.drive((machine, nowMs) => machine.onProbed(true, nowMs));
    });
  }

  attemptFailed(attempt: FailedAttempt): void {
    const { onAttemptFailed } = this.#options;
    if (onAttemptFailed !== undefined) this.#delivery.deliver([onAttemptFailed], attempt);
  }

  established(readOnly: boolean, attempt: Attempt): void {
    this.#connection = this.#connections.get(attempt)!;
    if (!readOnly && this.machine.hasOtherServers) this.#freezeCheck = this.#createFreezeCheck(attempt);
    this.#lookupTimer = this.environment.clock.setTimer(lookUpOthersMs, () => {
      for (const { host } of this.#servers) if (host !== attempt.server.host) this.#names?.refresh(host);
    });
    this.#srv?.setServed(true);
    this.pipe.connect(this.#credentials);
    this.#changeState(readOnly ? "connectedReadOnly" : "connected", null);
    this.flush();
  }

  lost(reason: string): void {
    this.#dropProbes();
    this.#srv?.setServed(false);
    this.pipe.disconnect(reason);
    this.#changeState("disconnected", reason);
  }

  died(state: "expired" | "authFailed" | "closed", reason: string | null): void {
    this.#dropProbes();
    this.#srv?.stop();
    const code = chooseEndCode(state);
    this.pipe.fail(code, reason ?? "the client was closed");
    for (const { settle, scheme } of this.#credentials.splice(0)) {
      settle?.(
        createZkError(code, {
          op: "addAuth",
          path: null,
          reason: reason ?? `the credentials for scheme ${scheme} were not verified`,
        }),
      );
    }
    this.#changeState(state, reason);
    this.#armTimer();
  }

  /**
   * Resolves a server's name and dials one of its addresses.
   *
   * @param onResolved Gets the chosen address, and the number of addresses. Returns how long dialling may
   *   take in ms, or null to give up.
   */
  async #resolveAndDial(
    { host, port }: ServerAddress,
    timeoutMs: number,
    open: (socket: Socket) => SocketEvents,
    onResolved: (address: string, count: number) => number | null,
    signal?: AbortSignal,
  ): Promise<void> {
    const { network, random } = this.environment;
    const tls = this.#makeTlsOptions(host);
    const names = this.#names;
    if (names === undefined) {
      await network.dial(host, port, timeoutMs, open, tls, signal);
      return;
    }
    const addresses = await names.resolve(host);
    const pending = [...this.#connections.keys()].filter(({ server }) => server.port === port);
    const free = addresses.filter((each) => !pending.some(({ address }) => address === each));
    const address = this.#addresses.next(host, free.length > 0 ? free : addresses, random);
    const dialTimeoutMs = onResolved(address, addresses.length);
    if (dialTimeoutMs === null) return;
    await new Promise((resolve, reject) => {
      const watch = names.watch(
        host,
        address,
        () => reject(new Error("the host name now resolves to a different address")),
      );
      network.dial(address, port, dialTimeoutMs, open, tls, signal).then(resolve, reject).finally(
        watch.cancel,
      );
    });
  }

  /** @param onYes Called with the server's numeric address if the answer is positive. */
  #probeServer(
    server: ServerAddress,
    question: Question,
    timeoutMs: number,
    onYes: (address: string) => void,
  ): ServerProbe {
    let asked = server.host;
    const probe = new ServerProbe(question, (isYes) => isYes && onYes(asked));
    const onResolved = (address: string) => {
      asked = address;
      return probe.signal.aborted ? null : timeoutMs;
    };
    this.#resolveAndDial(server, timeoutMs, (socket) => probe.open(socket), onResolved, probe.signal).catch(
      () => probe.drop(),
    );
    return probe;
  }

  #createFreezeCheck(own: Attempt): FreezeCheck {
    const { machine, environment: { clock, network } } = this;
    return new FreezeCheck(clock, {
      awaitsReply: () => this.pipe.awaitsReply,
      probeCurrentServer: (onAlive) => {
        const { host, port } = own.server;
        // A refused probe also shows that the server is alive: it may have too many connections from this
        // address.
        const probe = new ServerProbe(questions.runs, onAlive);
        network.dial(
          own.address ?? host,
          port,
          machine.timeoutMs,
          (socket) => probe.open(socket),
          this.#makeTlsOptions(host),
          probe.signal,
        )
          .catch((error: unknown) => isUnreachable(error) || probe.answer(false));
        return probe;
      },
      probeOtherServer: (onServing) => {
        const server = machine.nextOtherServer();
        return this.#probeServer(
          server,
          questions.servesClients,
          machine.timeoutMs,
          (address) =>
            onServing((silenceMs) => {
              this.#addresses.prefer(server.host, address);
              const reason = `${formatCandidate(own)} has not answered for ${Math.round(silenceMs)} ms, ` +
                "but another server is answering";
              this.drive((machine, nowMs) => machine.moveToProbed(reason, nowMs));
            }),
        );
      },
    }, machine.timeoutMs);
  }

  #makeTlsOptions(host: string) {
    return this.#options.tls && { serverName: host, ...this.#options.tls };
  }

  #dropProbes(): void {
    this.#lookupTimer?.cancel();
    this.#probe?.drop();
    this.#freezeCheck?.stop();
    this.#probe = this.#freezeCheck = null;
  }

  readonly #onEndOfTurn = (): void => {
    this.#flushDue = false;
    this.flush();
  };

  /** Sends the bytes buffered in the request pipe. */
  flush(): void {
    const connection = this.#connection;
    if (connection === null || connection.blocked || this.pipe.outBytes === 0) return;
    const nowMs = this.nowMs();
    this.#freezeCheck?.onSending(nowMs);
    connection.write(this.pipe.take(nowMs));
    this.pipe.taken();
    this.machine.onSent(nowMs);
  }

  #changeState(state: ClientState, reason: string | null): void {
    if (state === this.#state) return;
    const previous = this.#state;
    this.#state = state;
    const server = this.machine.lastServer;
    this.#onStateChange({ state, previous, reason, server: server && formatServer(server) });
  }

  /** Sets the timer for the next deadline: the machine's, or that of the oldest waiting request. */
  #armTimer(): void {
    const deadlineMs = Math.min(this.machine.nextDeadlineMs(), this.pipe.waitingEndMs);
    // A timer that fires early is harmless, and cheaper than resetting it for each request.
    if (this.#timer !== null && this.#timerAtMs <= deadlineMs && deadlineMs !== Infinity) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#timerAtMs = deadlineMs;
    if (deadlineMs === Infinity) return;
    const delayMs = Math.max(0, Math.ceil(deadlineMs - this.nowMs()));
    this.#timer = this.environment.clock.setTimer(delayMs, this.#onTimer);
  }

  /**
   * If the process was suspended, replies wait in the socket. They are read first, so that the server does
   * not look silent.
   */
  readonly #onTimer = (): void => {
    this.#timer = null;
    this.environment.clock.endOfTurn(this.#onDeadline);
  };

  readonly #onDeadline = (): void => {
    this.drive((machine, nowMs) => {
      machine.onDeadline(nowMs);
      this.pipe.failExpiredRequests(nowMs);
    });
  };
}

/** @returns The code with which requests fail once a client has ended, or is closing, in this state. */
export function chooseEndCode(state: ClientState): number {
  if (state === "expired") return ErrorCode.sessionExpired;
  return state === "authFailed" ? ErrorCode.authFailed : clientClosedCode;
}
