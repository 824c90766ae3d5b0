import { expect, test } from "bun:test";
import { readChanges } from "../../../cli/lib/server_data/look_back/history.ts";
import { MemoryDisk } from "../../kit/memory/memory_disk.ts";
import { dirs, logFile, pathFor } from "../../kit/storage/log_files.ts";

test("a search tells where the logs begin, and where txns are missing", () => {
  const disk = new MemoryDisk();
  disk.put(`${dirs.logs}/log.4`, logFile([4, 5]));
  // Logs overlap after a restored backup.
  disk.put(`${dirs.logs}/log.5`, logFile([5, 6]));
  disk.put(`${dirs.logs}/log.9`, logFile([9]));
  const search = (path: string, sinceMs?: number) => {
    const told: unknown[] = [];
    const onBegin = (before: number, { zxid, timeMs }: { zxid: number; timeMs: number }) =>
      told.push([before, zxid, timeMs]);
    const changes = readChanges({ disk, directory: dirs.logs, path, below: false, sinceMs, onBegin });
    return { zxids: [...changes].map(({ header }) => header.zxid), told };
  };
  expect(search(pathFor(5))).toEqual({ zxids: [5], told: [[-1, 4, 4000], [6, 9, 9000]] });
  expect(search("/none", 8000)).toEqual({ zxids: [], told: [[-1, 9, 9000]] });
  expect(search("/none", 10_000)).toEqual({ zxids: [], told: [] });
});
