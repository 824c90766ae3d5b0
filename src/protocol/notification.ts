/**
 * What servers send each other on the election port: a handshake on each connection, then notifications.
 *
 * A notification, big-endian, after an int32 length that `FrameSplitter` has taken off:
 *
 *     0  int32  state          0 LOOKING, 1 FOLLOWING, 2 LEADING, 3 OBSERVING
 *     4  int64  leader         the proposed server
 *    12  int64  zxid           its newest zxid
 *    20  int64  electionEpoch  the sender's round
 *    28  int64  peerEpoch      the proposed server's epoch
 *    36  int32  version        2 at present
 *    40  int32  configLength   only when version > 1
 *    44  ...    config         UTF-8 text of the sender's committed configuration
 *
 * Zoon's servers add this, and others ignore it:
 *
 *    int64   sender  what a server without usable data knows of it, see {@link SenderData};
 *                    -3 from all others
 *    int32   unused  always 0
 *    ...     the sender's data, see data_summary.ts
 *
 * Old servers send less. Both forms count as version 0 (FastLeaderElection.Messenger):
 * - 28 bytes: no peerEpoch. It is the epoch of the zxid.
 * - 40 bytes: the last 4 mean nothing.
 *
 * The handshake, from the side that dialled. The other side sends none:
 *
 *     0  int64  protocol       -65536: one address; -65535: several, joined by "|";
 *                              >= 0: the sid, and nothing follows
 *     8  int64  sid            id of the dialling server; 2^63 - 1 for an observer without one
 *    16  int32  addressLength  1 to 2048
 *    20  ...    address        "host:port" of the dialling side's election port
 *
 * (QuorumCnxManager.InitialMessage)
 */
import { formatHostAndPort } from "../base/host.ts";
import { isWildcard } from "../quorum/membership.ts";
import { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { type DataSummary, readDataSummary, writeDataSummary } from "./data_summary.ts";
import { epochOf, type Zxid } from "./zxid.ts";

/** A server's state in elections (ServerState). */
export type PeerState = "LOOKING" | "FOLLOWING" | "LEADING" | "OBSERVING";

const statesByNumber: readonly PeerState[] = ["LOOKING", "FOLLOWING", "LEADING", "OBSERVING"];

/** Version of the notifications that Zoon sends. */
export const notificationVersion = 2;

/** Java's Long.MIN_VALUE, exact as a number. Observers put it in their votes. */
export const longMin = -0x8000000000000000;

/**
 * Election rounds start again from 0 at this number. Without the limit, one forged notification with the
 * largest number would leave no number for the next round. No ensemble gets near it by itself.
 */
export const roundLimit = 2 ** 52;

/**
 * What a server without usable data knows of the data that it had. On the wire it is one number: the zxid, -1
 * if that is unknown, or -2 for a server that may be new.
 */
export interface SenderData {
  /** Upper bound of the zxids that the sender has acknowledged; null if unknown. */
  readonly acknowledgedMax: Zxid | null;
  /** True if the sender's disk is empty, so it may belong to a new ensemble. */
  readonly isNew: boolean;
}

const unknownData = -1;
const newServer = -2;
const usableData = -3;

/** A server's vote and state. All numbers are int64 on the wire, and exact up to 2^53. */
export interface Notification {
  readonly state: PeerState;
  /** The server that the sender votes for, or follows. */
  readonly leader: number;
  /** Newest zxid of the server voted for; -1 if its database cannot be trusted. */
  readonly zxid: number;
  /** The round of the vote (logicalclock). */
  readonly electionEpoch: number;
  /** Epoch of the server voted for. For an elected leader, the epoch that it leads. */
  readonly peerEpoch: number;
  /** Version of the notification: 0 from servers before 3.4.6. From 2 on, a configuration follows. */
  readonly version: number;
  /** The sender's committed configuration as text, unchecked; null if it sent none. */
  readonly configText: string | null;
  /** The state of the sender's data. Sent only by a server that has no usable data. */
  readonly sender?: SenderData;
  readonly data?: DataSummary;
}

const writer = new JuteWriter(512);
const reader = new JuteReader();
const utf8 = new TextEncoder();
const utf8Text = new TextDecoder("utf-8", { ignoreBOM: true });

/** @returns A notification without its length field, in a new buffer. */
export function encodeNotification(notification: Notification): Uint8Array {
  writer.reset(4096);
  writer.int(statesByNumber.indexOf(notification.state));
  writeLong(notification.leader);
  writeLong(notification.zxid);
  writeLong(notification.electionEpoch);
  writeLong(notification.peerEpoch);
  writer.int(notification.version);
  if (notification.version > 1) {
    writer.string(notification.configText ?? "");
    const { sender, data } = notification;
    if (sender !== undefined || data !== undefined) {
      writeLong(sender === undefined ? usableData : encodeSenderData(sender));
      writer.int(0);
    }
    if (data !== undefined) writeDataSummary(writer, data);
  }
  return writer.view().slice();
}

function encodeSenderData({ acknowledgedMax, isNew }: SenderData): number {
  return isNew ? newServer : acknowledgedMax ?? unknownData;
}

function decodeSenderData(number: number): SenderData | undefined {
  if (number < newServer) return undefined;
  return { acknowledgedMax: number < 0 ? null : number, isNew: number === newServer };
}

/**
 * Reads a notification without its length.
 *
 * @returns Null if it must be ignored: it is cut off, or its state, configuration length or round is
 *   impossible. Round -1 is valid: the leader was designated by a reconfiguration.
 */
export function decodeNotification(bytes: Uint8Array, start = 0, end = bytes.length): Notification | null {
  const length = end - start;
  // The only valid length below 40 bytes is 28 (ZOOKEEPER-3769).
  if (length !== 28 && length < 40) return null;
  reader.reset(bytes, start, end);
  const state = statesByNumber[reader.int()] as PeerState | undefined;
  const leader = reader.longNumber();
  const zxid = reader.longNumber();
  const electionEpoch = reader.longNumber();
  if (state === undefined || electionEpoch < -1 || electionEpoch >= roundLimit) return null;
  const old = { state, leader, zxid, electionEpoch, version: 0, configText: null };
  if (length === 28) return { ...old, peerEpoch: epochOf(zxid) };
  const peerEpoch = reader.longNumber();
  if (length === 40) return { ...old, peerEpoch };
  const version = reader.int();
  if (version <= 1) return { ...old, peerEpoch, version };
  if (reader.remaining < 4) return null;
  const configLength = reader.int();
  if (configLength < 0 || configLength > reader.remaining) return null;
  const configText = utf8Text.decode(bytes.subarray(reader.position, reader.position + configLength));
  reader.reset(bytes, reader.position + configLength, end);
  const sender = reader.remaining < 8 ? undefined : decodeSenderData(reader.longNumber());
  const data = reader.remaining >= 4 && reader.int() === 0 ? readDataSummary(reader) : undefined;
  return { ...old, peerEpoch, version, configText, ...(sender && { sender }), ...(data && { data }) };
}

/**
 * Writes an int64. Reading rounds the largest ones up to 2^63, which does not fit: they become 2^63 - 1
 * again.
 */
function writeLong(value: number): void {
  if (value >= 0x8000000000000000) writer.long(0x7fffffffffffffffn);
  else writer.longNumber(value);
}

/** An address at which a server accepts election connections. */
export interface ElectionAddress {
  /** Host name or address; an IPv6 address has no brackets. */
  readonly host: string;
  readonly port: number;
}

/** The first message on an election connection. It identifies the server that dialled. */
export interface Handshake {
  /** The sender's server id. Undefined for an observer without one. */
  readonly sid: number | undefined;
  /** The sender's election addresses. May be empty, since wildcard addresses are left out. */
  readonly addresses: readonly ElectionAddress[];
}

/** The result of decoding the handshake bytes received so far. */
export type HandshakeResult =
  | { readonly kind: "more" }
  /** The bytes are not a valid handshake: the connection cannot be used. */
  | { readonly kind: "bad"; readonly reason: string }
  /** The handshake is complete, and consumed the first `size` bytes. */
  | { readonly kind: "done"; readonly handshake: Handshake; readonly size: number };

const oneAddress = -65536n;
const severalAddresses = -65535n;
const anonymousSid = 0x7fffffffffffffffn;
const addressBytesMax = 2048;

/**
 * The first bytes of a TLS handshake. As a pre-3.5 server id they would exceed 10^18, so they are
 * unambiguous.
 */
const tlsStart = [0x16, 3] as const;
const speaksTls = "the other server speaks TLS, and this port does not (portUnification, sslQuorum)";

export const handshakeBytesMax = 20 + addressBytesMax;

/**
 * Writes the handshake. Send it in one write: Java's servers read the address with a single read.
 *
 * @param addresses This server's election addresses, at least one. Servers before 3.6 do not understand more
 *   than one (ZOOKEEPER-3720).
 */
export function encodeHandshake(sid: number, addresses: readonly ElectionAddress[]): Uint8Array {
  const text = utf8.encode(addresses.map(({ host, port }) => formatHostAndPort(host, port)).join("|"));
  writer.reset(4096);
  writer.long(addresses.length > 1 ? severalAddresses : oneAddress);
  writer.longNumber(sid);
  writer.buffer(text);
  return writer.view().slice();
}

/** @param bytes All bytes received so far. If the result is "more", call again when more have arrived. */
export function decodeHandshake(bytes: Uint8Array): HandshakeResult {
  if (bytes.length < 8) return { kind: "more" };
  if (bytes[0] === tlsStart[0] && bytes[1] === tlsStart[1]) return { kind: "bad", reason: speaksTls };
  reader.reset(bytes);
  const protocol = reader.long();
  // Servers before 3.5 send their sid and nothing else.
  if (protocol >= 0n) return finishHandshake(protocol, [], 8);
  if (protocol !== oneAddress && protocol !== severalAddresses) {
    return { kind: "bad", reason: `unknown protocol version ${protocol}` };
  }
  if (bytes.length < 20) return { kind: "more" };
  const sid = reader.long();
  const length = reader.int();
  if (length <= 0 || length > addressBytesMax) {
    return { kind: "bad", reason: `invalid address length ${length}` };
  }
  if (reader.remaining < length) return { kind: "more" };
  const text = utf8Text.decode(bytes.subarray(20, 20 + length));
  const addresses: ElectionAddress[] = [];
  for (const word of text.split("|")) {
    const address = parseAddress(word);
    if (address === undefined) return { kind: "bad", reason: `invalid address ${JSON.stringify(word)}` };
    if (!isWildcard(address.host)) addresses.push(address);
  }
  return finishHandshake(sid, addresses, 20 + length);
}

function finishHandshake(sid: bigint, addresses: readonly ElectionAddress[], size: number): HandshakeResult {
  if (sid === anonymousSid) return { kind: "done", handshake: { sid: undefined, addresses }, size };
  const number = Number(sid);
  if (!Number.isSafeInteger(number) || number < 0) return { kind: "bad", reason: `invalid server id ${sid}` };
  return { kind: "done", handshake: { sid: number, addresses }, size };
}

function parseAddress(text: string): ElectionAddress | undefined {
  const parts = /^(?:\[([^\]]+)\]|([^:[\]]+)):([0-9]{1,5})$/.exec(text);
  if (parts === null) return undefined;
  const port = Number(parts[3]);
  return port > 65535 ? undefined : { host: parts[1] ?? parts[2], port };
}
