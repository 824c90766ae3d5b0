import { NoAuthError, NoNodeError, type Stat, type ZooKeeper } from "../../../mod.ts";
import { isSameData } from "../../lib/subtrees/subtree.ts";

/**
 * Compares a znode's data. No data is not the same as empty data. Call `sync` first: a server that lags
 * behind could show data that another client has replaced.
 *
 * @returns The Stat if the znode has this data; null if it has other data, is missing, or may not be read.
 */
export async function hasData(
  client: ZooKeeper,
  path: string,
  wanted: Uint8Array | null,
): Promise<Stat | null> {
  try {
    const { data, stat } = await client.getData(path);
    return isSameData(data, wanted, false) ? stat : null;
  } catch (error) {
    if (error instanceof NoNodeError || error instanceof NoAuthError) return null;
    throw error;
  }
}
