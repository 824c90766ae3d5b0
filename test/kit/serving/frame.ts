import { JuteWriter } from "../../../src/jute/writer.ts";

/** @returns A frame: the length of the payload, then the payload that `write` writes. */
export function frame(write: (payload: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter();
  writer.int(0);
  write(writer);
  writer.intAt(0, writer.length - 4);
  return writer.copy();
}
