/** Retries reads after a connection loss, which is harmless. Writes are never retried. */
import { ConnectionLossError, type ZooKeeper } from "../../../mod.ts";
import { getInnerDetails } from "../../../src/client/errors.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";

/** How long a read waits for the next connection, in ms. */
const reconnectMs = 5_000;

/** Retries are limited, because the read itself may be what breaks the connection. */
const attemptsMax = 3;

const reads: ReadonlySet<PropertyKey> = new Set<keyof ZooKeeper>([
  "addWatch",
  "exists",
  "getAcl",
  "getAllChildrenNumber",
  "getChildren",
  "getConfig",
  "getData",
  "getEphemerals",
  "multiRead",
  "sync",
  "whoAmI",
]);

/** The reads that `cli/lib/subtrees/` sends as raw requests. */
const rawReads: ReadonlySet<unknown> = new Set([
  OpCode.getChildren2,
  OpCode.getChildrenRecursive,
  OpCode.getData,
  OpCode.listWithStatAndData,
  OpCode.multiRead,
]);

/**
 * @param writesSent Counts the lines that have written. If one was sent after a read, as with `--keep-going`,
 *   the read is not repeated: it would see what a later line wrote.
 * @returns The client, with reads that outlast a lost connection.
 */
export function withRepeatedReads(client: ZooKeeper, writesSent: () => number): ZooKeeper {
  return new Proxy(client, {
    get(_, name) {
      const member = Reflect.get(client, name);
      if (typeof member !== "function") return member;
      return (...args: unknown[]) => {
        const call = () => member.apply(client, args);
        if (!reads.has(name) && !(name === "rawRequest" && rawReads.has(args[0]))) return call();
        const before = writesSent();
        return repeatRead(client, call, () => writesSent() === before);
      };
    },
  });
}

/**
 * @throws {ConnectionLossError} No connection came in time, or `mayRepeat` says no.
 * @throws What `read` throws.
 */
export async function repeatRead<T>(
  client: ZooKeeper,
  read: () => Promise<T>,
  mayRepeat = () => true,
): Promise<T> {
  for (let attempt = 1;; attempt++) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof ConnectionLossError)) throw error;
      const isBack = attempt < attemptsMax && mayRepeat() &&
        await client.connected(reconnectMs).then(() => true, () => false);
      if (!isBack || !mayRepeat()) throw toReadConnectionLoss(error);
    }
  }
}

/** The client treats every raw request and every `multi` as a write. */
function toReadConnectionLoss(error: ConnectionLossError): ConnectionLossError {
  const { mayHaveHappened, op, path, reason } = error;
  if (!mayHaveHappened) return error;
  const { loss } = getInnerDetails(error);
  return new ConnectionLossError(false, {
    op,
    path,
    reason: loss === undefined ? reason : `${loss}; nothing was changed`,
  });
}
