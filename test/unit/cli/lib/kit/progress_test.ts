import { describe, expect, test } from "bun:test";
import { Progress } from "../../../../../cli/lib/kit/text/progress.ts";

describe("Progress", () => {
  test("shows nothing for short work, then a line at most each 100 ms, and wipes it", () => {
    let now = 0;
    const written: string[] = [];
    const progress = new Progress((text) => written.push(text), () => now);
    progress.update(() => "early");
    now = 250;
    progress.update(() => "one");
    now = 300;
    progress.update(() => "two");
    now = 350;
    progress.update(() => "three");
    progress.clear();
    progress.clear();
    expect(written).toEqual(["\x1b[Kone\r", "\x1b[Kthree\r", "\x1b[K"]);
  });

  test("shows nothing more once it has ended", () => {
    let now = 0;
    const written: string[] = [];
    const progress = new Progress((text) => written.push(text), () => now);
    now = 250;
    progress.update(() => "one");
    progress.end();
    now = 500;
    progress.update(() => "two");
    progress.clear();
    expect(written).toEqual(["\x1b[Kone\r", "\x1b[K"]);
  });

  test("wipes nothing that was never shown", () => {
    const written: string[] = [];
    new Progress((text) => written.push(text), () => 0).clear();
    new Progress(null, () => 1e9).update(() => "x");
    expect(written).toEqual([]);
  });
});
