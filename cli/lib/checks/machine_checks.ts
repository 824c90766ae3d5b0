import { statSync } from "node:fs";
import { performance } from "node:perf_hooks";
import { join } from "node:path";
import { ignoreDiskError } from "../../../src/base/disk.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { memoryLimit } from "../../../src/io/process/memory_limit.ts";
import { loadLibcFunction } from "../../../src/io/process/libc.ts";
import { lockName, missingLocks, missingLockWarning, systemLine } from "../../../src/storage/data_lock.ts";
import { formatBytes } from "../kit/text/quantities.ts";
import type { AddFinding } from "../status/finding.ts";
import { readSystemFile } from "../../../src/io/process/system_file.ts";
import { findExistingAncestor } from "../kit/files/emptied_directory.ts";

const fsyncsMeasured = 40;
const fsyncsMeasuredMs = 1000;
/** Above this median fsync time, writes are slow, and leaders lose their followers under load. */
const slowFsyncMs = 10;

/** Measures how long the disk of the txn log takes for a small write. */
export function checkDiskSpeed({ storage: { dataDir, dataLogDir } }: ServerConfig, add: AddFinding): void {
  const times = measureFsyncs(dataLogDir);
  if (times.length === 0) return;
  const isShared = statSync(findExistingAncestor(dataDir)).dev === statSync(dataLogDir).dev;
  reportSlowFsyncs(times, isShared, dataLogDir, add);
}

/**
 * Warns if the median fsync is slow.
 *
 * @param times Durations of small fsynced writes, in ms.
 * @param isShared True if the snapshots are on the same device as the txn log.
 */
export function reportSlowFsyncs(
  times: readonly number[],
  isShared: boolean,
  dataLogDir: string,
  add: AddFinding,
): void {
  const median = times.toSorted((a, b) => a - b)[times.length >> 1];
  if (median <= slowFsyncMs) return;
  const sharing = isShared ? ", and snapshots and txn log share it" : "";
  add(
    "warning",
    `the disk is slow: an fsync takes ${median.toFixed(1)} ms${sharing}`,
    isShared ? "put dataLogDir on a device of its own" : "use a faster device for dataLogDir",
    dataLogDir,
  );
}

/** @returns Times of small writes in ms; none if the directory cannot be written. */
function measureFsyncs(directory: string): number[] {
  const path = join(directory, `.zoon-doctor.${process.pid}`);
  const times: number[] = [];
  ignoreDiskError(() => {
    const file = nodeDisk.open(path, "exclusive");
    try {
      const bytes = new Uint8Array(512);
      const end = performance.now() + fsyncsMeasuredMs;
      for (let index = 0; index < fsyncsMeasured && performance.now() < end; index++) {
        const begin = performance.now();
        file.writeAt(bytes, index * bytes.length);
        file.fsync();
        times.push(performance.now() - begin);
      }
    } finally {
      file.close();
      nodeDisk.remove(path);
    }
  });
  return times;
}

/**
 * Reports a server that lacks the system's lock of its directories. If none runs, it judges by this process.
 *
 * @param pid The server's process, if it runs.
 */
export function checkLock({ storage }: ServerConfig, pid: number | undefined, add: AddFinding): void {
  const { "no ffi": noFfi, unsupported } = missingLocks;
  for (const directory of new Set([storage.dataDir, storage.dataLogDir])) {
    const report = (reason: string, advice: string) =>
      add("warning", `${missingLockWarning}: ${reason}`, advice, directory);
    // Apache's servers write no lock file.
    const lines = readSystemFile(join(directory, lockName)).split("\n");
    if (pid === undefined) {
      if (process.platform !== "win32" && !loadLibcFunction("flock")) report(noFfi.reason, noFfi.remedy);
    } else if (Number.parseInt(lines[0]) === pid && !lines.includes(systemLine)) {
      report(
        `either ${noFfi.reason}, or ${unsupported.reason}`,
        `process ${pid} gives the reason and the remedy at the start of its log`,
      );
    }
  }
}

/** Fraction of the machine's memory that the data may use. */
const memoryPart = 0.7;
/** Less swap than this is not reported: the system swaps out a few pages of any idle process. */
const swapBytesMin = 16e6;

/**
 * Checks that the data fits into memory, and that a running server is not swapped out.
 *
 * @param treeBytes Size of the data in memory; 0 if it is not known.
 */
export function checkMemory(pid: number | undefined, treeBytes: number, add: AddFinding): void {
  const memory = memoryLimit();
  if (treeBytes > memoryPart * memory) {
    add(
      "warning",
      `the data takes ${formatBytes(treeBytes)} of memory, out of ${formatBytes(memory)}`,
      "give this machine or container more memory",
    );
  }
  if (pid === undefined) return;
  const swapped = parseSwappedBytes(readSystemFile(`/proc/${pid}/status`));
  if (swapped > swapBytesMin) {
    add(
      "warning",
      `the server (process ${pid}) has ${formatBytes(swapped)} swapped out, ` +
        "and stalls when it accesses that memory",
      "run swapoff -a, or add memory",
    );
  }
  const heap = parseMaxHeapBytes(readSystemFile(`/proc/${pid}/cmdline`));
  if (heap > memory) {
    add(
      "error",
      `the Java heap may grow to ${formatBytes(heap)}, and the machine has ${formatBytes(memory)}`,
      "a smaller -Xmx (ZK_SERVER_HEAP, in MB)",
    );
  }
}

/**
 * @param status The text of /proc/PID/status.
 * @returns The number of bytes of the process that are swapped out.
 */
export function parseSwappedBytes(status: string): number {
  return Number(/^VmSwap:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024;
}

/** @returns The value of the last `-Xmx` of a command line; 0 without one. */
export function parseMaxHeapBytes(commandLine: string): number {
  const units: Readonly<Record<string, number>> = { "": 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30 };
  const [, digits = "0", unit = ""] = [...commandLine.matchAll(/(?:^|\0)-Xmx(\d+)([kmg]?)/gi)].at(-1) ?? [];
  return Number(digits) * units[unit.toLowerCase()];
}
