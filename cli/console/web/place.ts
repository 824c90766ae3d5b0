/**
 * Where the page is, as its address tells: `#/a/b` is a znode, `#servers` and `#locks` are the other views.
 */

export type View = "tree" | "servers" | "locks";

export interface Place {
  readonly view: View;
  /** Path of the selected znode. */
  readonly path: string;
}

/** @returns The root if the address names no place. */
export function parsePlace(hash: string): Place {
  if (hash === "#servers" || hash === "#locks") return { view: hash.slice(1) as View, path: "/" };
  try {
    const path = decodeURIComponent(hash.slice(1));
    return { view: "tree", path: path.startsWith("/") ? path : "/" };
  } catch {
    return { view: "tree", path: "/" };
  }
}

/** @returns The address of a znode. */
export function toHref(path: string): string {
  return `#${path.split("/").map(encodeURIComponent).join("/")}`;
}

/** Shows a znode. */
export function goTo(path: string): void {
  location.hash = toHref(path);
}

/** @returns The path of the znode above; the root's is the root. */
export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
