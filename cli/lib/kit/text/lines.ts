import { createTextDecoder, zeroByteProblem } from "../../../../src/base/text_files.ts";
import { countInput } from "../../../../src/io/process/jit_policy.ts";
import { inputBytesMax, InputLimitError } from "../../../../src/io/disk/read_input.ts";
import { wrongUsage } from "../errors.ts";

/**
 * Splits a script into lines without their endings. The last line needs none.
 *
 * @param isLenient Bytes that are no text become U+FFFD, as in Java.
 * @throws {CliError} If it does not decode, since its data would be stored with other characters; or if a
 *   line is over the limit.
 */
export async function* decodeLines(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  { isLenient = false } = {},
): AsyncGenerator<string> {
  let decoder: TextDecoder | null = null;
  let rest = "";
  let number = 1;
  const decode = (chunk?: Uint8Array) => {
    try {
      return decoder?.decode(chunk, { stream: chunk !== undefined }) ?? "";
    } catch {
      const encoding = decoder!.encoding.toUpperCase();
      throw wrongUsage(`the script is not ${encoding}, at line ${number} or later: save it as UTF-8`);
    }
  };
  for await (const chunk of joinFirstChunks(bytes)) {
    countInput(chunk.length);
    if (decoder === null && !isLenient && chunk.subarray(0, 2).includes(0)) {
      throw wrongUsage(`cannot read the script: ${zeroByteProblem}`);
    }
    decoder ??= createTextDecoder(chunk, { isLenient });
    const lines = decode(chunk).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    if (rest.length > inputBytesMax.ordinary) {
      throw wrongUsage(`cannot read line ${number}: ${new InputLimitError(inputBytesMax.ordinary).message}`);
    }
    for (const line of lines) {
      number++;
      yield stripBomAndCarriageReturn(line);
    }
  }
  rest = stripBomAndCarriageReturn(rest + decode());
  // A carriage return alone ends a line only if the text has no line feed at all.
  if (rest !== "") yield* number === 1 ? rest.split("\r") : [rest];
}

/** Files that were joined by `cat` or `type` have a byte-order mark at the start of each part. */
function stripBomAndCarriageReturn(line: string): string {
  return line.startsWith("\ufeff") || line.endsWith("\r") ? line.replace(/^\ufeff|\r+$/g, "") : line;
}

/** Makes the first chunk at least two bytes long, since these bytes identify the encoding. */
async function* joinFirstChunks(
  bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let start: Uint8Array | null = new Uint8Array();
  for await (const chunk of bytes) {
    const whole: Uint8Array = start === null || start.length === 0 ? chunk : Buffer.concat([start, chunk]);
    start = start !== null && whole.length < 2 ? whole : null;
    if (start === null) yield whole;
  }
  if (start !== null) yield start;
}
