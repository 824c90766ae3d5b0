/** The runtime's checksums. They give the same unsigned results as ours, and are faster for long ranges. */
export interface NativeChecksums {
  crc32(bytes: Uint8Array, seed: number): number;
  adler32(bytes: Uint8Array): number;
}

/** Below this length our own code is faster, as it needs no new Uint8Array for the range. */
export const nativeBytesMin = 512;

/** The runtime's checksum functions; null until io/ installs them. */
export let nativeChecksums: NativeChecksums | null = null;

export function useNativeChecksums(checksums: NativeChecksums | null): void {
  nativeChecksums = checksums;
}
