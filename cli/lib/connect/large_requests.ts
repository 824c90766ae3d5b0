/**
 * Commands write whatever their server accepts. But a server does not tell its `jute.maxbuffer`. It closes
 * the connection after a larger request, and the client cannot know whether that write was done. So a command
 * sends a read of the same size before a write above the default limit. These probes double in size until
 * they reach that of the write, so a write far above the server's limit costs no probe of its own size.
 */
import { type ClientOptions, ConnectionLossError, ErrorCode, ZkError, type ZooKeeper } from "../../../mod.ts";
import { limits } from "../../../src/base/limits.ts";
import { createZkError, getInnerDetails } from "../../../src/client/errors.ts";

/** Client options that leave the size limit of requests to the server. */
export const anyRequestSize = { requestBytesMax: 0x7fff_ffff } satisfies ClientOptions;

/** Size of an `exists` request without its path, in bytes. */
const existsBytes = 13;

/** For each session, the largest request that its server has accepted, in bytes. */
const acceptedBytes = new WeakMap<ZooKeeper, number>();

/** @returns True if this much data needs a raised `jute.maxbuffer`. */
export function needsRaisedMaxBuffer(dataBytes = 0): boolean {
  return dataBytes >= limits.frameBytesMax;
}

/** @throws {BadArgumentsError} If the server does not accept a request with this much data. */
export async function checkDataSize(client: ZooKeeper, path: string | null, dataBytes = 0): Promise<void> {
  if (needsRaisedMaxBuffer(dataBytes)) await checkRequestSize(client, dataBytes + existsBytes, path);
}

/** @throws {BadArgumentsError} If the server's `jute.maxbuffer` is below this number of bytes. */
export async function checkRequestSize(client: ZooKeeper, bytes: number, path: string | null): Promise<void> {
  for (let probeBytes = acceptedBytes.get(client) ?? limits.frameBytesMax; probeBytes < bytes;) {
    probeBytes = Math.min(2 * probeBytes, bytes);
    if (await isSizeAccepted(client, probeBytes)) continue;
    const reason = `${bytes} bytes were not sent, because the server disconnects on requests this large. ` +
      "Raise jute.maxbuffer on all servers";
    throw createZkError(ErrorCode.badArguments, { op: "write", path, reason, mayBeTooLarge: true });
  }
}

/** Sends a read of this size. @returns False if the server disconnects. */
async function isSizeAccepted(client: ZooKeeper, bytes: number): Promise<boolean> {
  try {
    await client.exists("/".padEnd(bytes - existsBytes - Buffer.byteLength(client.chroot), "x"));
    acceptedBytes.set(client, bytes);
    return true;
  } catch (error) {
    if (!(error instanceof ZkError)) throw error;
    // An error reply proves that the server accepts a request of this size.
    if (!(error instanceof ConnectionLossError)) return true;
    if (getInnerDetails(error).isUnsent) throw error;
    return false;
  }
}

/** @returns How many writes of this size to have in flight, so that they fit into the client's queue. */
export function chooseMaxWritesInFlight(dataBytes: number, max: number): number {
  return Math.min(max, Math.ceil(limits.clientWaitingBytesMax / 8 / dataBytes));
}
