/**
 * Requests of ClickHouse Keeper, which Zoon has, too. Each replaces many of ZooKeeper's own requests. Callers
 * do without them where a server lacks or refuses them.
 */
import { UnimplementedError, ZkError, type ZooKeeper } from "../../../mod.ts";
import { limits } from "../../../src/base/limits.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { decodeKeeperFeatures } from "../../../src/protocol/keeper_features.ts";
import {
  ChildKind,
  encodeListWithStatAndData,
  encodePathAndLimit,
} from "../../../src/protocol/keeper_requests.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";

/** The features of each session's current server. They are fetched on first use. */
const known = new WeakMap<ZooKeeper, Promise<ReadonlySet<string>>>();

/** How long to wait for the next connection, in ms. */
const reconnectMs = 5_000;

/** Reused, since making a writer costs more than a small request. */
const requestBody = new JuteWriter();

/**
 * Deletes a znode and all below it in one txn.
 *
 * @param onSend Called just before the removal is sent.
 * @returns How many znodes were deleted. Null: nothing was, and other requests will tell why.
 * @throws {ZkError} If the connection broke.
 */
export async function deleteInOneRequest(
  client: ZooKeeper,
  path: string,
  onSend: () => void,
): Promise<number | null> {
  const serverPath = withChroot(client.chroot, path);
  const below = await sendIfSupported(
    client,
    "get_children_recursive",
    OpCode.getChildrenRecursive,
    (body) => encodePathAndLimit(body, serverPath, limits.removedZnodesMax),
  );
  const count = 1 + (below?.int() ?? limits.removedZnodesMax);
  if (count > limits.removedZnodesMax) return null;
  onSend();
  // The znode limit makes the removal fail if there are new znodes, or some that this session cannot see.
  const reply = await sendIfSupported(
    client,
    "remove_recursive",
    OpCode.removeRecursive,
    (body) => encodePathAndLimit(body, serverPath, count),
  );
  return reply === null ? null : count;
}

/**
 * Lists a znode's children with their Stats.
 *
 * @returns The reply: names, the parent's Stat, the children's Stats. Null if the server does not tell.
 * @throws {ZkError} If the connection broke.
 */
export function listWithStats(client: ZooKeeper, path: string): Promise<JuteReader | null> {
  const serverPath = withChroot(client.chroot, path);
  return sendIfSupported(
    client,
    "list_with_stat_and_data",
    OpCode.listWithStatAndData,
    (body) => encodeListWithStatAndData(body, serverPath, false, ChildKind.all, { stats: true, data: false }),
  );
}

/** True if the server supports ClickHouse Keeper's extensions, as Keeper and Zoon do. */
export async function hasKeeperFeatures(client: ZooKeeper): Promise<boolean> {
  return (await getFeatures(client)).size > 0;
}

/**
 * @returns The body of the reply; null if the server lacks the request, or refuses it.
 * @throws {ZkError} If the connection broke.
 */
async function sendIfSupported(
  client: ZooKeeper,
  feature: string,
  opCode: number,
  write: (body: JuteWriter) => void,
): Promise<JuteReader | null> {
  if (!(await getFeatures(client)).has(feature)) return null;
  return await sendRaw(client, opCode, write).catch((error: unknown) => {
    if (error instanceof UnimplementedError || (error instanceof ZkError && client.state === "connected")) {
      return null;
    }
    throw error;
  });
}

function getFeatures(client: ZooKeeper): Promise<ReadonlySet<string>> {
  return known.getOrInsertComputed(client, () => {
    const features = readFeatures(client);
    // The next server may have other features.
    const stop = client.onState(() => {
      known.delete(client);
      stop();
    });
    return features;
  });
}

async function readFeatures(client: ZooKeeper): Promise<ReadonlySet<string>> {
  // Send `exists` first: if the request below is the first on a connection, servers reply in ClickHouse's
  // format.
  const isThere = client.exists("/");
  const flags = sendRawRead(client, OpCode.getData, "/keeper/feature_flags");
  const [, reply] = await Promise.allSettled([isThere, flags]);
  return reply.status === "rejected"
    ? new Set()
    : decodeKeeperFeatures(reply.value.buffer() ?? new Uint8Array());
}

/**
 * Call it after a request that the server may not know. Such a server closes the connection, Apache's only
 * after its reply. A read then takes the loss in place of the caller's next request.
 *
 * @throws {ZkError} If no new connection came.
 */
export async function waitForReconnect(client: ZooKeeper): Promise<void> {
  // Apache 3.4 may still answer one read before it closes.
  await client.exists("/").then(() => client.exists("/")).catch(() => {});
  await client.connected(reconnectMs);
}

/** Like {@link sendRaw}, for a read of one path that sets no watch. */
export function sendRawRead(client: ZooKeeper, opCode: number, serverPath: string): Promise<JuteReader> {
  return sendRaw(client, opCode, (body) => {
    body.string(serverPath);
    body.bool(false);
  });
}

/** Sends a request as is, without adding the chroot. @returns The body of the reply. @throws {ZkError} */
export async function sendRaw(
  client: ZooKeeper,
  opCode: number,
  write: (body: JuteWriter) => void,
): Promise<JuteReader> {
  requestBody.reset();
  write(requestBody);
  const { body: reply } = await client.rawRequest(opCode, requestBody.copy());
  return new JuteReader(reply);
}
