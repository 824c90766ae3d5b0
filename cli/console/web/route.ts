/**
 * Where the page is, as its address tells: `#/a/b` is a znode, `#servers` and `#locks` are the other views.
 */

export type View = "tree" | "servers" | "locks";

export interface Route {
  readonly view: View;
  /** Path of the selected znode. */
  readonly path: string;
}

/** @returns The view and znode that a URL fragment selects; by default the root of the tree. */
export function parseRoute(hash: string): Route {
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

/** Navigates to a znode. */
export function goTo(path: string): void {
  location.hash = toHref(path);
}
