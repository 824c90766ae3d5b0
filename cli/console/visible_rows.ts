/** Computes the visible lines of a tree without listing all lines: there may be millions. */
import type { TreeRow } from "./messages.ts";

export interface OpenZnode {
  /** Names of the znode's children, sorted. */
  readonly names: readonly string[];
  /** The open children, each with its index in `names`, in ascending order. */
  readonly open: readonly (readonly [place: number, znode: OpenZnode])[];
}

export type Line = Omit<TreeRow, "info">;

/** @returns The number of lines below an expanded znode. */
export function countLinesBelow({ names, open }: OpenZnode): number {
  return open.reduce((sum, [, znode]) => sum + countLinesBelow(znode), names.length);
}

/**
 * @returns The lines `from` to `from + count - 1`. Line 0 is the root itself, whose children are always
 *   visible.
 */
export function listVisibleLines(root: OpenZnode, from: number, count: number): Line[] {
  const lines: Line[] = [];
  if (from <= 0 && count > 0) lines.push({ path: "/", name: "/", depth: 0, isOpen: true });
  const to = from + count - 1;
  addLines(root, "", 1, Math.max(0, from - 1), to, lines);
  return lines;
}

/** Appends lines `from` to `to - 1` of a znode's visible descendants to `lines`. */
function addLines(
  { names, open }: OpenZnode,
  path: string,
  depth: number,
  from: number,
  to: number,
  lines: Line[],
): void {
  /** Line number of the child at index `place`. */
  let line = 0;
  let place = 0;
  const addUntil = (end: number, openPlace = -1) => {
    const first = Math.max(place, place + from - line);
    const last = Math.min(end, place + to - line);
    for (let each = first; each < last; each++) {
      const name = names[each];
      lines.push({ path: `${path}/${name}`, name, depth, isOpen: each === openPlace });
    }
    line += end - place;
    place = end;
  };
  for (const [at, child] of open) {
    if (line >= to) return;
    addUntil(at);
    addUntil(at + 1, at);
    const below = countLinesBelow(child);
    if (line < to && line + below > from) {
      addLines(child, `${path}/${names[at]}`, depth + 1, Math.max(0, from - line), to - line, lines);
    }
    line += below;
  }
  addUntil(names.length);
}

/** @returns The index of a name in a sorted list, or the index at which to insert it. */
export function findSortedIndex(names: readonly string[], name: string): number {
  let low = 0;
  let high = names.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (names[middle] < name) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function findLineNumber(root: OpenZnode, path: string): number | null {
  if (path === "/") return 0;
  let znode: OpenZnode | undefined = root;
  let line = 1;
  const names = path.split("/").slice(1);
  for (const [depth, name] of names.entries()) {
    if (znode === undefined) return null;
    const place = findSortedIndex(znode.names, name);
    if (znode.names[place] !== name) return null;
    let below: OpenZnode | undefined;
    for (const [at, child] of znode.open) {
      if (at === place) below = child;
      if (at >= place) break;
      line += countLinesBelow(child);
    }
    line += place;
    if (depth < names.length - 1) line++;
    znode = below;
  }
  return line;
}
