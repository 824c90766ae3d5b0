import { compress } from "snappyjs";
import type { Compression } from "../../storage/file_names.ts";
import type { SnapshotPacker } from "../../storage/snapshots/snapshot_file.ts";

/** Each piece is a gzip member of its own. Every gzip reader joins them into one stream. */
const gzipPacker: SnapshotPacker = {
  header: new Uint8Array(0),
  // Load node:zlib on first use, since loading it slows startup.
  pack: (bytes) => process.getBuiltinModule("node:zlib").gzipSync(bytes, { level: 6 }),
};

/** The format of Java's SnappyOutputStream (xerial): a header, then blocks of `int length + raw snappy`. */
const snappyPacker: SnapshotPacker = {
  header: Uint8Array.of(0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0, 0, 0, 0, 1, 0, 0, 0, 1),
  pack(bytes) {
    // Pass a copy, because snappyjs ignores the offset of a view into its buffer.
    const packed = compress(bytes.slice());
    const piece = new Uint8Array(4 + packed.length);
    new DataView(piece.buffer).setInt32(0, packed.length);
    piece.set(packed, 4);
    return piece;
  },
};

/** @returns The compressor for snapshots of this format; null for no compression. */
export function packerFor(compression: Compression): SnapshotPacker | null {
  return compression === "gz" ? gzipPacker : compression === "snappy" ? snappyPacker : null;
}
