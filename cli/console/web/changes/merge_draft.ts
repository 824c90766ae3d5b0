import { decodeUtf8, isReadable } from "../data_view.ts";
import { unpack } from "../gzip.ts";
import type { Draft } from "./data_field.tsx";
import { mergeLines } from "./merge_lines.ts";

/**
 * Joins what a user has typed with what somebody else wrote.
 *
 * @param before The data that both started from.
 * @returns The new draft, and in how many places both changed the same lines; null if one of the three is no
 *   text, or too long.
 */
export async function mergeDraft(
  draft: Draft,
  before: Uint8Array<ArrayBuffer>,
  theirs: Uint8Array<ArrayBuffer>,
): Promise<{ readonly draft: Draft; readonly clashes: number } | null> {
  const unpacked = await Promise.all([before, theirs].map(unpack));
  const [old, now] = unpacked.map(({ bytes, isCut }) => {
    const text = isCut ? null : decodeUtf8(bytes);
    return text !== null && isReadable(text) ? text.split("\n") : null;
  });
  if (draft.form !== "text" || old === null || now === null) return null;
  const merged = mergeLines(old, draft.text.split("\n"), now);
  // The editor cannot change the compression, so theirs holds.
  const isPacked = unpacked[1].packing !== null;
  return merged && { draft: { ...draft, isPacked, text: merged.lines.join("\n") }, clashes: merged.clashes };
}
