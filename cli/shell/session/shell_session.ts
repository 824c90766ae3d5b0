import {
  BadArgumentsError,
  type ClientOptions,
  type ClientState,
  type Credentials,
  openClient,
  type StateChange,
  type ZooKeeper,
} from "../../../mod.ts";
import { CliError, ExitCode, failure, isWrongUsage, wrongUsage } from "../../lib/kit/errors.ts";
import { readClientByteLimits } from "../../lib/connect/apache_client_settings.ts";
import { getClientTls } from "../../lib/connect/client_tls.ts";
import { diagnose } from "../../lib/connect/diagnosis.ts";
import { hex } from "../../lib/kit/text/hex.ts";
import { formatConnectFailure, waitForSession } from "../../lib/connect/session.ts";
import type { ShellOptions } from "./shell_options.ts";
import { anyRequestSize } from "../../lib/connect/large_requests.ts";

/** How long a command waits for a connection without `--wait-for-connection`, in ms. */
const connectTimeoutMs = 5_000;

/** States as the prompt of Apache's shell names them (ZooKeeper.States). */
const stateNames: Readonly<Record<ClientState, string>> = {
  connecting: "CONNECTING",
  connected: "CONNECTED",
  connectedReadOnly: "CONNECTEDREADONLY",
  disconnected: "CONNECTING",
  expired: "CLOSED",
  authFailed: "AUTH_FAILED",
  closed: "CLOSED",
};

/** Thrown if no server granted a session in time. The command has sent nothing. */
export class NoServerError extends CliError {
  constructor(problem: string) {
    super(ExitCode.failed, problem, { code: "CONNECTIONLOSS" });
  }
}

/** What a session needs from its shell. */
export interface SessionHost {
  /**
   * True for an interactive shell: it also reports successful connections, and opens another session at once
   * after an expiry.
   */
  readonly interactive: boolean;
  /** Prints a notice of one or more lines. */
  onNotice(text: string): void;
  /** Called when the state that the prompt shows may have changed. */
  onState?(change: StateChange): void;
}

/**
 * The shell's session. It is opened when a command needs it, replaced after an expiry, and closed at the end.
 */
export class ShellSession {
  readonly #options: ShellOptions;
  readonly #host: SessionHost;
  #servers: string;
  #client: ZooKeeper | null = null;
  #stopListening: (() => void) | null = null;
  /** True after `close` or a failed authentication: only `connect` opens another session. */
  #closed = false;
  #loginFailure: string | undefined;
  /** True once this client has connected. */
  #served = false;
  /** The credentials of this session. Later sessions reuse them. */
  #credentials: Credentials[];
  #sasl: ClientOptions["sasl"];

  constructor(options: ShellOptions, host: SessionHost) {
    this.#options = options;
    this.#host = host;
    this.#servers = options.server;
    this.#credentials = [...options.auth];
    this.#sasl = options.sasl;
  }

  get servers(): string {
    return this.#servers;
  }

  /** True after `close` or a failed authentication. */
  get closed(): boolean {
    return this.#closed;
  }

  get loginFailure(): string | undefined {
    return this.#loginFailure;
  }

  /** The client if it is connected now, else null. */
  get ready(): ZooKeeper | null {
    const state = this.#client?.state;
    return state === "connected" || state === "connectedReadOnly" ? this.#client : null;
  }

  /** The session state, as shown in the prompt. */
  get stateName(): string {
    return this.#client === null ? "CLOSED" : stateNames[this.#client.state];
  }

  /**
   * Starts to connect and waits up to `waitMs`. Then it keeps connecting in the background.
   *
   * @throws {CliError} The connection string is not valid.
   */
  async start(waitMs: number): Promise<void> {
    const client = this.#open();
    await client.connected(waitMs).catch(() => this.#reportConnectFailure(client));
  }

  /**
   * @returns The client, connected.
   *
   * @throws {CliError} No server answered in time, the session was closed, or the connection string is
   *   not valid.
   */
  async client(): Promise<ZooKeeper> {
    if (this.#closed) throw failure("Not connected", { code: "NOTCONNECTED" });
    const client = this.#client ?? this.#open();
    if (this.ready !== client) await this.#waitFor(client);
    return client;
  }

  /**
   * Closes the session and opens another, without the ids of `addauth`, as in Apache's shell.
   *
   * @param servers Null: the same ones.
   * @throws {CliError} No server could be reached in time.
   */
  async connect(servers: string | null): Promise<void> {
    const old = this.#client;
    this.#forget();
    await old?.close();
    const { server, auth, sasl, isZkCli } = this.#options;
    // The passwords are for the servers named on the command line and must not be sent to others. Only
    // zkCli.sh logs in by SASL wherever it connects, as Apache's does.
    const logsIn = servers === null && this.#servers === server;
    this.#credentials = logsIn ? [...auth] : [];
    this.#sasl = logsIn || isZkCli ? sasl : undefined;
    this.#closed = false;
    this.#loginFailure = undefined;
    if (servers !== null) this.#servers = servers;
    if (!logsIn && !isZkCli && (auth.length > 0 || sasl !== undefined)) {
      this.#host.onNotice(
        "The new session has no login, since connect sends no credentials to servers that it names. " +
          "To log in, use addauth, or start a new shell: zoon shell -s HOSTS",
      );
    }
    await this.client();
  }

  /** Ends the session. Never rejects. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#stopListening?.();
    await this.#client?.close();
  }

  /** @throws {AuthFailedError} If the credentials are refused, which ends the session. @throws {CliError} */
  async addAuth(scheme: string, auth: Uint8Array): Promise<void> {
    const client = await this.client();
    await client.addAuth(scheme, auth);
    this.#credentials.push({ scheme, auth });
  }

  async #waitFor(client: ZooKeeper): Promise<void> {
    const problem = await waitForSession(client, this.#servers, {
      timeoutMs: this.#waitMs,
      evenIfRefused: this.#options.waitForConnection,
    });
    if (problem !== null) throw new NoServerError(problem.message);
  }

  /** How long a command waits for a connection. */
  get #waitMs(): number {
    const { timeoutMs, waitForConnection } = this.#options;
    return waitForConnection ? timeoutMs : Math.min(connectTimeoutMs, timeoutMs);
  }

  #open(): ZooKeeper {
    let client: ZooKeeper;
    try {
      client = openClient(this.#servers, {
        ...anyRequestSize,
        sessionTimeoutMs: this.#options.timeoutMs,
        connectTimeoutMs: this.#host.interactive ? undefined : this.#waitMs,
        readOnlyAllowed: this.#options.readOnly,
        auth: this.#credentials,
        sasl: this.#sasl,
        tls: getClientTls(),
        ...readClientByteLimits(),
      });
    } catch (error) {
      if (error instanceof BadArgumentsError) throw wrongUsage(capitalize(error.reason), error.message);
      // In the shell, a bad TLS file counts as a failed connection, not as wrong usage.
      throw isWrongUsage(error) ? failure(error.message) : error;
    }
    this.#client = client;
    this.#served = false;
    this.#stopListening = client.onState((change) => this.#onState(client, change));
    return client;
  }

  #forget(): void {
    this.#stopListening?.();
    this.#stopListening = null;
    this.#client = null;
  }

  #onState(client: ZooKeeper, change: StateChange): void {
    const notice = this.#describeStateChange(client, change);
    if (change.state === "authFailed") {
      this.#closed = true;
      this.#loginFailure = change.reason ?? "the credentials were refused";
    }
    if (change.state === "expired") {
      this.#forget();
      if (this.#host.interactive) this.#open();
    }
    if (notice !== null) this.#host.onNotice(notice);
    this.#host.onState?.(change);
  }

  #describeStateChange(client: ZooKeeper, { state, reason, server }: StateChange): string | null {
    const why = reason === null ? "" : ` (${reason})`;
    const session = hex(client.sessionId);
    switch (state) {
      case "connected":
      case "connectedReadOnly": {
        const first = !this.#served;
        this.#served = true;
        const kind = state === "connectedReadOnly" ? ", which is read-only at the moment" : "";
        if (!first) return `Reconnected to ${server ?? this.#servers}${kind}; session ${session} continues`;
        return this.#host.interactive
          ? `Connected to ${server ?? this.#servers}${kind}; session ${session}`
          : null;
      }
      case "disconnected":
        return `${capitalize(reason ?? "the connection was lost")}. Reconnecting.`;
      case "expired":
        return `Session ${session} has expired, and its ephemeral znodes and watches are lost${why}`;
      case "authFailed":
        return this.#host.interactive ? `Authentication failed${why}` : null;
      default:
        return null;
    }
  }

  /** Says why there is no connection while the prompt shows CONNECTING. */
  async #reportConnectFailure(client: ZooKeeper): Promise<void> {
    const findings = await diagnose(this.#servers);
    if (this.#client === client && this.ready === null && !this.#closed) {
      this.#host.onNotice(`${formatConnectFailure(findings)}\nStill trying.`);
    }
  }
}

function capitalize(sentence: string): string {
  return sentence.slice(0, 1).toUpperCase() + sentence.slice(1);
}
