/** Reads files and streams that a user names. They may have no end, like `yes` and /dev/zero. */
import { closeSync, createReadStream, fstatSync, openSync, readFileSync, readSync, statSync } from "node:fs";

/** Limits of one input, in bytes. They are far above what users bring. */
export const inputBytesMax = {
  /** A znode's data, a script, a configuration or a certificate. */
  ordinary: 256 * 2 ** 20,
  export: 2 ** 30,
} as const;

type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

const chunkBytes = 256 * 1024;

/** An input is over its limit. The message names the limit, and not the file. */
export class InputLimitError extends Error {
  override name = "InputLimitError";

  constructor(bytesMax: number) {
    super(`it is larger than the limit of ${bytesMax / 2 ** 20} MiB. Check that it is the right input`);
  }
}

/** True if the name means standard input. */
export function isStdinName(file: string): boolean {
  return /^(?:-|\/dev\/(?:stdin|fd\/0)|\/proc\/self\/fd\/0)$/.test(file);
}

/** Reads standard input from the descriptor's offset, and moves it. Bun's streams leave it as it was. */
export function streamStdin(): Chunks {
  return fstatSync(0).isFile() ? readChunks(0) : Bun.stdin.stream();
}

/** Reads a whole file. It blocks, also on a pipe. @throws {InputLimitError | Error} */
export function readWholeFile(path: string, bytesMax: number = inputBytesMax.ordinary): Buffer {
  const descriptor = openSync(path, "r");
  try {
    const stats = fstatSync(descriptor);
    if (stats.size > bytesMax) throw new InputLimitError(bytesMax);
    if (stats.isFile()) return readFileSync(descriptor);
    return Buffer.concat(Array.from(readChunks(descriptor), createLimit(bytesMax)));
  } finally {
    closeSync(descriptor);
  }
}

/**
 * Reads a whole file or standard input. A session stays alive while a pipe is silent.
 * @throws {InputLimitError | Error}
 */
export async function readWholeInput(
  file: string,
  bytesMax: number = inputBytesMax.ordinary,
): Promise<Buffer> {
  const isStdin = isStdinName(file);
  if (!isStdin && statSync(file).isFile()) return readWholeFile(file, bytesMax);
  const chunks: Chunks = isStdin ? streamStdin() : createReadStream(file);
  return Buffer.concat(await Array.fromAsync(chunks, createLimit(bytesMax)));
}

/** @returns A function that passes each chunk on, and throws once their sum is over the limit. */
function createLimit(bytesMax: number): (chunk: Uint8Array) => Uint8Array {
  let bytes = 0;
  return (chunk) => {
    if ((bytes += chunk.length) > bytesMax) throw new InputLimitError(bytesMax);
    return chunk;
  };
}

function* readChunks(descriptor: number): Generator<Uint8Array> {
  const buffer = new Uint8Array(chunkBytes);
  for (let length; (length = readSync(descriptor, buffer)) > 0;) yield buffer.slice(0, length);
}
