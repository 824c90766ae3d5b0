import type { Access } from "../auth/access.ts";
import { EnsembleAuth } from "../auth/ensemble_auth.ts";
import { SaslAuth, type SaslLogin } from "../auth/sasl/sasl_auth.ts";
import type { Socket } from "../base/network.ts";
import { JuteError, type JuteReader } from "../jute/reader.ts";
import type { AuthId } from "../protocol/acl.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import { idsFitPacket } from "../protocol/quorum_packet.ts";

/**
 * A server without SASL answers SASL requests with an empty token, as Apache does, but only this often per
 * connection.
 */
const saslRoundsMax = 3;

/** The answer to a SASL request. */
export interface SaslAnswer {
  readonly error: ErrorCode;
  readonly token: Uint8Array | null;
}

/** The parts of a connection that a login reads and changes. */
export interface LoginConnection {
  readonly access: Access;
  readonly socket: Socket;
  authIds: readonly AuthId[];
  /** True if the client's identities satisfy `enforce.auth.schemes`. */
  readonly mayBeServed: boolean;
  onLoginRefused(reason: string): void;
}

/** Logs one connection's client in, by `auth` requests and by SASL. */
export class ClientLogin {
  readonly #connection: LoginConnection;
  /** Number of SASL requests so far, if this server does not offer SASL. */
  #saslRounds = 0;
  #sasl: SaslLogin | null = null;

  constructor(connection: LoginConnection) {
    this.#connection = connection;
  }

  /** @returns The error for the client; 0 if its identity was added. */
  onAuth(reader: JuteReader): ErrorCode {
    const { access, socket, authIds: held } = this.#connection;
    try {
      reader.int();
      const scheme = reader.string();
      const credential = reader.buffer() ?? new Uint8Array(0);
      const provider = access.provider(scheme ?? "");
      if (provider instanceof EnsembleAuth && !provider.accepts(credential)) {
        this.#connection.onLoginRefused("it names another ensemble (ensembleAuthName)");
        // An error reply would end the session. After a plain disconnect the client tries its next server.
        socket.destroy();
        return ErrorCode.authFailed;
      }
      const ids = provider?.authenticate(credential, socket.remoteAddress, socket.certificate);
      if (
        ids &&
        this.#add(ids.filter((id) => !held.some((own) => own.scheme === id.scheme && own.id === id.id)))
      ) {
        return ErrorCode.ok;
      }
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      return ErrorCode.marshallingError;
    }
    this.#connection.onLoginRefused("by an auth request");
    return ErrorCode.authFailed;
  }

  /** @returns The answer; null if the connection is to end without one. */
  onSasl(reader: JuteReader): SaslAnswer | null {
    const { access, authIds } = this.#connection;
    const provider = access.provider("sasl");
    if (!(provider instanceof SaslAuth)) {
      // Limit the rounds: an empty token makes some clients, such as kazoo, retry forever.
      const isEndless = ++this.#saslRounds > saslRoundsMax;
      return { error: isEndless ? ErrorCode.authFailed : ErrorCode.ok, token: null };
    }
    const received = readToken(reader);
    if (received === null) return null;
    const step = (this.#sasl ??= provider.beginLogin()).step(received);
    if (step.kind !== "refused") {
      if (step.kind === "done") this.#connection.authIds = [...authIds, ...step.ids];
      return { error: ErrorCode.ok, token: step.token };
    }
    this.#connection.onLoginRefused(step.reason);
    // Every further request would be refused, so the connection ends here.
    if (!this.#connection.mayBeServed) {
      return { error: ErrorCode.sessionClosedRequireSaslAuth, token: null };
    }
    return { error: provider.allowsFailed ? ErrorCode.ok : ErrorCode.authFailed, token: null };
  }

  /** Adds identities. @returns False if they would no longer fit into a packet to the leader. */
  #add(ids: readonly AuthId[]): boolean {
    const all = [...this.#connection.authIds, ...ids];
    if (!idsFitPacket(all)) return false;
    if (ids.length > 0) this.#connection.authIds = all;
    return true;
  }
}

function readToken(reader: JuteReader): Uint8Array | null {
  try {
    return reader.buffer();
  } catch (thrown) {
    if (!(thrown instanceof JuteError)) throw thrown;
    return null;
  }
}
