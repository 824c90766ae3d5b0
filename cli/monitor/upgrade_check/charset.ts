import { JuteWriter } from "../../../src/jute/writer.ts";
import type { DataTree } from "../../../src/tree/data_tree.ts";
import { isDigested } from "../../../src/tree/digest.ts";
import { LocaleDigests } from "../../../src/tree/locale_digests.ts";
import { forEachDescendant } from "../../../src/tree/subtree.ts";

/** @returns Whether the charset in which Apache hashed paths is the cause of this tree's mismatch. */
export function judgeCharset(
  { store, digest, digestAudit }: DataTree,
): "certain" | "possible" | "impossible" {
  const digests = new LocaleDigests();
  const znode = new JuteWriter();
  forEachDescendant(store, store.root, (ref) => {
    znode.reset();
    store.writeStatPersisted(ref, znode);
    const path = znode.length + 4;
    store.writePath(ref, znode);
    const data = znode.length + 4;
    store.writeData(ref, znode);
    const pathLength = store.pathLengthOf(ref);
    if (!isDigested(znode.bytes, path, pathLength)) return;
    digests.add(znode.dataView, path, pathLength, data, store.dataLengthOf(ref), 0);
  });
  if (digests.matches(digest, digestAudit.contradiction!.expected)) return "certain";
  return digests.dependsOnCharset ? "possible" : "impossible";
}
