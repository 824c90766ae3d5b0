import { expect, test } from "bun:test";
import { Progress } from "../../../../../cli/lib/kit/text/progress.ts";
import { withReadProgress } from "../../../../../cli/lib/server_data/reading_progress.ts";
import { MemoryDisk } from "../../../../kit/memory/memory_disk.ts";

test("a long read shows how much of the file was read, and its line goes with the file", () => {
  const memory = new MemoryDisk();
  memory.put("/data/log.1", new Uint8Array(1000));
  let nowMs = 0;
  const shown: string[] = [];
  const disk = withReadProgress(memory, new Progress((text) => shown.push(text), () => nowMs));
  const read = (stepMs: number) => {
    const file = disk.open("/data/log.1", "read");
    for (let at = 0; at < 1000; at += 250) {
      expect(file.readAt(new Uint8Array(250), at)).toBe(250);
      nowMs += stepMs;
    }
    file.close();
    return shown.splice(0);
  };
  expect(read(10)).toEqual([]);
  nowMs = 700;
  expect(read(60)).toEqual(["\x1b[KReading log.1: 0 %\r", "\x1b[KReading log.1: 50 %\r", "\x1b[K"]);
});
