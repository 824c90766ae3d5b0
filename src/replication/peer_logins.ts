import type { Clock } from "../base/clock.ts";
import type { Hasher } from "../base/hash.ts";
import { limits } from "../base/limits.ts";
import { LimitedLog } from "../base/limited_log.ts";
import type { Logger } from "../base/log.ts";
import {
  ignoringEvents,
  type Listener,
  type Network,
  type PortSharing,
  type Socket,
  type SocketEvents,
  type TlsUse,
} from "../base/network.ts";
import type { Random } from "../base/random.ts";
import { timeouts } from "../base/timeouts.ts";
import type { KerberosSection } from "../config/jaas.ts";
import type { PeerPrincipal, QuorumSaslConfig } from "../config/quorum_sasl.ts";
import { DigestClient, DigestServer, quorumRealm } from "../protocol/sasl/digest_md5.ts";
import {
  GssapiClient,
  GssapiServer,
  type GssClientContext,
  type GssContext,
} from "../protocol/sasl/gssapi.ts";
import type { LoginExchange } from "../protocol/sasl/mechanism.ts";
import { IncomingLogin, type LoginJudge, OutgoingLogin } from "./login_steps.ts";

const failureLengthMax = 600;

/** Hands a connection over to the code that will use it. */
type TakeSocket = (socket: Socket) => SocketEvents;

/** This server's Kerberos tickets for other servers, by their principals. No method blocks. */
export interface PeerTickets {
  beginLogin(target: string): GssClientContext;
  /** Asks the KDC in the background, if it is time for a new ticket. */
  renewIfDue(target: string): void;
  /** Makes the ticket due soon: the other server may have a new key. */
  onLoginFailed(target: string): void;
}

export interface PeerLoginHost {
  readonly network: Network;
  readonly clock: Clock;
  readonly log: Logger;
  readonly hasher: Hasher;
  readonly random: Random;
  /** See `ServerEnvironment`. */
  readonly kerberos?: (server: { principal: string; keyTab: string | undefined }) => () => GssContext;
  readonly kerberosTickets?: (own: KerberosSection) => PeerTickets;
}

export interface PeerLoginOptions {
  readonly sasl: QuorumSaslConfig;
  /** Timeout for another server's login, in ms. */
  readonly limitMs: number;
  /** @returns The hosts of all members. A Kerberos principal must name one of these hosts. */
  memberHosts(): readonly string[];
}

/** @returns The principal of the server on this host. */
function formatTarget({ target }: PeerPrincipal, host: string): string {
  return target.replace("_HOST", host.toLowerCase());
}

/** @returns The host in `service/host@REALM`, in lower case; undefined for any other principal. */
export function findPrincipalHost(principal: string): string | undefined {
  return /^[^/@]+\/([^/@]+)(@|$)/.exec(principal)?.[1].toLowerCase();
}

/**
 * The network between servers that log in to each other by SASL: a connection is handed over once its login
 * is over. On the quorum port the login comes first. On the election port the handshake precedes it, so that
 * port calls {@link accept} itself.
 *
 * Limit: limits.peerLoginsMax. Above it, the oldest connection that has not logged in is closed.
 */
export class PeerLogins implements Network {
  readonly resolve?: (host: string) => Promise<readonly string[]>;
  readonly #host: PeerLoginHost;
  readonly #options: PeerLoginOptions;
  readonly #log: LimitedLog;
  readonly #beginContext: (() => GssContext) | undefined;
  readonly #tickets: PeerTickets | undefined;
  readonly #pending = new Set<IncomingLogin>();
  /** Number of connections that ended because no login succeeded. */
  refusedCount = 0;
  /** Addresses of servers that were accepted although their login failed. Each is logged once. */
  readonly #tolerated = new Set<string>();
  #lastFailure = { text: "", atMs: -Infinity };

  /** @throws {GssError} If there is no key for logins by Kerberos. */
  constructor(host: PeerLoginHost, options: PeerLoginOptions) {
    this.#host = host;
    this.#options = options;
    this.#log = new LimitedLog(host.log, host.clock);
    const { sasl: { kerberos, user } } = options;
    this.#tickets = "target" in user ? host.kerberosTickets!(user) : undefined;
    this.#beginContext = kerberos && host.kerberos!(kerberos);
    const { network } = host;
    if (network.resolve !== undefined) this.resolve = (name) => network.resolve!(name);
  }

  /** True if this server logs in to others by Kerberos. */
  get needsTickets(): boolean {
    return this.#tickets !== undefined && this.#options.sasl.logsIn;
  }

  /** Describes the last login that has failed, of this server or another; undefined if none is recent. */
  get recentFailure(): string | undefined {
    const { text, atMs } = this.#lastFailure;
    return this.#host.clock.monotonicMs() - atMs < timeouts.report.failedLoginMs ? text : undefined;
  }

  #recordFailure(text: string): void {
    // Anybody who reaches the port can choose a part of the text.
    const printable = text.slice(0, failureLengthMax).replace(/\p{Cc}/gu, " ");
    this.#lastFailure = { text: printable, atMs: this.#host.clock.monotonicMs() };
  }

  /** Keeps a valid ticket for each of these hosts, so that an election does not need the KDC. */
  renewTickets(hosts: readonly string[]): void {
    const { user } = this.#options.sasl;
    if ("target" in user) hosts.forEach((host) => this.#tickets!.renewIfDue(formatTarget(user, host)));
  }

  listen(
    host: string,
    port: number,
    accept: TakeSocket,
    sharing?: PortSharing,
    tls?: TlsUse,
  ): Promise<Listener> {
    return this.#host.network.listen(
      host,
      port,
      (socket) => this.accept(socket, socket.remoteAddress, accept),
      sharing,
      tls,
    );
  }

  /**
   * Lets the other side of an accepted connection log in.
   *
   * @param from Names the other side in the log.
   */
  accept(socket: Socket, from: string, take: TakeSocket): SocketEvents {
    const { clock, log } = this.#host;
    const { sasl: { demandsLogin }, limitMs } = this.#options;
    const rules = { clock, isRequired: demandsLogin, limitMs };
    const login: IncomingLogin = new IncomingLogin(socket, this.#makeLoginJudge(), rules, {
      done: () => {
        this.#pending.delete(login);
        return take(socket);
      },
      failed: (reason, isSilent) => {
        this.#pending.delete(login);
        if (!isSilent) this.#recordFailure(`This server has refused the login of ${from}: ${reason}`);
        this.refusedCount++;
        this.#log.warn("A server failed to log in; its connection is closed", { from, reason });
      },
      left: () => this.#pending.delete(login),
      tolerated: (reason) => {
        if (this.#tolerated.has(from) || this.#tolerated.size >= limits.peerLoginsMax) return;
        this.#tolerated.add(from);
        log.warn("A server failed to log in, but is accepted because quorum.auth.serverRequireSasl is off", {
          from,
          reason,
        });
      },
    });
    this.#pending.add(login);
    if (this.#pending.size > limits.peerLoginsMax) {
      const [oldest] = this.#pending;
      oldest.fail("has not logged in yet, and too many other logins are pending");
    }
    login.begin();
    return login;
  }

  /**
   * Connects and logs in. `timeoutMs` covers both steps together.
   *
   * @param greet Sends what precedes the login. It returns false if it has closed the connection instead.
   */
  async dial(
    host: string,
    port: number,
    timeoutMs: number,
    open: TakeSocket,
    greet: (socket: Socket) => boolean = () => true,
  ): Promise<Socket> {
    const { network, clock } = this.#host;
    const { logsIn, user } = this.#options.sasl;
    const endMs = clock.monotonicMs() + timeoutMs;
    const login = Promise.withResolvers<void>();
    // The login may fail before anybody awaits it.
    login.promise.catch(() => {});
    const socket = await network.dial(host, port, timeoutMs, (socket) => {
      if (!greet(socket)) {
        login.resolve();
        return ignoringEvents;
      }
      const done = () => {
        login.resolve();
        return open(socket);
      };
      if (!logsIn) return done();
      const exchange = this.#makeLoginExchange(host);
      const outgoing = new OutgoingLogin(socket, exchange, {
        done,
        failed: (reason, isSilent) => {
          const problem = `${host}:${port} ${reason} (${exchange.description})`;
          login.reject(new Error(problem));
          if (isSilent) return;
          this.#recordFailure(`This server cannot log in: ${problem}`);
          if ("target" in user) this.#tickets!.onLoginFailed(formatTarget(user, host));
        },
      });
      outgoing.begin(clock, Math.max(1, Math.round(endMs - clock.monotonicMs())));
      return outgoing;
    });
    await login.promise;
    return socket;
  }

  #makeLoginExchange(host: string): LoginExchange {
    const { hasher, random } = this.#host;
    const { user } = this.#options.sasl;
    if ("username" in user) {
      return new DigestClient(hasher, random, quorumRealm, user.username, user.password);
    }
    const target = formatTarget(user, host);
    return new GssapiClient(this.#tickets!.beginLogin(target), target);
  }

  #makeLoginJudge(): LoginJudge {
    if (this.#beginContext !== undefined) return this.#makeKerberosJudge(this.#beginContext());
    const { hasher, random } = this.#host;
    return new DigestServer(hasher, random, quorumRealm, this.#options.sasl.passwords);
  }

  /**
   * Any user of the realm can get a ticket. So a peer is accepted as a server only if its principal names the
   * host of a member (SaslQuorumServerCallbackHandler).
   */
  #makeKerberosJudge(context: GssContext): LoginJudge {
    const server = new GssapiServer(context);
    return {
      step: (token) => {
        const step = server.step(token);
        if (step.kind !== "done") return step;
        const host = findPrincipalHost(step.principal);
        const hosts = this.#options.memberHosts();
        if (hosts.some((each) => each.toLowerCase() === host)) {
          return { kind: "done", token: new Uint8Array(0) };
        }
        const listed = hosts.join(", ");
        const reason = `principal ${step.principal} does not match the host of any server.N line (${listed})`;
        return { kind: "refused", reason };
      },
    };
  }
}
