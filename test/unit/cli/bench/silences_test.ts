import { describe, expect, test } from "bun:test";
import { findLongestSilence, Silences } from "../../../../cli/bench/load/silences.ts";

const lengths = (times: readonly number[]) =>
  times.flatMap((toMs, at) => at % 2 === 0 ? [] : [Math.round(toMs - times[at - 1])]);

/** For a load in which a request waits at all times. */
const longestShared = (all: number[][], fromMs?: number, toMs?: number) =>
  findLongestSilence(all, [[-Infinity, Infinity]], fromMs, toMs);

describe("Silences", () => {
  test("are the times between operations, from the start on, without very short ones", () => {
    const silences = new Silences();
    silences.end(50);
    silences.begin(100);
    for (const nowMs of [107, 107.5, 108, 138, 140]) silences.end(nowMs);
    expect(lengths(silences.times)).toEqual([7, 30, 2]);
    expect(silences.sinceMs).toBe(140);
  });

  test("are all counted if many have the same length", () => {
    const silences = new Silences();
    silences.begin(0);
    for (let turn = 1; turn <= 100_000; turn++) silences.end(turn * 3);
    const kept = lengths(silences.times);
    expect(kept.length).toBeGreaterThan(1000);
    expect(new Set(kept)).toEqual(new Set([3]));
  });

  test("are the longest ones if there are too many to keep", () => {
    const silences = new Silences();
    silences.begin(0);
    let nowMs = 0;
    for (let turn = 0; turn < 100_000; turn++) {
      silences.end(nowMs += turn === 77 ? 500 : turn % 20 === 0 ? 40 : 3);
    }
    const kept = lengths(silences.times);
    expect(kept.length).toBeLessThan(10_000);
    expect(Math.max(...kept)).toBe(500);
    expect(kept.filter((ms) => ms === 40).length).toBeGreaterThan(4_000);
  });
});

describe("a silence counts only while a request waits", () => {
  /** Each worker has its requests, in the order of their ends. */
  function measure(...workers: [sentMs: number, endMs: number, hasFailed?: true][][]): number {
    const all = workers.map((requests) => {
      const silences = new Silences();
      silences.begin(0);
      for (const [sentMs, endMs, hasFailed] of requests) {
        silences[hasFailed ? "addFailure" : "addSuccess"](sentMs, endMs);
      }
      silences.end(5000);
      return silences;
    });
    return Math.round(
      findLongestSilence(all.map(({ times }) => times), all.map(({ waitTimes }) => waitTimes)).ms,
    );
  }

  test("so not between rare requests, nor after the last one", () => {
    expect(measure([[100, 103], [810, 814], [900, 902]])).toBe(4);
    expect(measure([])).toBe(0);
  });

  test("from the first request that waits, whichever is answered first", () => {
    expect(measure([[100, 103], [900, 1000], [700, 1010]])).toBe(300);
  });

  test("but not beyond the success of another request", () => {
    expect(measure([[190, 200], [340, 350], [100, 400]])).toBe(150);
  });

  test("a lost request counts until it fails, and the rest before the next one does not", () => {
    expect(measure([[100, 130, true], [800, 810]])).toBe(40);
  });

  test("refusals count from the first to the last, however fast they come", () => {
    expect(measure([[100, 100.2, true], [400, 400.2, true], [699.8, 700, true], [900, 905]])).toBe(605);
  });

  test("but not across a success: the rest before the next failure does not count", () => {
    expect(measure([[100, 101, true], [200, 202], [900, 901, true], [910, 912]])).toBe(3);
  });

  test("a request without a reply counts until the end", () => {
    expect(measure([[100, 103], [4000, 7000, true]])).toBe(1000);
  });

  test("one worker's wait counts while the others rest, and ends with their success", () => {
    expect(measure([[100, 600]], [[10, 12]])).toBe(500);
    expect(measure([[100, 600]], [[398, 400]])).toBe(300);
  });
});

describe("the silence of several workers", () => {
  test("is the longest time in which all were silent", () => {
    expect(longestShared([]).ms).toBe(0);
    expect(longestShared([[0, 5, 10, 30]]).ms).toBe(20);
    expect(longestShared([[0, 5, 10, 30], [4, 12, 20, 28, 29, 90]]).ms).toBe(8);
    expect(longestShared([[0, 5, 10, 30], [4, 12, 20, 28], [0, 22, 27, 40]]).ms).toBe(2);
    expect(longestShared([[0, 5], [5, 9]]).ms).toBe(0);
    expect(longestShared([[0, 5], []]).ms).toBe(0);
  });

  test("may be limited to the silences that overlap a time", () => {
    expect(longestShared([[0, 50, 60, 70, 80, 200]], 55, 85)).toEqual({ fromMs: 60, ms: 10 });
    expect(longestShared([[0, 50, 60, 70, 80, 200]], 55, 100)).toEqual({ fromMs: 80, ms: 20 });
  });

  test("equals the result of a search millisecond by millisecond", () => {
    let state = 7;
    const drawn = (below: number) => (state = Math.imul(state, 1103515245) + 12345 >>> 0) % below;
    for (let round = 0; round < 200; round++) {
      const all = Array.from({ length: 1 + drawn(4) }, () => {
        const times: number[] = [];
        for (let ms = drawn(9); ms < 100; ms += 1 + drawn(9)) times.push(ms, ms += 1 + drawn(20));
        return times;
      });
      let longest = 0;
      let run = 0;
      for (let ms = 0; ms < 130; ms++) {
        const silent = all.every((times) =>
          times.some((from, at) => at % 2 === 0 && from <= ms && ms < times[at + 1])
        );
        run = silent ? run + 1 : 0;
        longest = Math.max(longest, run);
      }
      expect([all, longestShared(all).ms]).toEqual([all, longest]);
    }
  });
});
