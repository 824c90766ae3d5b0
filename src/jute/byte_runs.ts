/**
 * Up to this many bytes {@link copyWords} is faster than `Uint8Array.set` with a subarray. Making the
 * subarray has a fixed cost, which only a longer copy repays.
 */
export const wordCopyMax = 224;

/** Copies `count` bytes from `source[start]` to `target[at]`. The buffers must not overlap. */
export function copyWords(
  source: DataView,
  start: number,
  count: number,
  target: DataView,
  at: number,
): void {
  let to = at;
  let from = start;
  const end = start + count;
  for (; from + 16 <= end; from += 16, to += 16) {
    target.setInt32(to, source.getInt32(from, true), true);
    target.setInt32(to + 4, source.getInt32(from + 4, true), true);
    target.setInt32(to + 8, source.getInt32(from + 8, true), true);
    target.setInt32(to + 12, source.getInt32(from + 12, true), true);
  }
  for (; from + 4 <= end; from += 4, to += 4) target.setInt32(to, source.getInt32(from, true), true);
  for (; from < end; from++, to++) target.setUint8(to, source.getUint8(from));
}

/** Like {@link copyWords}, for any number of bytes. Each buffer comes with its DataView. */
export function copyByteRange(
  source: Uint8Array,
  sourceView: DataView,
  start: number,
  count: number,
  target: Uint8Array,
  targetView: DataView,
  at: number,
): void {
  if (count <= wordCopyMax) copyWords(sourceView, start, count, targetView, at);
  else target.set(source.subarray(start, start + count), at);
}

/** Copies eight bytes from `source[start]` to `target[at]`. */
export function copyInt64(source: DataView, start: number, target: DataView, at: number): void {
  target.setInt32(at, source.getInt32(start, true), true);
  target.setInt32(at + 4, source.getInt32(start + 4, true), true);
}

/**
 * True if `count` bytes at `one[start]` and at `other[at]` are equal. Compares from the end, where paths
 * differ.
 */
export function areByteRangesEqual(
  one: DataView,
  start: number,
  other: DataView,
  at: number,
  count: number,
): boolean {
  let left = count;
  for (; left >= 4; left -= 4) {
    if (one.getInt32(start + left - 4, true) !== other.getInt32(at + left - 4, true)) return false;
  }
  for (; left > 0; left--) if (one.getUint8(start + left - 1) !== other.getUint8(at + left - 1)) return false;
  return true;
}

const nothing = new Uint8Array(0);

/**
 * Remembers the DataViews of the last two buffers, as creating a view is slow. Successive calls usually need
 * the same one, or alternate between a request and its txn.
 */
export class LastView {
  #last = withDataView(nothing);
  #before = this.#last;

  of(bytes: Uint8Array): DataView {
    const last = this.#last;
    if (bytes === last.bytes) return last.view;
    this.#last = bytes === this.#before.bytes ? this.#before : withDataView(bytes);
    this.#before = last;
    return this.#last.view;
  }
}

function withDataView(bytes: Uint8Array) {
  return { bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength) };
}
