import { expect, spyOn } from "bun:test";
import { slowTest } from "../../../kit/runner/quick_run.ts";
import { memoryBudget } from "../../../../src/base/memory_budget.ts";
import { nodeDisk } from "../../../../src/io/disk/node_disk.ts";
import { limitGarbage } from "../../../../src/io/process/garbage.ts";

slowTest("garbage is collected while files are read without a break, as at a start", () => {
  const mebibyte = 2 ** 20;
  using resident = spyOn(process.memoryUsage, "rss").mockReturnValue(100 * mebibyte);
  using collect = spyOn(Bun, "gc");
  const file = nodeDisk.open(process.execPath, "read");
  try {
    limitGarbage(memoryBudget(256 * mebibyte));
    expect(collect).not.toHaveBeenCalled();
    resident.mockReturnValue(250 * mebibyte);
    const part = new Uint8Array(mebibyte);
    for (let index = 0; index < 20; index++) file.readAt(part, index * mebibyte);
    expect(collect).toHaveBeenCalledTimes(1);
  } finally {
    file.close();
    limitGarbage(memoryBudget());
  }
});
