/**
 * The sorted children of a znode. There may be millions, so their names stay in the bytes of the reply until
 * they are used, and sorting pauses for the session's pings.
 */
import {
  ConnectionLossError,
  MarshallingError,
  type Stat,
  UnimplementedError,
  type WatchListener,
  ZkError,
  type ZooKeeper,
} from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { createZkError } from "../../../src/client/errors.ts";
import { JuteReader } from "../../../src/jute/reader.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { decodeStat, encodeStat, statBytes } from "../../../src/protocol/stat.ts";
import { pause } from "../kit/pause.ts";
import { listWithStats, sendRawRead } from "./keeper_server.ts";

/** Number of names that are sorted without yielding to the event loop. */
const runLength = 16_384;

export class ChildList {
  /** Stat of the parent. */
  readonly stat: Stat;
  readonly #reply: JuteReader;
  readonly #bytes: Buffer;
  /** Offset of each name's length field. The final entry is the offset at which the last name ends. */
  readonly #starts: Uint32Array;
  /** Where the Stats of the children begin; -1 if the reply has none. */
  readonly #statsAt: number;
  /** Indexes into `#starts`, in the order of the names. */
  #order: Uint32Array;

  /** @param reply Positioned at the names. The parent's Stat follows, and perhaps the children's Stats. */
  private constructor(reply: JuteReader) {
    const count = Math.max(0, reply.int());
    this.#reply = reply;
    this.#bytes = Buffer.from(reply.bytes.buffer, reply.bytes.byteOffset, reply.bytes.byteLength);
    this.#starts = new Uint32Array(count + 1);
    this.#order = new Uint32Array(count);
    for (let index = 0; index < count; index++) {
      this.#order[index] = index;
      this.#starts[index] = reply.position;
      reply.skip(reply.int());
    }
    this.#starts[count] = reply.position;
    this.stat = decodeStat(reply);
    this.#statsAt = reply.remaining > count * statBytes ? reply.position + 4 : -1;
  }

  /**
   * @param options.withStats Also asks for the Stats of the children, if the server can send them.
   * @throws {ZkError}
   */
  static async read(
    client: ZooKeeper,
    path: string,
    { watch, withStats = false }: { readonly watch?: WatchListener; readonly withStats?: boolean } = {},
  ): Promise<ChildList> {
    const reply = watch !== undefined
      ? await listViaClient(client, path, watch)
      : (withStats ? await listWithStats(client, path) : null) ?? await listRaw(client, path);
    const list = new ChildList(reply);
    if (list.length > 1) {
      list.#order = await mergeSort(list.#order, (one, other) => list.#compare(one, other));
    }
    return list;
  }

  get length(): number {
    return this.#order.length;
  }

  nameAt(place: number): string {
    const index = this.#order[place];
    return this.#bytes.toString("utf8", this.#starts[index] + 4, this.#starts[index + 1]);
  }

  /** @returns A child's Stat; null if the server did not send it. */
  statAt(place: number): Stat | null {
    if (this.#statsAt < 0) return null;
    this.#reply.position = this.#statsAt + this.#order[place] * statBytes;
    return decodeStat(this.#reply);
  }

  *names(): Generator<string> {
    for (let place = 0; place < this.length; place++) yield this.nameAt(place);
  }

  /** For the characters that paths may have, the order of UTF-8 bytes is that of Java's strings. */
  #compare(one: number, other: number): number {
    const bytes = this.#bytes;
    const oneEnd = this.#starts[one + 1];
    const otherEnd = this.#starts[other + 1];
    let left = this.#starts[one] + 4;
    let right = this.#starts[other] + 4;
    for (; left < oneEnd && right < otherEnd; left++, right++) {
      if (bytes[left] !== bytes[right]) return bytes[left] - bytes[right];
    }
    return (oneEnd - left) - (otherEnd - right);
  }
}

async function listRaw(client: ZooKeeper, path: string): Promise<JuteReader> {
  try {
    return await sendRawRead(client, OpCode.getChildren2, withChroot(client.chroot, path));
  } catch (error) {
    // Fall back to the client: the list is too long for one reply, or the tree is being read from files.
    if (error instanceof MarshallingError || error instanceof UnimplementedError) {
      return await listViaClient(client, path);
    }
    if (!(error instanceof ZkError)) throw error;
    const reason = error instanceof ConnectionLossError ? undefined : error.reason;
    throw createZkError(error.code, { op: "getChildren", path, reason });
  }
}

/** Lists the children through the client, and encodes them as a reply. This takes more memory. */
async function listViaClient(client: ZooKeeper, path: string, watch?: WatchListener): Promise<JuteReader> {
  const { children, stat } = await client.getChildren(path, watch && { watch });
  if (children.length > runLength) await pause();
  const reply = new JuteWriter(children.reduce((bytes, name) => bytes + 4 + name.length, 4 + statBytes));
  reply.vector(children, (writer, name) => writer.string(name));
  encodeStat(reply, stat);
  return new JuteReader(reply.view());
}

/** A merge sort that periodically yields to the event loop. */
async function mergeSort(
  items: Uint32Array,
  compare: (one: number, other: number) => number,
): Promise<Uint32Array> {
  if (items.length <= runLength) return items.sort(compare);
  await pause();
  const left = await mergeSort(items.subarray(0, items.length >> 1), compare);
  const right = await mergeSort(items.subarray(items.length >> 1), compare);
  const merged = new Uint32Array(items.length);
  for (let at = 0, one = 0, other = 0; at < merged.length; at++) {
    const isLeft = other === right.length || (one < left.length && compare(left[one], right[other]) <= 0);
    merged[at] = isLeft ? left[one++] : right[other++];
    if (at % (8 * runLength) === 0) await pause();
  }
  return merged;
}
