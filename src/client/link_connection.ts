import type { Socket, SocketEvents } from "../base/network.ts";
import { FrameSplitter } from "../jute/frame.ts";
import { JuteError, JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import {
  type ConnectRequest,
  type ConnectResponse,
  decodeConnectResponse,
  encodeConnectRequest,
} from "../protocol/connect.ts";
import { OpCode } from "../protocol/op_code.ts";
import { noSession } from "../protocol/session_id.ts";
import { describeTlsError } from "../tls/library_error.ts";
import { formatServer } from "./connection_string.ts";
import { explainEarlyClose } from "./dial_problem.ts";
import { SaslLogin, type SaslLoginHost } from "./sasl_login.ts";
import type { SessionLink } from "./session_link.ts";
import type { Attempt } from "./session_machine.ts";
import type { SaslMechanism } from "./types.ts";

/** The clients that have already printed the warning about an oversized reply. */
const warnedOwners = new WeakSet<SessionLink>();

/**
 * One connection to a server. It cuts the received bytes into frames and gives each to the part that waits
 * for it: first the ConnectResponse, then the replies to a login if there is one, then the replies to
 * requests. Once it is dropped, it tells the session machine nothing more.
 */
export class LinkConnection implements SocketEvents, SaslLoginHost {
  readonly #attempt: Attempt;
  readonly #owner: SessionLink;
  readonly #dialing = new AbortController();
  readonly #splitter: FrameSplitter;
  #socket: Socket | null = null;
  #hasConnectResponse = false;
  #hasAskedForNewSession = false;
  /** Handles the replies until the server has accepted the login. */
  #login: SaslLogin | null = null;
  #dropped = false;
  /** True while the socket still has unsent bytes. */
  blocked = false;

  constructor(owner: SessionLink, attempt: Attempt, replyBytesMax: number) {
    this.#attempt = attempt;
    this.#owner = owner;
    this.#splitter = new FrameSplitter(replyBytesMax);
  }

  /** Aborts if the connection is dropped before it is open. */
  get dialSignal(): AbortSignal {
    return this.#dialing.signal;
  }

  open(socket: Socket): SocketEvents {
    this.#socket = socket;
    if (this.#dropped) socket.destroy();
    else this.#owner.drive((machine, nowMs) => machine.onDialed(nowMs, this.#attempt));
    return this;
  }

  write(bytes: Uint8Array): void {
    if (this.#socket !== null) this.blocked = this.#socket.write(bytes) > 0;
  }

  writeConnectRequest(request: ConnectRequest): void {
    this.#hasAskedForNewSession = request.sessionId === noSession;
    this.#writeFrame((writer) => encodeConnectRequest(writer, request));
  }

  logIn(mechanism: SaslMechanism): void {
    this.#login = new SaslLogin(this);
    this.#login.begin(mechanism, this.#attempt.server.host);
  }

  /** Dialling has failed, the connection has ended, or the server broke the protocol. */
  end(reason: string, cause?: string): void {
    if (this.#dropped) return;
    this.#owner.hangUp(this.#attempt);
    this.#owner.drive((machine, nowMs) => machine.onConnectionClosed(reason, nowMs, this.#attempt, cause));
  }

  drop(): void {
    if (this.#hasAskedForNewSession && !this.#hasConnectResponse && !this.#dropped) {
      // The server may still open the session. Close it, or it would stay there until it expires.
      this.#writeFrame((writer) => {
        writer.int(1);
        writer.int(OpCode.closeSession);
      });
    }
    this.#dropped = true;
    if (this.#socket === null) this.#dialing.abort();
    else this.#socket.destroy();
  }

  #writeFrame(encode: (writer: JuteWriter) => void): void {
    const writer = new JuteWriter(64);
    writer.int(0);
    encode(writer);
    writer.intAt(0, writer.length - 4);
    this.write(writer.view());
  }

  // Callbacks of the SASL login.

  send(frame: Uint8Array): void {
    if (!this.#dropped) this.write(frame);
  }

  onLoggedIn(): void {
    if (this.#dropped) return;
    this.#login = null;
    this.#owner.drive((machine, nowMs) => machine.onLoggedIn(nowMs));
  }

  onLoginRefused(reason: string): void {
    if (!this.#dropped) this.#owner.machine.onAuthFailed(`${formatServer(this.#attempt.server)} ${reason}`);
  }

  /**
   * A client that never had a session ends here: it may lack a Kerberos ticket. Other clients keep trying,
   * since the KDC may be back soon.
   */
  onNoToken(reason: string): void {
    // Deferred: this may run inside the session machine's `logIn` effect, which must not re-enter it.
    this.#owner.environment.clock.endOfTurn(() => {
      if (this.#owner.state === "connecting") this.onLoginRefused(reason);
      else this.end(reason);
    });
  }

  onBrokenLogin(reason: string): void {
    this.end(reason);
  }

  // Callbacks of the socket.

  onData(bytes: Uint8Array): void {
    if (this.#dropped) return;
    this.#owner.onHeard();
    this.#splitter.push(bytes, this);
  }

  onDrain(): void {
    this.blocked = false;
    if (!this.#dropped) this.#owner.flush();
  }

  onClose(error: Error | null): void {
    const cause = this.#hasConnectResponse ? undefined : explainEarlyClose(error, this.#owner.usesTls);
    this.end(error === null ? "the server closed it" : describeTlsError(error), cause);
  }

  // Callbacks of the frame splitter.

  /** @returns False to stop receiving frames. */
  onFrame(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#login !== null) {
      this.#login.onReply(bytes, start, end);
    } else if (this.#hasConnectResponse) {
      const broken = this.#owner.pipe.onFrame(bytes, start, end);
      if (broken !== null) this.end(broken);
    } else {
      this.#hasConnectResponse = true;
      this.#onConnectResponse(new JuteReader(bytes, start, end));
    }
    return !this.#dropped;
  }

  onBadLength(length: number): void {
    if (length < 0 || !this.#hasConnectResponse) {
      return this.end(`the server does not speak ZooKeeper's protocol: invalid frame length ${length}`);
    }
    const reason = `a reply of ${length} bytes is larger than replyBytesMax allows`;
    // Warn here: a recipe sees only a lost connection, and would keep retrying silently.
    if (!warnedOwners.has(this.#owner)) {
      this.#owner.environment.warn?.(`The client disconnects each time ${reason}. Raise replyBytesMax`);
    }
    warnedOwners.add(this.#owner);
    this.end(reason);
  }

  #onConnectResponse(reader: JuteReader): void {
    let response: ConnectResponse;
    try {
      response = decodeConnectResponse(reader);
    } catch (error) {
      if (!(error instanceof JuteError)) throw error;
      return this.end(`the server does not speak ZooKeeper's protocol: ${error.message}`);
    }
    this.#owner.drive((machine, nowMs) => machine.onConnectResponse(response, nowMs, this.#attempt));
  }
}
