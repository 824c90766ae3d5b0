import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { NewFile } from "../../../../../cli/data/backup/new_file.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test("a backup pauses after each 256 KB, so that a server on the same disk gets its turn", async () => {
  const directory = makeTempDir();
  const umask = spyOn(process, "umask").mockReturnValue(0);
  const once = spyOn(process, "once").mockReturnValue(process);
  // Other test files share this process, and a loop of theirs may still be sleeping.
  const realSleep = Bun.sleep;
  let pauses = 0;
  const sleep = spyOn(Bun, "sleep").mockImplementation((ms) => {
    if (new Error().stack!.includes("new_file.ts")) pauses++;
    return realSleep(ms);
  });
  try {
    const file = new NewFile(join(directory, "backup"));
    for (let chunks = 0; chunks < 9; chunks++) await file.write(new Uint8Array(64 * 1024));
    expect([pauses, await file.finish()]).toEqual([2, 9 * 64 * 1024]);
  } finally {
    for (const spy of [umask, once, sleep]) spy.mockRestore();
  }
});
