import { silentLogger } from "../../../src/base/log.ts";
import { systemRandom } from "../../../src/io/system_random.ts";
import { DataTree } from "../../../src/tree/data_tree.ts";
import { ZnodeStore } from "../../../src/tree/znode_store.ts";

/**
 * @param digestEnabled False if the tree's digest is not needed: loading then takes a third less time.
 * @returns A tree to load the files of a server into.
 */
export function newTree(digestEnabled = true): DataTree {
  const ownerRules = { extendedTypes: true, emulate353Ttl: false };
  const store = new ZnodeStore({ ownerRules, random: systemRandom() });
  return new DataTree({ store, digestEnabled, logger: silentLogger });
}
