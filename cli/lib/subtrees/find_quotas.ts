import { NoAuthError, NoNodeError, type ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { limitsName, quotaRoot } from "../kit/reserved_paths.ts";
import { sendRawRead } from "./keeper_server.ts";

/**
 * @returns The znodes of a subtree that have a quota, as paths relative to its root. A znode counts, too, if
 *   its quota or one below it may not be read.
 * @throws {ZkError}
 */
export async function findQuotas(client: ZooKeeper, root: string): Promise<string[]> {
  const start = `${quotaRoot}${withChroot(client.chroot, root)}`.replace(/\/$/, "");
  const below = async (relativePath: string): Promise<string[]> => {
    const names = await listChildren(client, start + relativePath);
    if (names === null) return await hidesQuota(client, start + relativePath) ? [relativePath] : [];
    // Quotas cannot be nested, so stop descending at the first one.
    if (names.includes(limitsName)) return [relativePath];
    return (await Promise.all(names.sort().map((name) => below(`${relativePath}/${name}`)))).flat();
  };
  return await below("");
}

/** The znodes below the root of all quotas exist only for a quota, unless a removal left one empty. */
async function hidesQuota(client: ZooKeeper, path: string): Promise<boolean> {
  if (path === quotaRoot) return false;
  // Some servers give the Stat without a permission.
  const stat = client.chroot === "" ? await client.exists(path).catch(() => null) : null;
  return stat?.numChildren !== 0;
}

/**
 * @param path A path of the server, which may be outside of the client's chroot.
 * @returns Null if it may not be read.
 */
async function listChildren(client: ZooKeeper, path: string): Promise<string[] | null> {
  try {
    if (client.chroot === "") return [...(await client.getChildren(path)).children];
    const reply = await sendRawRead(client, OpCode.getChildren2, path);
    return Array.from({ length: reply.int() }, () => reply.string() ?? "");
  } catch (error) {
    if (error instanceof NoNodeError) return [];
    if (error instanceof NoAuthError) return null;
    throw error;
  }
}
