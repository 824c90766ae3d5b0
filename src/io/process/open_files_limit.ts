/** The limit on open files (`ulimit -n`), on Linux. */
import { loadLibcFunction } from "./libc.ts";
import { readSystemFile } from "./system_file.ts";

const openFiles = 7; // RLIMIT_NOFILE

/** @returns Each is -1 if it is not known. */
export function readOpenFilesLimits(): { soft: number; hard: number } {
  const [, soft = -1, hard = -1] =
    /^Max open files\s+(\d+)\s+(\d+)/m.exec(readSystemFile("/proc/self/limits")) ?? [];
  return { soft: Number(soft), hard: Number(hard) };
}

/**
 * Raises the soft limit, which is often 1024, to the hard limit. The runtime does so by itself with glibc, as
 * Java does. With musl it can leave the soft limit as it is.
 */
export function raiseOpenFilesLimit(): void {
  const { soft, hard } = readOpenFilesLimits();
  if (soft >= hard) return;
  const limits = BigUint64Array.of(BigInt(hard), BigInt(hard));
  loadLibcFunction("setrlimit")?.(openFiles, new Uint8Array(limits.buffer));
}
