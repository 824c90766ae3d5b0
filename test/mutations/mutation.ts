/** A small, wrong change of the product, and what must notice it. */
export interface Mutation {
  /** What is wrong then, in a few words. */
  readonly bug: string;
  readonly file: string;
  /** Text that occurs exactly once in the file, and what stands there instead. */
  readonly from: string;
  readonly to: string;
  /**
   * What must notice it, the quickest first: a test file (with `#` and a part of a title, only such tests),
   * the name of a scenario or "all" of them, "operator", "seeds", "standalone" (seeds with one server) or
   * "liveness". A known bug names a test file or a scenario: seeds are slow, and CI runs only a few.
   */
  readonly noticedBy: readonly string[];
}

/** Makes the mutations of one file that one test notices, from a bug and its `from` and `to`. */
export function listMutations(
  file: string,
  test: string,
  bugs: Record<string, [string, string]>,
): Mutation[] {
  return Object.entries(bugs).map(([bug, [from, to]]) => ({ bug, file, from, to, noticedBy: [test] }));
}

/** @returns The file with the mutation. @throws {Error} If the mutation does not apply. */
export function mutated(source: string, { bug, file, from, to }: Mutation): string {
  const count = source.split(from).length - 1;
  if (count === 1 && from !== to) return source.replace(from, () => to);
  throw new Error(
    `The mutation "${bug}" does not apply to ${file}: its text is there ${count} times, not once.\n` +
      `Write it anew in test/mutations/ so that it breaks the present code in the same way:\n${from}`,
  );
}
