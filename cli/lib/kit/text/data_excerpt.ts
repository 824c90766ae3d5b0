import { formatCount } from "./quantities.ts";
import { showData } from "./show.ts";

/** Data is cut after this many characters. */
const shownCharacters = 60;

/**
 * Every message gets a znode's data from here.
 *
 * @param isShown False if not everybody may read the data, and nobody has asked for it.
 * @returns An excerpt, or only the size.
 */
export function describeData(data: Uint8Array | null | undefined, isShown: boolean): string {
  if (!data?.length) return "";
  return isShown ? formatDataExcerpt(data) : `(protected: ${formatCount(data.length, "byte")})`;
}

/** @returns Data for one line of text, cut if it is long. */
export function formatDataExcerpt(data: Uint8Array): string {
  // A character has at most four bytes, so further bytes would never be shown.
  const isLong = data.length > shownCharacters * 4;
  const text = showData(isLong ? data.subarray(0, shownCharacters * 4) : data).replaceAll("\n", "\\n")
    .replaceAll("\r", "\\r");
  return text.length > shownCharacters || isLong
    ? `${text.slice(0, shownCharacters)}… (${data.length} bytes)`
    : text;
}
