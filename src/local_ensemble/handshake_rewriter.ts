import { concatBytes } from "../base/bytes.ts";

/**
 * The first message on an election port. It contains the sender's election address:
 *
 * | offset | size | field |
 * | --- | --- | --- |
 * | 0 | 8 | protocol version, -65536 or -65535 |
 * | 8 | 8 | id of the dialling server |
 * | 16 | 4 | length of the address |
 * | 20 | n | `host:port` of its election port |
 *
 * @see apache/zookeeper QuorumCnxManager.java, InitialMessage
 */
const headBytes = 20;
const addressBytesMax = 2048;

/**
 * Replaces the address in that message, so that the receiver connects through a proxy, too. Holds the message
 * back until it is complete, since Java expects it in one piece. Later bytes pass unchanged.
 */
export class HandshakeRewriter {
  readonly #address: () => string;
  #held: Uint8Array = new Uint8Array(0);
  #done = false;

  /** @param address Returns the address to put into the handshake. */
  constructor(address: () => string) {
    this.#address = address;
  }

  /** Processes the next chunk of the stream. @returns The bytes that can be forwarded now. */
  take(chunk: Uint8Array): Uint8Array {
    if (this.#done) return chunk;
    const held = concatBytes([this.#held, chunk]);
    this.#held = held;
    const view = new DataView(held.buffer);
    if (held.length < 8) return new Uint8Array(0);
    const version = view.getBigInt64(0);
    if (version !== -65536n && version !== -65535n) return this.#release(held);
    if (held.length < headBytes) return new Uint8Array(0);
    const length = view.getInt32(16);
    if (length < 1 || length > addressBytesMax) return this.#release(held);
    if (held.length < headBytes + length) return new Uint8Array(0);

    const address = new TextEncoder().encode(this.#address());
    view.setInt32(16, address.length);
    const rest = held.subarray(headBytes + length);
    return this.#release(concatBytes([held.subarray(0, headBytes), address, rest]));
  }

  #release(bytes: Uint8Array): Uint8Array {
    this.#done = true;
    this.#held = new Uint8Array(0);
    return bytes;
  }
}
