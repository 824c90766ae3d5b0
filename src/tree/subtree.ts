import { noZnode, type ZnodeRef, type ZnodeStore } from "./znode_store.ts";

/**
 * Calls `visit` for every znode below `top`, parents before their children. The store must not change
 * meanwhile.
 *
 * @param visit Returns false to end the search.
 */
export function forEachDescendant(
  store: ZnodeStore,
  top: ZnodeRef,
  visit: (ref: ZnodeRef) => unknown,
): void {
  const above: ZnodeRef[] = [];
  let ref = store.firstChildOf(top);
  while (ref !== noZnode) {
    if (visit(ref) === false) return;
    const child = store.firstChildOf(ref);
    if (child !== noZnode) {
      above.push(ref);
      ref = child;
      continue;
    }
    let next = store.nextSiblingOf(ref);
    while (next === noZnode) {
      const parent = above.pop();
      if (parent === undefined) return;
      next = store.nextSiblingOf(parent);
    }
    ref = next;
  }
}
