import { expect, test } from "bun:test";
import {
  checkMemory,
  parseMaxHeapBytes,
  parseSwappedBytes,
  reportSlowFsyncs,
} from "../../../../../cli/lib/checks/machine_checks.ts";

test("the last -Xmx of a command line counts", () => {
  expect(parseMaxHeapBytes("java\0-Xmx1000m\0-Xmx2g\0org.apache.zookeeper.server.quorum.QuorumPeerMain"))
    .toBe(
      2 * 2 ** 30,
    );
  expect(parseMaxHeapBytes("java\0-Xmx512\0")).toBe(512);
  expect(parseMaxHeapBytes("zoon\0server")).toBe(0);
});

test("data that exceed the machine's memory are a warning", () => {
  const seen: string[] = [];
  checkMemory(undefined, 1e15, (_severity, text) => void seen.push(text));
  checkMemory(undefined, 1000, (_severity, text) => void seen.push(text));
  expect(seen).toHaveLength(1);
  expect(seen[0]).toStartWith("the data takes 1000 TB of memory");
});

test("a slow disk is judged by its median, and the advice depends on what shares it", () => {
  const seen: string[] = [];
  const add = (_severity: string, text: string, advice: string) => void seen.push(`${text} → ${advice}`);
  reportSlowFsyncs([1, 2, 500], true, "/log", add);
  reportSlowFsyncs([30, 20, 40], true, "/log", add);
  reportSlowFsyncs([30, 20, 40], false, "/log", add);
  expect(seen).toEqual([
    "the disk is slow: an fsync takes 30.0 ms, and snapshots and txn log share it → put dataLogDir on a device of its own",
    "the disk is slow: an fsync takes 30.0 ms → use a faster device for dataLogDir",
  ]);
});

test("swapped memory is read from the system's status", () => {
  expect(parseSwappedBytes("VmRSS:\t  100 kB\nVmSwap:\t   20480 kB\n")).toBe(20_480 * 1024);
  expect(parseSwappedBytes("")).toBe(0);
});
