import { JuteError, type JuteReader } from "../../jute/reader.ts";

/**
 * Skips a part of a multi: its path, and then `bytes`.
 *
 * @param what Names the part, such as "a check".
 * @throws {JuteError} If the path is null.
 */
export function skipPathAndFields(body: JuteReader, what: string, bytes: number): void {
  const length = body.fieldLength();
  if (length < 0) throw new JuteError(`${what} in a multi needs a path`);
  body.skip(length + bytes);
}
