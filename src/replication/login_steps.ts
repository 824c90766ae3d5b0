/** The two sides of a login by SASL between servers (SaslQuorumAuthLearner, SaslQuorumAuthServer). */
import type { Clock } from "../base/clock.ts";
import { limits } from "../base/limits.ts";
import type { Socket, SocketEvents } from "../base/network.ts";
import { decodeQuorumAuth, encodeQuorumAuth, QuorumAuthStatus } from "../protocol/sasl/quorum_auth_packet.ts";
import { adviseOnRefusal, type LoginExchange } from "../protocol/sasl/mechanism.ts";
import { Opening } from "./opening.ts";

/** A login packet received from the peer. */
interface Packet {
  readonly status: number;
  readonly token: Uint8Array;
}

/**
 * Limit of the bytes that may arrive while this side makes a token. The peer may send an election
 * notification right behind its last login packet.
 */
const earlyBytesMax = 2 * limits.electionMessageBytesMax;

/** Receives the outcome of a login. Exactly one of these methods is called, once. */
export interface LoginEnd {
  /** Called when the login is over. @returns The handler that takes over the connection. */
  done(): SocketEvents;
  /**
   * Called when the login fails.
   *
   * @param reason Completes a sentence that begins with the peer's name.
   * @param isSilent True if the peer has only been too slow, as a frozen one is.
   */
  failed(reason: string, isSilent: boolean): void;
}

/** Base of both sides of a login. It handles the login packets one at a time. */
abstract class LoginSteps<End extends LoginEnd> extends Opening {
  protected readonly end: End;
  /** True while this side is making its next token. The next packet waits until then. */
  protected isBusy = false;

  constructor(socket: Socket, end: End) {
    super(socket);
    this.end = end;
  }

  protected onBytes(): void {
    if (this.isBusy && this.bytes.length > earlyBytesMax) {
      return this.fail("sent too much data during the login");
    }
    this.#read();
  }

  #read(): void {
    while (!this.isOver && !this.isBusy && this.bytes.length > 0) {
      const result = decodeQuorumAuth(this.bytes);
      if (result.kind === "more") return;
      if (result.kind === "bad") return this.fail(`sent ${result.reason}`);
      if (result.kind === "other") return this.onNonLoginPacket();
      this.bytes = this.bytes.slice(result.size);
      this.onPacket(result);
    }
  }

  /** Continues with the result of `work`, at once unless it is a promise. If it throws, the login ends. */
  protected continueWith<T extends object>(work: () => T | Promise<T>, next: (value: T) => void): void {
    const fail = (error: unknown) => this.fail(error instanceof Error ? error.message : String(error));
    let value: T | Promise<T>;
    try {
      value = work();
    } catch (error) {
      return fail(error);
    }
    if (!(value instanceof Promise)) return next(value);
    this.isBusy = true;
    void value.then((result) => {
      this.isBusy = false;
      if (this.isOver) return;
      next(result);
      this.#read();
    }, fail);
  }

  /** Ends the login and the connection. Bytes that were already written still arrive. */
  fail(reason: string, isSilent = false): void {
    if (this.isOver) return;
    this.finish();
    this.socket.end();
    this.end.failed(reason, isSilent);
  }

  protected succeed(): void {
    this.handOver(() => this.end.done());
  }

  protected abstract onPacket(packet: Packet): void;
  /** Called when something other than a login packet arrives. */
  protected abstract onNonLoginPacket(): void;
}

/** The connecting side, which logs in. */
export class OutgoingLogin extends LoginSteps<LoginEnd> {
  readonly #mechanism: LoginExchange;

  constructor(socket: Socket, mechanism: LoginExchange, end: LoginEnd) {
    super(socket, end);
    this.#mechanism = mechanism;
  }

  begin(clock: Clock, limitMs: number): void {
    this.setDeadline(
      clock,
      limitMs,
      () => this.fail(this.isBusy ? noTicket : `did not answer the login within ${limitMs} ms`, !this.isBusy),
    );
    this.continueWith(() => this.#mechanism.first(), (token) => this.#send(token));
  }

  #send(token: Uint8Array): void {
    this.socket.write(encodeQuorumAuth(QuorumAuthStatus.inProgress, token));
  }

  protected onPacket({ status, token }: Packet): void {
    if (status === QuorumAuthStatus.error) {
      return this.fail(`refused the login; ${adviseOnRefusal(this.#mechanism)}`);
    }
    this.continueWith(() => this.#mechanism.next(token), (step) => {
      if (step.kind === "failed") this.fail(step.reason);
      else if (step.kind === "done") this.succeed();
      else this.#send(step.token);
    });
  }

  protected onNonLoginPacket(): void {
    this.fail(`does not accept logins from servers; ${remedy}`);
  }

  protected onEnd(): void {
    this.fail(this.isBusy ? noTicket : `closed the connection during the login; ${remedy}`);
  }
}

const noTicket = "expects a login, but the KDC has not issued a ticket to this server yet";
const remedy = "make sure that quorum.auth.enableSasl=true is set there";

export interface IncomingLoginRules {
  readonly clock: Clock;
  /** If false, a server may connect even if it fails to log in or does not try. */
  readonly isRequired: boolean;
  readonly limitMs: number;
}

/** A {@link LoginEnd} that is also told of a tolerated login failure; {@link LoginEnd.done} follows. */
export interface IncomingLoginEnd extends LoginEnd {
  tolerated(reason: string): void;
  /** Called instead of done or failed if the peer closes without sending anything, as a port probe does. */
  left(): void;
}

/**
 * A server that logs in sends its first packet at once. If nothing has arrived after this many ms, the peer
 * is assumed not to log in.
 */
const silenceMs = 250;

/** The accepting side's answer to a token. */
export type JudgeStep =
  | { readonly kind: "continue" | "done"; readonly token: Uint8Array }
  | { readonly kind: "refused"; readonly reason: string };

export interface LoginJudge {
  step(token: Uint8Array): JudgeStep;
}

/** The accepting side, which checks the other server's login. */
export class IncomingLogin extends LoginSteps<IncomingLoginEnd> {
  readonly #judge: LoginJudge;
  readonly #rules: IncomingLoginRules;
  #hasBegun = false;

  constructor(socket: Socket, judge: LoginJudge, rules: IncomingLoginRules, end: IncomingLoginEnd) {
    super(socket, end);
    this.#judge = judge;
    this.#rules = rules;
  }

  begin(): void {
    const { clock, isRequired, limitMs } = this.#rules;
    const giveUp = () => this.fail(`did not log in within ${limitMs} ms`, true);
    if (isRequired) return this.setDeadline(clock, limitMs, giveUp);
    this.setDeadline(clock, silenceMs, () => {
      if (this.#hasBegun) this.setDeadline(clock, limitMs, giveUp);
      else this.succeed();
    });
  }

  protected onPacket({ token }: Packet): void {
    this.#hasBegun = true;
    const step = this.#judge.step(token);
    if (step.kind === "refused") {
      this.socket.write(encodeQuorumAuth(QuorumAuthStatus.error, new Uint8Array(0)));
      if (this.#rules.isRequired) return this.fail(step.reason);
      this.end.tolerated(step.reason);
      return this.succeed();
    }
    const isDone = step.kind === "done";
    const status = isDone ? QuorumAuthStatus.success : QuorumAuthStatus.inProgress;
    this.socket.write(encodeQuorumAuth(status, step.token));
    if (isDone) this.succeed();
  }

  protected onEnd(): void {
    if (this.#hasBegun || this.bytes.length > 0 || !this.#rules.isRequired) return this.onNonLoginPacket();
    this.finish();
    this.end.left();
  }

  protected onNonLoginPacket(): void {
    if (this.#hasBegun) this.fail("did not finish its login");
    else if (this.#rules.isRequired) {
      this.fail("did not log in, although quorum.auth.serverRequireSasl is on");
    } else this.succeed();
  }
}
