/** One or two letters are the start of too many words to suggest one of them. */
const prefixLengthMin = 3;

/**
 * Finds a suggestion for a mistyped word.
 * @returns The most similar candidate; null if none is similar enough.
 */
export function findClosestWord(word: string, candidates: Iterable<string>): string | null {
  const lower = word.toLowerCase();
  let best: string | null = null;
  // At most one typing error for every three letters. With more, the suggestion would be random.
  let bestDistance = Math.max(1, Math.floor(word.length / 3)) + 1;
  for (const candidate of candidates) {
    const distance = editDistance(lower, candidate.toLowerCase(), bestDistance - 1);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best ?? findFirstWithPrefix(lower, candidates);
}

/**
 * Finds the long flag that a word is a misspelling or the start of. Flags are short words, so this is
 * stricter than {@link findClosestWord}: `--port` is not `--cert`, and `--max` is not `--mix`.
 */
export function findMisspeltFlag(word: string, flags: readonly string[]): string | null {
  const sort = (text: string) => [...text].sort().join("");
  const typed = squeeze(word);
  const isMisspelling = (flag: string) => {
    const name = squeeze(flag);
    // One wrong letter in three makes another word, so the letters may only be swapped: --tsl is --tls.
    if (typed.length <= 3 && name.length <= 3) return sort(typed) === sort(name);
    // Short words often differ only in their first letter, which people rarely mistype: --date is not --rate.
    if (typed.length < 6 && typed[0] !== name[0]) return false;
    // Two errors need a word of eight letters on both sides: with fewer, --servers would be --observers.
    const errorsMax = /[a-z]{8}/i.test(word) && /[a-z]{8}/.test(flag) ? 2 : 1;
    return editDistance(typed, name, errorsMax) <= errorsMax;
  };
  const long = flags.filter((flag) => flag.startsWith("--"));
  return long.find((flag) => squeeze(flag) === typed) ?? long.find(isMisspelling) ??
    findFlagsWithPrefix(word, long).at(0) ?? null;
}

/**
 * Ignores hyphens and letter case.
 * @returns The flag that equals the word, or else all flags that begin with the word.
 */
export function findFlagsWithPrefix(word: string, flags: readonly string[]): string[] {
  const typed = squeeze(word);
  const same = flags.find((flag) => squeeze(flag) === typed);
  if (same !== undefined) return [same];
  return typed.length < prefixLengthMin ? [] : flags.filter((flag) => squeeze(flag).startsWith(typed));
}

/** @returns The letters of a flag's name in lower case: `--data-Dir=x` gives `datadir`. */
function squeeze(flag: string): string {
  return flag.toLowerCase().replace(/=.*|[-_]/gs, "");
}

function findFirstWithPrefix(lower: string, candidates: Iterable<string>): string | null {
  if (lower.length < prefixLengthMin) return null;
  for (const candidate of candidates) {
    if (candidate.toLowerCase().startsWith(lower)) return candidate;
  }
  return null;
}

/**
 * @returns Number of insertions, deletions, replacements and swaps of neighbours that turn one word into the
 *   other. Infinity if their lengths alone put that number above `max`.
 */
function editDistance(from: string, to: string, max: number): number {
  // A word can be a whole file, such as JSON that was run as a script. Comparing it would take seconds.
  if (Math.abs(from.length - to.length) > max) return Infinity;
  let before: number[] = [];
  let row = Array.from({ length: to.length + 1 }, (_, at) => at);
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const same = from[i - 1] === to[j - 1] ? 0 : 1;
      let cost = Math.min(row[j] + 1, next[j - 1] + 1, row[j - 1] + same);
      if (i > 1 && j > 1 && from[i - 1] === to[j - 2] && from[i - 2] === to[j - 1]) {
        cost = Math.min(cost, before[j - 2] + 1);
      }
      next.push(cost);
    }
    before = row;
    row = next;
  }
  return row[to.length];
}
