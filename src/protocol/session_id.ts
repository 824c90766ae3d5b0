/** A session's id: a signed 64-bit number, as on the wire. */
export type SessionId = bigint;

/** The session id that a client sends to ask for a new session. */
export const noSession: SessionId = 0n;

/**
 * @param serverId Its low byte becomes the id's top byte, so that no two servers assign the same id.
 *   Standalone uses 1.
 * @param nowMs Time in ms since 1970.
 * @returns The first session id of a server. Each further id is one higher.
 *   (SessionTrackerImpl.initializeNextSessionId)
 */
export function firstSessionId(serverId: number, nowMs: number): SessionId {
  const shifted = BigInt.asUintN(64, BigInt.asIntN(64, BigInt(Math.floor(nowMs)) << 24n)) >> 8n;
  const id = BigInt.asIntN(64, shifted | (BigInt(serverId & 0xff) << 56n));
  return id === containerOwner ? id + 1n : id;
}

/** The ephemeralOwner of container znodes. No session has this id (EphemeralType.CONTAINER). */
export const containerOwner = -0x8000000000000000n;

const multiplier = 0x5deece66dn;
const mask48 = (1n << 48n) - 1n;

/**
 * The password of a session. Every server computes it from the id, so none stores it. It is not secret: it
 * only prevents that a client with a wrong id takes over another's session.
 *
 * @returns 16 bytes: java.util.Random seeded with the id xor 0xB3415C00 (ZooKeeperServer.generatePasswd).
 */
export function sessionPassword(id: SessionId): Uint8Array {
  const password = new Uint8Array(16);
  let state = ((BigInt.asUintN(64, id) ^ 0xb3415c00n) ^ multiplier) & mask48;
  for (let at = 0; at < 16; at += 4) {
    state = (state * multiplier + 0xbn) & mask48;
    const word = Number((state >> 16n) & 0xffffffffn);
    password[at] = word;
    password[at + 1] = word >>> 8;
    password[at + 2] = word >>> 16;
    password[at + 3] = word >>> 24;
  }
  return password;
}

/** @returns The high and low halves of a session id, as signed 32-bit numbers. */
export function sessionIdHalves(id: SessionId): [high: number, low: number] {
  return [Number(BigInt.asIntN(32, id >> 32n)), Number(BigInt.asIntN(32, id))];
}

/** @returns `0x` and the id's 64 bits in lower-case hexadecimal, as logs and four-letter words show it. */
export function sessionIdToHex(id: SessionId): string {
  return `0x${BigInt.asUintN(64, id).toString(16)}`;
}

/** Reads what {@link sessionIdToHex} prints. @returns Null for other text. */
export function parseSessionId(text: string): SessionId | null {
  return /^\s*0x[\da-f]{1,16}\s*$/i.test(text) ? BigInt.asIntN(64, BigInt(text)) : null;
}
