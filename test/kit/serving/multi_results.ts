import type { JuteReader } from "../../../src/jute/reader.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat, statBytes } from "../../../src/protocol/stat.ts";

/**
 * Reads the reply to a multi.
 *
 * @returns For each result its error if a part failed, else the path of a create, the version of a setData,
 *   or null.
 * @throws {Error} The reply is not as long as its results, or a header has an error without a failed part.
 */
export function multiResults(body: JuteReader): (number | string | null)[] {
  const found: (number | string | null)[] = [];
  for (;;) {
    const type = body.int();
    const isLast = body.bool();
    const error = body.int();
    if (isLast) {
      if (body.remaining > 0) throw new Error(`${body.remaining} bytes follow the results`);
      return found;
    }
    if (type === OpCode.error) found.push(body.int());
    else if (error !== 0) throw new Error(`a result of type ${type} has the error ${error}`);
    else if (type === OpCode.create) found.push(body.string());
    else if (type === OpCode.create2) {
      found.push(body.string());
      body.skip(statBytes);
    } else if (type === OpCode.setData) found.push(decodeStat(body).version);
    else found.push(null);
  }
}
