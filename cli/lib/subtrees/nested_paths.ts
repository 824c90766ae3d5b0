/** @returns The paths that are not descendants of another path in the list, each once. */
export function dropNestedPaths(paths: readonly string[]): string[] {
  const all = new Set(paths);
  return [...all].filter((path) => {
    for (let at = path.lastIndexOf("/"); at > 0; at = path.lastIndexOf("/", at - 1)) {
      if (all.has(path.slice(0, at))) return false;
    }
    return path === "/" || !all.has("/");
  });
}

/** @returns The znodes strictly between the root and `path`, topmost first. */
export function listAncestorPaths(path: string): string[] {
  const parents: string[] = [];
  for (let at = path.indexOf("/", 1); at > 0; at = path.indexOf("/", at + 1)) parents.push(path.slice(0, at));
  return parents;
}
