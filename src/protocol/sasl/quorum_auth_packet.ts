/**
 * The packets by which servers log in to each other with SASL (QuorumAuth, QuorumAuthPacket). On the quorum
 * port they come first, on the election port after the handshake. The side that dialled begins:
 *
 *     0  int64  magic   5f2435013501edcc
 *     8  int32  status  0 the login goes on, 1 success, -1 refused
 *     12 int32  length  -1 for no token
 *     16 ...    token
 */
const magic = new Uint8Array([0x5f, 0x24, 0x35, 0x01, 0x35, 0x01, 0xed, 0xcc]);
const headerBytes = magic.length + 8;
/** Kerberos tokens can be long: they may list all groups of a user. */
const tokenBytesMax = 64 * 1024;

/** Values of the field `status`. */
export const QuorumAuthStatus = { inProgress: 0, success: 1, error: -1 } as const;

/** The result of decoding the bytes received so far. */
export type QuorumAuthResult =
  | { readonly kind: "more" }
  /** The bytes are not a login packet: the peer is not using SASL. */
  | { readonly kind: "other" }
  | { readonly kind: "bad"; readonly reason: string }
  /** The packet is complete, and consumed the first `size` bytes. */
  | { readonly kind: "packet"; readonly status: number; readonly token: Uint8Array; readonly size: number };

/** @returns The packet, in a new buffer. */
export function encodeQuorumAuth(status: number, token: Uint8Array): Uint8Array {
  const packet = new Uint8Array(headerBytes + token.length);
  packet.set(magic);
  const view = new DataView(packet.buffer);
  view.setInt32(magic.length, status);
  view.setInt32(magic.length + 4, token.length);
  packet.set(token, headerBytes);
  return packet;
}

/** Reads the packet at the beginning of these bytes. */
export function decodeQuorumAuth(bytes: Uint8Array): QuorumAuthResult {
  for (let at = 0; at < magic.length && at < bytes.length; at++) {
    if (bytes[at] !== magic[at]) return { kind: "other" };
  }
  if (bytes.length < headerBytes) return { kind: "more" };
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  const length = Math.max(0, view.getInt32(magic.length + 4));
  if (length > tokenBytesMax) return { kind: "bad", reason: `an oversized token (${length} bytes)` };
  const size = headerBytes + length;
  if (bytes.length < size) return { kind: "more" };
  return { kind: "packet", status: view.getInt32(magic.length), token: bytes.slice(headerBytes, size), size };
}
