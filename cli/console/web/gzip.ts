/** Packs and unpacks data with gzip. */
import { concatBytes } from "../../../src/base/bytes.ts";

/** Maximum number of bytes to decompress. A small gzip file can expand to gigabytes. */
const bytesMax = 1024 * 1024;

export interface Unpacked {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** How the data was packed; null if it was not. */
  readonly packing: "gzip" | null;
  /** True if only the first part was unpacked. */
  readonly isCut: boolean;
}

export async function unpack(data: Uint8Array<ArrayBuffer>): Promise<Unpacked> {
  const asItIs: Unpacked = { bytes: data, packing: null, isCut: false };
  if (data[0] !== 0x1f || data[1] !== 0x8b) return asItIs;
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let length = 0;
  try {
    const reader = new Blob([data]).stream().pipeThrough(new DecompressionStream("gzip")).getReader();
    while (length <= bytesMax) {
      const { done, value } = await reader.read();
      if (done) return { bytes: concatBytes(chunks), packing: "gzip", isCut: false };
      chunks.push(value);
      length += value.length;
    }
    reader.cancel().catch(() => {});
  } catch {
    return asItIs;
  }
  return { bytes: concatBytes(chunks).subarray(0, bytesMax), packing: "gzip", isCut: true };
}

export async function pack(bytes: Uint8Array<ArrayBuffer>): Promise<Uint8Array<ArrayBuffer>> {
  const packed = new Blob([bytes]).stream().pipeThrough(new CompressionStream("gzip"));
  return new Uint8Array(await new Response(packed).arrayBuffer());
}
