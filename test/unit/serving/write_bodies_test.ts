import { expect, test } from "bun:test";
import { JuteReader } from "../../../src/jute/reader.ts";
import { type ClientRequest, makeInternalSync } from "../../../src/serving/client_request.ts";
import { WriteBodies } from "../../../src/serving/write_bodies.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

function keep(bodies: WriteBodies, bytes: number, fill: number): ClientRequest {
  const request = makeInternalSync();
  bodies.keep(request, new JuteReader(new Uint8Array(bytes).fill(fill)));
  return request;
}

slowTest("a body stays as it is until its write is answered, in whatever order that happens", () => {
  const bodies = new WriteBodies();
  const pending: [ClientRequest, Uint8Array][] = [];
  for (let count = 0; count < 2000; count++) {
    const bytes = [0, 100, 30_000, 70_000, 131_072, 200_000, 9000][count % 7];
    pending.push([keep(bodies, bytes, count), new Uint8Array(bytes).fill(count)]);
    while (pending.length > count % 11) {
      const [[request, body]] = pending.splice(count % pending.length, 1);
      expect(Buffer.compare(request.keptBody, body)).toBe(0);
      bodies.release(request);
    }
  }
});

test("the last body in a buffer is not overwritten", () => {
  const bodies = new WriteBodies();
  const [first, last] = [keep(bodies, 100, 1), keep(bodies, 100, 2)];
  bodies.release(first);
  keep(bodies, 200, 3);
  expect(last.keptBody).toEqual(new Uint8Array(100).fill(2));
});

test("a steady stream of writes needs two buffers", () => {
  const bodies = new WriteBodies();
  const buffers = new Set<unknown>();
  const pending: ClientRequest[] = [];
  for (let count = 0; count < 5000; count++) {
    pending.push(keep(bodies, 1000, count));
    buffers.add(pending.at(-1)!.keptIn!.chunk);
    if (pending.length > 50) bodies.release(pending.shift()!);
  }
  expect(buffers.size).toBe(2);
});
