import type { JuteWriter } from "../jute/writer.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { Zxid } from "../protocol/zxid.ts";
import {
  findConnectOptionsProblem,
  findCredentialsProblem,
  findFunctionProblem,
  findNumberProblem,
} from "./arguments.ts";
import { formatServer, parseConnectionString } from "./connection_string.ts";
import { type Problem, toArgumentError } from "./create_request.ts";
import { type ClientEnvironment, closingKey, environmentKey, openedKey, warnKey } from "./environment.ts";
import { ConnectionLossError, createZkError, makeBadArgumentsError, type ZkError } from "./errors.ts";
import { EventDelivery } from "./event_delivery.ts";
import { PendingRequest, type RequestKind } from "./pending_request.ts";
import { chooseEndCode, SessionLink } from "./session_link.ts";
import type * as types from "./types.ts";
import { type WatchKind, watchKinds, type WatchRegistry } from "./watch_registry.ts";

const persistentKinds: readonly WatchKind[] = ["persistent", "recursive"];

/** How long a client may wait for its first server without a warning, in ms. */
const warnAfterMs = 3_000;

/**
 * The session of a client: connects, reports its state, and accepts requests. Begins to connect when it is
 * created. The operations are in {@linkcode Client}.
 */
export class ClientSession {
  readonly chroot: string;
  readonly #link: SessionLink;
  readonly #delivery: EventDelivery;
  /** Callbacks of pending `connected()` calls. Each is called with null once the session is connected. */
  readonly #connectionWaiters = new Set<(error: ZkError | null) => void>();
  readonly [closingKey] = new Set<() => void>();
  /** Why the session ended. */
  #deathReason: string | null = null;
  #closing: Promise<void> | null = null;
  #onClosed: (() => void) | null = null;
  #mayWarn: boolean;

  /**
   * @param connectionString `host:port,host:port…/chroot`
   * @throws {BadArgumentsError} The connection string or an option is invalid.
   */
  constructor(environment: ClientEnvironment, connectionString: string, options: types.ClientOptions = {}) {
    const wrongOption = findConnectOptionsProblem(options);
    if (wrongOption !== null) throw makeBadArgumentsError("connect", null, wrongOption);
    const { servers, chroot } = parseConnectionString(connectionString);
    this.chroot = chroot;
    this.#mayWarn = options.onAttemptFailed === undefined;
    this.#delivery = new EventDelivery(chroot, environment.clock);
    const onStateChange = (change: types.StateChange) => this.#onStateChange(change);
    this.#link = new SessionLink(environment, servers, options, this.#delivery, onStateChange);
    for (const { scheme, auth } of options.auth ?? []) {
      const problem = findCredentialsProblem(scheme, auth);
      if (problem !== null) throw makeBadArgumentsError("connect", null, problem);
      this.#link.authenticate({ scheme, auth: encodeAuth(auth), settle: null });
    }
    this.#link.start();
  }

  protected get watches(): WatchRegistry {
    return this.#delivery.watches;
  }

  protected get delivery(): EventDelivery {
    return this.#delivery;
  }

  /** True while the session is connected to a server. */
  protected get isServed(): boolean {
    return this.#link.machine.established;
  }

  get [environmentKey](): ClientEnvironment {
    return this.#link.environment;
  }

  get [openedKey](): number {
    return this.#link.machine.openedAtMs;
  }

  get state(): types.ClientState {
    return this.#link.state;
  }

  get sessionId(): SessionId {
    return this.#link.machine.sessionId;
  }

  get sessionPassword(): Uint8Array {
    return this.#link.machine.password.slice();
  }

  get sessionTimeoutMs(): number {
    return this.#link.machine.timeoutMs;
  }

  get leaseEndMs(): number {
    return this.#link.machine.leaseEndMs;
  }

  get lastZxid(): Zxid {
    return this.#link.machine.lastZxid;
  }

  get server(): string | null {
    const server = this.#link.machine.server;
    return server && formatServer(server);
  }

  /** The error from each server that was tried since the session was last connected. */
  get connectionFailures(): string {
    return this.#link.machine.failures;
  }

  [warnKey](start: string): void {
    if (!this.#mayWarn || this.state !== "connecting") return;
    this.#mayWarn = false;
    const { environment } = this.#link;
    const warn = () => environment.warn?.(`${start}: ${this.connectionFailures}`);
    const timer = environment.clock.setTimer(warnAfterMs, warn);
    this.connected().then(() => timer.cancel(), () => timer.cancel());
  }

  onState(listener: (change: types.StateChange) => void): () => void {
    const problem = findFunctionProblem(listener, "a listener");
    if (problem !== null) throw makeBadArgumentsError("onState", null, problem);
    return this.#delivery.onState(listener);
  }

  connected(timeoutMs = Infinity): Promise<void> {
    const refusal = toArgumentError("connected", null, findNumberProblem(timeoutMs, "timeoutMs"));
    if (refusal !== null) return Promise.reject(refusal);
    if (this.#link.machine.established) return Promise.resolve();
    const death = this.#findEndError("connect", null);
    if (death !== null) return Promise.reject(death);
    return new Promise((resolve, reject) => {
      const timer = timeoutMs === Infinity ? null : this.#link.environment.clock.setTimer(timeoutMs, () => {
        const reason = `no server accepted the session within ${timeoutMs} ms: ${this.connectionFailures}`;
        settle(new ConnectionLossError(false, { op: "connect", path: null, reason }));
      });
      const settle = (error: ZkError | null) => {
        this.#connectionWaiters.delete(settle);
        timer?.cancel();
        if (error === null) resolve();
        else reject(error);
      };
      this.#connectionWaiters.add(settle);
    });
  }

  close(): Promise<void> {
    this.#closing ??= new Promise((resolve) => {
      if (this.#link.machine.dead) return resolve();
      for (const tell of this[closingKey]) tell();
      this.#onClosed = resolve;
      this.#link.drive((machine, nowMs) => machine.close(nowMs));
    });
    return this.#closing;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  addAuth(scheme: string, auth: string | Uint8Array): Promise<void> {
    const refusal = this.findRequestError("addAuth", null, findCredentialsProblem(scheme, auth));
    if (refusal !== null) return Promise.reject(refusal);
    return new Promise((resolve, reject) => {
      const settle = (error: ZkError | null) => error === null ? resolve() : reject(error);
      this.#link.authenticate({ scheme, auth: encodeAuth(auth), settle });
    });
  }

  /**
   * Sends a request, unless it is refused.
   *
   * @param path The body begins with it, unless it is null.
   * @param write Writes the rest of the body.
   * @param listener Of the watch that the request sets.
   */
  protected request<T>(
    kind: RequestKind<T>,
    path: string | null,
    problem: Problem,
    write?: (writer: JuteWriter) => void,
    listener?: types.WatchListener,
  ): Promise<T> {
    const refusal = this.findRequestError(kind.op, path, problem);
    if (refusal !== null) return Promise.reject(refusal);
    const link = this.#link;
    const request = new PendingRequest(kind, path, this.chroot, listener);
    const { serverPath } = request;
    const writer = link.pipe.begin(kind.code);
    if (path !== null) writer.string(serverPath);
    write?.(writer);
    const answer = link.pipe.submit(request, link.machine.established ? 0 : link.nowMs());
    link.requestAdded();
    if (listener !== undefined) {
      this.watches.onWatchRequested(serverPath);
      const onAnswered = () => this.watches.onAnswered(serverPath);
      answer.then(onAnswered, onAnswered);
    }
    return answer;
  }

  /** @returns The error for a request that is invalid or cannot be made now; otherwise null. */
  protected findRequestError(op: string, path: string | null, problem: Problem): ZkError | null {
    return this.#findEndError(op, path) ?? this.#link.pipe.findOverloadError(op, path) ??
      toArgumentError(op, path, problem);
  }

  #findEndError(op: string, path: string | null): ZkError | null {
    if (this.#closing === null && !this.#link.machine.dead) return null;
    const reason = this.#deathReason ?? "the client was closed";
    return createZkError(chooseEndCode(this.#link.state), { op, path, reason });
  }

  #onStateChange(change: types.StateChange): void {
    this.#delivery.stateChanged(change);
    switch (change.state) {
      case "connected":
      case "connectedReadOnly":
        if (change.previous !== "connecting") this.#delivery.notifyWatches(persistentKinds, change.state);
        return this.#connectionWaiters.forEach((settle) => settle(null));
      case "expired":
      case "authFailed":
      case "closed":
        return this.#onTerminated(change);
    }
  }

  #onTerminated({ state, reason }: types.StateChange): void {
    this.#deathReason = reason;
    this.#delivery.notifyWatches(watchKinds, state);
    this.watches.clear();
    for (const settle of this.#connectionWaiters) settle(this.#findEndError("connect", null));
    this.#onClosed?.();
  }
}

const textEncoder = new TextEncoder();

function encodeAuth(auth: string | Uint8Array): Uint8Array {
  return typeof auth === "string" ? textEncoder.encode(auth) : Uint8Array.from(auth);
}
