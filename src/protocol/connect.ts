import type { JuteReader } from "../jute/reader.ts";
import type { JuteWriter } from "../jute/writer.ts";
import { noSession, type SessionId } from "./session_id.ts";
import type { Zxid } from "./zxid.ts";

/** The first frame that a client sends on a connection. */
export interface ConnectRequest {
  readonly protocolVersion: number;
  /** Newest zxid that the client has seen. */
  readonly lastZxidSeen: Zxid;
  readonly timeoutMs: number;
  /** The session to continue; 0n asks for a new session. */
  readonly sessionId: SessionId;
  readonly password: Uint8Array;
  /** The client accepts a read-only server. Null if the field is absent (old clients, go-zk). */
  readonly readOnly: boolean | null;
}

/**
 * Protocol versions with which ClickHouse asks for another form of frames, and its setting for each.
 * ClickHouse Keeper knows them. All other clients send version 0.
 */
const otherFrames: ReadonlyMap<number, string> = new Map([
  [10, "use_compression"],
  [11, "use_xid_64"],
  [12, "pass_opentelemetry_tracing_context"],
]);

/**
 * Must be called before {@link decodeConnectRequest}, since versions 11 and 12 put bytes between its fields.
 *
 * @returns The setting of ClickHouse that asks for other frames than ZooKeeper's; undefined if the client
 *   does not.
 */
export function findUnsupportedFraming(reader: JuteReader): string | undefined {
  return reader.remaining < 4 ? undefined : otherFrames.get(reader.dataView.getInt32(reader.position));
}

/** The reply to a {@link ConnectRequest}. */
export interface ConnectResponse {
  /** Granted timeout. 0 means that the session has expired. */
  readonly timeoutMs: number;
  readonly sessionId: SessionId;
  /** The session's password, 16 bytes. */
  readonly password: Uint8Array;
  /** The read-only flag. Null omits the field, for a client that did not send it. */
  readonly readOnly: boolean | null;
}

/** @throws {JuteError} If the frame is too short. */
export function decodeConnectRequest(reader: JuteReader): ConnectRequest {
  const protocolVersion = reader.int();
  const lastZxidSeen = reader.longNumber();
  const timeoutMs = reader.int();
  const sessionId = reader.long();
  const password = decodePassword(reader);
  const readOnly = reader.remaining > 0 ? reader.bool() : null;
  return { protocolVersion, lastZxidSeen, timeoutMs, sessionId, password, readOnly };
}

/** Writes the request without the length of the frame. */
export function encodeConnectRequest(writer: JuteWriter, request: ConnectRequest): void {
  writer.int(request.protocolVersion);
  writer.longNumber(request.lastZxidSeen);
  writer.int(request.timeoutMs);
  writer.long(request.sessionId);
  writer.buffer(request.password);
  if (request.readOnly !== null) writer.bool(request.readOnly);
}

/** @throws {JuteError} If the frame is too short. */
export function decodeConnectResponse(reader: JuteReader): ConnectResponse {
  reader.int();
  const timeoutMs = reader.int();
  const sessionId = reader.long();
  const password = decodePassword(reader);
  const readOnly = reader.remaining > 0 ? reader.bool() : null;
  return { timeoutMs, sessionId, password, readOnly };
}

/** Writes the response as a whole frame, with its length. */
export function encodeConnectResponse(writer: JuteWriter, response: ConnectResponse): void {
  const at = writer.length;
  writer.int(0);
  writer.int(0);
  writer.int(response.timeoutMs);
  writer.long(response.sessionId);
  writer.buffer(response.password);
  if (response.readOnly !== null) writer.bool(response.readOnly);
  writer.intAt(at, writer.length - at - 4);
}

/** @returns The reply if the session is unknown, expired or closing, or the password is wrong. */
export function makeInvalidSessionResponse(readOnly: boolean | null): ConnectResponse {
  return { timeoutMs: 0, sessionId: noSession, password: new Uint8Array(16), readOnly };
}

/**
 * @returns A copy, as the received bytes are reused. (`slice()` of a Node Buffer would be a view.) Null
 *   becomes 16 zero bytes.
 */
function decodePassword(reader: JuteReader): Uint8Array {
  const bytes = reader.buffer();
  return bytes === null ? new Uint8Array(16) : new Uint8Array(bytes);
}
