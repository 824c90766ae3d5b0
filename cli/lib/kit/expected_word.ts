/** A word that Tab offers. */
export interface Offer {
  readonly word: string;
  readonly about?: string;
}

/** What may stand at some place of a command line: one of these words, a znode's path, or a local file. */
export type Expected = readonly Offer[] | "path" | "file";

export function offerWords(words: readonly string[]): Offer[] {
  return words.map((word) => ({ word }));
}
