/** A tree, and the pipeline that prepares its txns, as servers have them. */
import { Access } from "../../src/auth/access.ts";
import { DigestAuth } from "../../src/auth/digest_auth.ts";
import { IpAuth } from "../../src/auth/ip_auth.ts";
import { type Logger, silentLogger } from "../../src/base/log.ts";
import { seededRandom } from "../../src/base/random.ts";
import { Preparation, type PreparationSettings } from "../../src/pipeline/preparation.ts";
import { DataTree } from "../../src/tree/data_tree.ts";
import { forEachDescendant } from "../../src/tree/subtree.ts";
import { ZnodeStore } from "../../src/tree/znode_store.ts";

/** TTL znodes are on. */
const ownerRules = { extendedTypes: true, emulate353Ttl: false };

export const makeStore = (): ZnodeStore => new ZnodeStore({ ownerRules, random: seededRandom(7) });

/** An empty tree, by default with digests. */
export function makeTree(
  options: { readonly digestEnabled?: boolean; readonly logger?: Logger } = {},
): DataTree {
  return new DataTree({
    store: makeStore(),
    digestEnabled: true,
    logger: silentLogger,
    ...options,
  });
}

/** @returns The paths of all znodes but the server's own, sorted. */
export function pathsIn({ store }: DataTree): string[] {
  const paths: string[] = [];
  forEachDescendant(store, store.root, (ref) => {
    const path = store.pathOf(ref);
    if (!/^\/zookeeper(\/|$)/.test(path)) paths.push(path);
  });
  return paths.sort();
}

/** Logins by digest and address, without a super user. */
export function testAccess(): Access {
  const hasher = {
    digest: (_algorithm: string, bytes: Uint8Array) => new Bun.CryptoHasher("sha1").update(bytes).digest(),
  };
  return new Access([new DigestAuth(hasher, { algorithm: "SHA1", superDigest: null }), new IpAuth()], false);
}

export function makePreparation(
  tree: DataTree,
  access: Access,
  options: Partial<PreparationSettings> = {},
): Preparation {
  return new Preparation(tree, access, {
    ownerRules,
    enforceQuota: false,
    closeSessionTxn: true,
    containerNeverUsedMs: 0,
    createsTtl: true,
    entryBytesMax: 2_097_150,
    log: silentLogger,
    treeBytesMax: Infinity,
    onTreeFull() {},
    ...options,
  }, 0);
}
