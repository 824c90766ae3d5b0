/**
 * Logs a connection in by SASL, without I/O (ZooKeeperSaslClient). After the ConnectResponse the client sends
 * tokens in requests with opcode 102, and each reply has the server's next token. Other requests follow when
 * the login is complete.
 */
import { JuteError, JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { ErrorCode, errorName } from "../protocol/error_code.ts";
import { OpCode } from "../protocol/op_code.ts";
import { clientRealm, DigestClient } from "../protocol/sasl/digest_md5.ts";
import { adviseOnRefusal, type LoginExchange } from "../protocol/sasl/mechanism.ts";
import type { ClientEnvironment } from "./environment.ts";
import { makeBadArgumentsError } from "./errors.ts";
import type { SaslMechanism, SaslOptions } from "./types.ts";

/**
 * @returns The mechanism that the option `sasl` asks for; undefined if clients do not log in.
 * @throws {BadArgumentsError}
 */
export function chooseMechanism(
  { hasher, random }: Pick<ClientEnvironment, "hasher" | "random">,
  sasl: SaslOptions | SaslMechanism | undefined,
): SaslMechanism | undefined {
  if (sasl === undefined || typeof sasl === "function") return sasl;
  const { username, password } = sasl;
  if (typeof username !== "string" || username === "" || typeof password !== "string") {
    throw makeBadArgumentsError("connect", null, "sasl needs a username and a password");
  }
  if (hasher === undefined) {
    throw makeBadArgumentsError("connect", null, "sasl needs a hasher in the client's environment");
  }
  return () => new DigestClient(hasher, random, clientRealm, username, password);
}

/** Callbacks from a login to its connection. */
export interface SaslLoginHost {
  send(frame: Uint8Array): void;
  onLoggedIn(): void;
  /** The server refused the login; a retry would fail, too. `reason` is printed after the server's name. */
  onLoginRefused(reason: string): void;
  /** The client could not produce a token for the server, so it cannot log in. */
  onNoToken(reason: string): void;
  /** The server violated the protocol during the login. */
  onBrokenLogin(reason: string): void;
}

export class SaslLogin {
  readonly #host: SaslLoginHost;
  #exchange: LoginExchange | null = null;
  #xid = 0;
  #awaitsReply = false;

  constructor(host: SaslLoginHost) {
    this.#host = host;
  }

  /** @param host Name of the server. */
  begin(mechanism: SaslMechanism, host: string): void {
    this.#continueAfter(() => mechanism(host), (exchange) => {
      this.#exchange = exchange;
      this.#continueAfter(() => exchange.first(), (token) => this.#send(token));
    });
  }

  /** Handles the server's reply in `bytes[start, end)`. */
  onReply(bytes: Uint8Array, start: number, end: number): void {
    const exchange = this.#exchange;
    let token: Uint8Array | null;
    try {
      const reader = new JuteReader(bytes, start, end);
      const xid = reader.int();
      if (exchange === null || !this.#awaitsReply || xid !== this.#xid) {
        return this.#host.onBrokenLogin(`a reply came with xid ${xid} during the login`);
      }
      this.#awaitsReply = false;
      reader.longNumber();
      const code = reader.int();
      if (code !== ErrorCode.ok) {
        return this.#host.onLoginRefused(
          `refused the login (${exchange.description}; ${errorName(code)}): ` +
            `${adviseOnRefusal(exchange)}; the server's log says why`,
        );
      }
      token = reader.buffer()?.slice() ?? null;
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      return this.#host.onBrokenLogin(`the reply to the login cannot be decoded: ${error.message}`);
    }
    this.#continueAfter(() => exchange.next(token), (step) => {
      if (step.kind === "send") this.#send(step.token);
      else if (step.kind === "done") this.#host.onLoggedIn();
      else this.#host.onLoginRefused(`${step.reason} (${exchange.description})`);
    });
  }

  /** Continues with the result of `work`, synchronously unless it is a promise. */
  #continueAfter<T extends object>(work: () => T | Promise<T>, goOn: (value: T) => void): void {
    const fail = (error: unknown) =>
      this.#host.onNoToken(`needs a login: ${error instanceof Error ? error.message : error}`);
    let value: T | Promise<T>;
    try {
      value = work();
    } catch (error) {
      return fail(error);
    }
    if (isPromise(value)) void value.then(goOn, fail);
    else goOn(value);
  }

  #send(token: Uint8Array): void {
    this.#awaitsReply = true;
    const writer = new JuteWriter(token.length + 16);
    writer.int(0);
    writer.int(++this.#xid);
    writer.int(OpCode.sasl);
    writer.buffer(token);
    writer.intAt(0, writer.length - 4);
    this.#host.send(writer.copy());
  }
}

function isPromise<T extends object>(value: T | Promise<T>): value is Promise<T> {
  return "then" in value;
}
