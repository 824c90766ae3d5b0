import { expect, test } from "bun:test";
import { SendQueue } from "../../../../src/io/network/send_queue.ts";
import { SharedCopies } from "../../../../src/tree/shared_copies.ts";

test.each([1, 7, 4096, 5000, Infinity])("copied and shared bytes keep their order, %d at a time", (step) => {
  const copies = new SharedCopies();
  const queue = new SendQueue();
  const expected: number[] = [];
  const sent: number[] = [];
  const drain = () => {
    let room = step;
    queue.drain((part) => {
      const taken = part.subarray(0, room);
      sent.push(...taken);
      room -= taken.length;
      return taken.length;
    });
    expect(queue.length).toBe(expected.length - sent.length);
  };
  [..."cscsscc"].forEach((kind, index) => {
    const bytes = Uint8Array.from({ length: index === 2 ? 4096 : 300 }, (_, at) => index + at);
    if (kind === "c") queue.push(bytes);
    else queue.pushShared(copies.add(index, bytes), index);
    expected.push(...bytes.subarray(kind === "c" ? 0 : index));
    if (index === 3) drain();
  });
  while (queue.length > 0) drain();
  expect(sent).toEqual(expected);
  expect(copies.bytes).toBe(0);
});

test("a queue that is discarded releases its shared bytes", () => {
  const copies = new SharedCopies();
  const queue = new SendQueue();
  const bytes = copies.add(1, new Uint8Array(10));
  for (const start of [0, 5]) queue.pushShared(bytes, start);
  queue.discard();
  expect([copies.bytes, copies.get(1)]).toEqual([0, undefined]);
});
