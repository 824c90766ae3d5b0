/**
 * `bench/soak.ts` preloads this file into its servers. At SIGUSR2 a server collects its garbage, and
 * describes its heap in a file of its working directory.
 */
import { heapStats } from "bun:jsc";
import { renameSync, writeFileSync } from "node:fs";

process.on("SIGUSR2", () => {
  Bun.gc(true);
  const { heapSize, objectTypeCounts } = heapStats();
  writeFileSync("heap.tmp", JSON.stringify({ heapMb: heapSize / 1e6, objects: objectTypeCounts }));
  renameSync("heap.tmp", "heap.json");
});
