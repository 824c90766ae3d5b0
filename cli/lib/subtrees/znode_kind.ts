/**
 * A Stat shows whether a znode is ephemeral, but hides containers and TTL znodes. Zoon's servers tell the
 * kind of `/a` as the data of `/zookeeper/kind/a`. Apache's have no way to tell it.
 */
import { BadArgumentsError, NoNodeError, UnimplementedError, type ZooKeeper } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import type { JuteReader } from "../../../src/jute/reader.ts";
import { kindFolder } from "../../../src/protocol/create_mode.ts";
import { readMultiHeader, writeMultiEnd, writeMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { statBytes } from "../../../src/protocol/stat.ts";
import { sendRaw, sendRawRead } from "./keeper_server.ts";

/** The kinds of znodes that do not end with a session. */
export type LastingKind = "persistent" | "container" | { readonly ttlMs: number };

/**
 * @returns The kind of a znode that is not ephemeral; null if the server does not tell it.
 * @throws {ZkError}
 */
export async function kindOf(client: ZooKeeper, path: string): Promise<LastingKind | null> {
  try {
    return decodeKind(await sendRawRead(client, OpCode.getData, toKindPath(client, path)));
  } catch (error) {
    if (error instanceof NoNodeError || error instanceof UnimplementedError) return null;
    throw error;
  }
}

/**
 * Like {@link kindOf}, with one request for all paths. Only for servers that tell kinds. What that request
 * leaves unanswered is asked for one by one.
 */
export async function readKinds(
  client: ZooKeeper,
  paths: readonly string[],
): Promise<(LastingKind | null)[]> {
  const reply = await sendRaw(client, OpCode.multiRead, (body) => {
    for (const path of paths) {
      writeMultiHeader(body, OpCode.getData);
      body.string(toKindPath(client, path));
      body.bool(false);
    }
    writeMultiEnd(body);
  }).catch((error: unknown) => {
    // The operator may have limited multiReads, and `zoon at` has none.
    if (error instanceof BadArgumentsError || error instanceof UnimplementedError) return null;
    throw error;
  });
  return await Promise.all(paths.map((path) => {
    if (reply !== null && readMultiHeader(reply) === OpCode.getData) return decodeKind(reply);
    reply?.int();
    return kindOf(client, path);
  }));
}

function toKindPath({ chroot }: ZooKeeper, path: string): string {
  return `${kindFolder}${withChroot(chroot, path)}`;
}

function decodeKind(reply: JuteReader): LastingKind | null {
  const text = reply.string() ?? "";
  reply.skip(statBytes);
  if (text === "persistent" || text === "container") return text;
  return text.startsWith("ttl ") ? { ttlMs: Number(text.slice(4)) } : null;
}
