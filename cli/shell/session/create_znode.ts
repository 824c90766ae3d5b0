import type { CreateOptions, Stat, ZooKeeper } from "../../../mod.ts";
import { createWithoutStat } from "../../../src/client/internals.ts";

/** A znode that a command has created. */
export interface NewZnode {
  readonly path: string;
  /** Null if the command did not ask for it. */
  readonly stat: Stat | null;
}

/** Creates a znode. @param withStat If false, it works with every server. */
export async function createZnode(
  client: ZooKeeper,
  path: string,
  data: Uint8Array | null,
  options: CreateOptions,
  withStat: boolean,
): Promise<NewZnode> {
  if (withStat) return await client.create(path, data, options);
  return { path: (await createWithoutStat(client, path, data, options)).path, stat: null };
}
