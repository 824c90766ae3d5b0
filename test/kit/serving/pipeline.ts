/** A tree, and the pipeline that prepares its txns, as servers have them. */
import { Access } from "../../../src/auth/access.ts";
import { DigestAuth } from "../../../src/auth/digest_auth.ts";
import { IpAuth } from "../../../src/auth/ip_auth.ts";
import { type Logger, silentLogger } from "../../../src/base/log.ts";
import { seededRandom } from "../../../src/base/random.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { Preparation, type PreparationSettings } from "../../../src/pipeline/preparation.ts";
import { decodeStat, type Stat, statBytes } from "../../../src/protocol/stat.ts";
import { DataTree } from "../../../src/tree/data_tree.ts";
import { forEachDescendant } from "../../../src/tree/subtree.ts";
import { type ZnodeRef, ZnodeStore } from "../../../src/tree/znode_store.ts";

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

/** @returns Data, ACL and Stat of all znodes, by path. `owner` also tells containers and TTLs. */
export function describeZnodes({ store, acls }: DataTree) {
  const refs = [store.root];
  forEachDescendant(store, store.root, (ref) => void refs.push(ref));
  return Object.fromEntries(refs.map((ref) => {
    const data = store.copyDataOf(ref);
    return [store.pathOf(ref), {
      data: data && Buffer.from(data).toString("latin1"),
      acl: acls.get(store.aclKeyOf(ref)),
      owner: store.ownerOf(ref),
      ...readStat(store, ref),
    }];
  }));
}

export function readStat(store: ZnodeStore, ref: ZnodeRef): Stat {
  const bytes = new JuteWriter(statBytes);
  store.writeStat(ref, bytes);
  return decodeStat(new JuteReader(bytes.view()));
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
