/**
 * The form of a value in `mntr`, shared by the server and the CLI.
 *
 * Telegraf refuses the whole reply if one value begins with anything but a letter, a digit, `_`, `.` or `-`.
 * So any other value, such as a path, gets `_` in front. To keep that reversible, so does a value that
 * already looks marked.
 */

export function markMntrValue(value: string): string {
  return /^_*(?![\w.-])/.test(value) ? `_${value}` : value;
}

/** Undoes {@link markMntrValue}. It leaves unmarked values, such as Apache's, as they are. */
export function unmarkMntrValue(value: string): string {
  return /^_+(?![\w.-])/.test(value) ? value.slice(1) : value;
}
