/**
 * Assigns items to members. Each member computes this from the same lists, and all get the same result.
 * Shares differ by one item at most, and few items move when a member comes or goes.
 */

/** @returns The items of each member. */
export function assignItems(members: readonly string[], items: readonly string[]): Map<string, string[]> {
  const shares = new Map<string, string[]>([...members].sort().map((member) => [member, []]));
  if (shares.size === 0) return shares;
  const least = Math.floor(items.length / shares.size);
  /** Number of members that may still get one item more than the others. */
  let extraCount = items.length % shares.size;
  for (const item of [...items].sort()) {
    // An item prefers the member with the highest score. Scores do not depend on the other members, so most
    // items stay where they are.
    const free = [...shares].filter(([, share]) =>
      share.length < least || (share.length === least && extraCount > 0)
    );
    let [best, bestScore] = [free[0], -1];
    for (const candidate of free) {
      const score = hash(`${candidate[0]}\n${item}`);
      if (score > bestScore) [best, bestScore] = [candidate, score];
    }
    if (best[1].length === least) extraCount--;
    best[1].push(item);
  }
  return shares;
}

/** FNV-1a, with its bits mixed once more, so that similar names get very different scores. */
function hash(text: string): number {
  let sum = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) sum = Math.imul(sum ^ text.charCodeAt(at), 0x01000193);
  sum = Math.imul(sum ^ (sum >>> 16), 0x85ebca6b);
  sum = Math.imul(sum ^ (sum >>> 13), 0xc2b2ae35);
  return (sum ^ (sum >>> 16)) >>> 0;
}
