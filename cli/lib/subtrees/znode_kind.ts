/**
 * A Stat shows whether a znode is ephemeral, but hides containers and TTL znodes. Zoon's servers tell the
 * kind of `/a` as the data of `/zookeeper/kind/a`. Apache's have no way to tell it.
 */
import { NoNodeError, UnimplementedError, type ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { kindFolder } from "../../../src/protocol/create_mode.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { sendRaw } from "./keeper_server.ts";

/** The kinds of znodes that do not end with a session. */
export type LastingKind = "persistent" | "container" | { readonly ttlMs: number };

/**
 * @returns The kind of a znode that is not ephemeral; null if the server does not tell it.
 * @throws {ZkError}
 */
export async function kindOf(client: ZooKeeper, path: string): Promise<LastingKind | null> {
  try {
    const reply = await sendRaw(client, OpCode.getData, (body) => {
      body.string(`${kindFolder}${withChroot(client.chroot, path)}`);
      body.bool(false);
    });
    const [kind, ttlMs] = (reply.string() ?? "").split(" ");
    if (kind === "ttl") return { ttlMs: Number(ttlMs) };
    return kind === "persistent" || kind === "container" ? kind : null;
  } catch (error) {
    if (error instanceof NoNodeError || error instanceof UnimplementedError) return null;
    throw error;
  }
}
