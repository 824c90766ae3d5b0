/**
 * Bytes that never change, and that many replies send. They exist once. Their memory is reused when the last
 * holder has released them.
 */
export interface SharedBytes {
  /** The bytes stay valid from {@link retain} until {@link release}. */
  readonly view: Uint8Array;
  readonly holders: number;
  /**
   * Lets a reply leave in one write, and so without a packet of its own for its header.
   *
   * @returns `head`, the shared bytes and `tail` in one piece, valid until the next call. Null if `head` or
   *   `tail` is too long for that.
   */
  wrapWith(head: Uint8Array, tail: Uint8Array): Uint8Array | null;
  retain(): void;
  release(): void;
}
