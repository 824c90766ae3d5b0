import { expect, test } from "bun:test";
import { ByteQueue } from "../../../src/jute/byte_queue.ts";
import { ChunkPool } from "../../../src/jute/chunk_pool.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";

test("a pool keeps no more than its limit, and makes room for a new size", () => {
  const pool = new ChunkPool(64 * 1024);
  const takeSmall = () => Array.from({ length: 100 }, () => pool.take(3000));
  const [small, large] = [takeSmall(), pool.take(10_000)];
  for (const chunk of [...small, large]) pool.returnChunk(chunk);
  expect(pool.take(16_384)).toBe(large);
  expect(takeSmall().filter((chunk) => small.includes(chunk)).length).toBe(12);
});

test("a writer with a pool uses the same buffer for each large value, and keeps to its limit", () => {
  const out = new JuteWriter(16, new ChunkPool(2 ** 20));
  const buffers = new Set<Uint8Array>();
  for (let round = 0; round < 5; round++) {
    out.int(round);
    out.raw(new Uint8Array(100_000));
    expect(out.dataView.getInt32(0)).toBe(round);
    buffers.add(out.bytes);
    out.reset(4096);
  }
  expect(buffers.size).toBe(1);
  out.bytesMax = 100_000;
  out.raw(new Uint8Array(100_000));
  expect(() => out.byte(0)).toThrow("exceeds 100000");
});

test("a queue returns its bytes in order, however they are pushed and taken", () => {
  const source = new Uint8Array(6_000_000).map((_, at) => at % 251);
  const sizes = [1, 4095, 0, 4096, 700_000, 262_144, 33];
  const queue = new ByteQueue();
  for (let step = 0, pushed = 0, taken = 0; taken < source.length; step++) {
    const next = source.subarray(pushed, pushed + sizes[step % 7]);
    queue.push(next);
    pushed += next.length;
    const stop = taken + sizes[step % 5];
    queue.drain((part) => {
      const some = part.subarray(0, stop - taken);
      expect(Buffer.compare(some, source.subarray(taken, taken += some.length))).toBe(0);
      return some.length;
    });
    expect([taken, queue.length]).toEqual([Math.min(stop, pushed), pushed - taken]);
  }
});
