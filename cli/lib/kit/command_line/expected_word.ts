/** A word that Tab offers. */
export interface Offer {
  readonly word: string;
  readonly about?: string;
}

/** The kind of word expected at a position in a command line: a listed word, a znode path, or a file. */
export type Expected = readonly Offer[] | "path" | "file";

export function offerWords(words: readonly string[]): Offer[] {
  return words.map((word) => ({ word }));
}
