import { streamStdin } from "../../../src/io/disk/read_input.ts";

const aheadBytesMax = 8 * 1024 * 1024;

interface Arrival {
  readonly chunk: Uint8Array;
  readonly arrivedMs: number;
}

/**
 * Reads a script from standard input. A pipe is read ahead, so that the lines of a fast writer have arrived
 * long before they run. They can then share one read of a parent's ACL.
 *
 * @param onChunk Is called before each chunk of a pipe, with the `performance.now()` of its arrival.
 */
export async function* streamScript(onChunk: (arrivedMs: number) => void): AsyncGenerator<Uint8Array> {
  const input = streamStdin();
  if (!(input instanceof ReadableStream)) return yield* input;
  const arrivals = new TransformStream<Uint8Array, Arrival>(
    { transform: (chunk, queue) => queue.enqueue({ chunk, arrivedMs: performance.now() }) },
    undefined,
    { highWaterMark: aheadBytesMax, size: (arrival) => arrival!.chunk.length },
  );
  for await (const { chunk, arrivedMs } of input.pipeThrough(arrivals)) {
    onChunk(arrivedMs);
    yield chunk;
  }
}
