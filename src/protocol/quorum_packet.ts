import { limits } from "../base/limits.ts";
import { ChunkIntake } from "../jute/frame.ts";
import { HeldBytes } from "../jute/held_bytes.ts";
import { int32At } from "../jute/int_at.ts";
import { JuteError, JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import type { AuthId } from "./acl.ts";
import { type DataSummary, readDataSummary, writeDataSummary } from "./data_summary.ts";
import { WorkerPacketType } from "./worker_packet.ts";
import type { Zxid } from "./zxid.ts";

/*
 * A packet on the quorum port, from leader to learner or back (QuorumPacket). Packets have no length in
 * front:
 *
 *   0        type      4   PacketType
 *   4        zxid      8
 *   12       length    4   of the data; -1 for none
 *   16       data      n   by type
 *   16 + n   authinfo  4   count of ids, -1 for none; then each id as two strings, scheme and id
 *
 * After SNAP come the bytes of a tree, which end with the string "BenWasHere".
 */

/** Types of packets (constants of Leader). */
export const PacketType = {
  request: 1,
  proposal: 2,
  ack: 3,
  commit: 4,
  ping: 5,
  revalidate: 6,
  sync: 7,
  inform: 8,
  commitAndActivate: 9,
  newLeader: 10,
  followerInfo: 11,
  upToDate: 12,
  diff: 13,
  trunc: 14,
  snap: 15,
  observerInfo: 16,
  leaderInfo: 17,
  ackEpoch: 18,
  informAndActivate: 19,
  // Only Zoon has the following, and sends them only to a server that knows them. They have a number in place
  // of the zxid.
  /** 1 means that a follower is too far behind, so bulk writes wait; 0 means that they resume. */
  backlog: 900,
  /** The sender's heartbeat timeout, ms: see consensus/heartbeat.ts. */
  heartbeat: 901,
  /**
   * From the leader: the server that leads next. From a follower: its own id, as it asks for the leadership.
   */
  handOver: 902,
  /**
   * A renewal of leases: see serving/session_leases.ts. From a learner: active sessions, as in PING. From the
   * leader: the ids of those that it is ending.
   */
  renew: 903,
  /** Sent by a learner: 1 means that it is sick and should not lead, 0 that it is healthy again. */
  sick: 904,
  /** The newest txn on the leader's own disk: see consensus/leader_acks.ts. */
  leaderAck: 905,
} as const;

export type PacketType = (typeof PacketType)[keyof typeof PacketType];

const names = new Map(
  Object.entries({ ...PacketType, ...WorkerPacketType }).map((
    [name, type],
  ) => [type as number, name.toUpperCase()]),
);

/** @returns The name of a packet type, as in ZooKeeper's logs. */
export function packetName(type: number): string {
  return names.get(type) ?? `packet type ${type}`;
}

/** Version of the learner protocol, with a negotiated epoch and a configuration in NEWLEADER (Learner). */
export const learnerProtocolVersion = 0x10000;

/** The marker that follows the tree's bytes after SNAP. */
export const snapshotSignature = "BenWasHere";

const headBytes = 16;
const noBytes = new Uint8Array(0);

/** One packet. It points into the received bytes, and is valid until the next packet. */
export class QuorumPacket {
  type = 0;
  zxid: Zxid = 0;
  bytes: Uint8Array = new Uint8Array(0);
  dataStart = 0;
  /** Length of the data in bytes; -1 for null. */
  dataLength = -1;
  #authStart = 0;
  #end = 0;
  /** The ids that were last decoded, and their bytes: a cache for {@link authIds}. */
  #ids: readonly AuthId[] = [];
  #idBytes = noBytes;
  readonly #reader = new JuteReader();

  /** End of the data, exclusive. */
  get dataEnd(): number {
    return this.dataStart + Math.max(this.dataLength, 0);
  }

  /**
   * @returns A reader of the data, valid until the next call. Its methods throw {@link JuteError} if the data
   *   is too short.
   */
  data(): JuteReader {
    const reader = this.#reader;
    reader.reset(this.bytes, this.dataStart, this.dataEnd);
    return reader;
  }

  /** @returns The ids of the client that sent a REQUEST. @throws {JuteError} If they are malformed. */
  authIds(): readonly AuthId[] {
    // Successive requests often carry the same ids.
    if (this.#hasCachedIds()) return this.#ids;
    const reader = new JuteReader(this.bytes, this.#authStart, this.#end);
    this.#ids = reader.vector((one) => ({ scheme: one.string(), id: one.string() })) ?? [];
    this.#idBytes = this.bytes.slice(this.#authStart, this.#end);
    return this.#ids;
  }

  /** Copies the whole packet, with its ids. */
  copyTo(out: JuteWriter): void {
    const start = this.dataStart - headBytes;
    out.rawRange(this.bytes, start, this.#end - start);
  }

  /** Points this object at the packet at `start`. For {@link PacketSplitter} only. */
  pointAt(bytes: Uint8Array, start: number, dataLength: number, end: number): void {
    this.bytes = bytes;
    this.type = int32At(bytes, start);
    this.zxid = int32At(bytes, start + 4) * 0x100000000 + (int32At(bytes, start + 8) >>> 0);
    this.dataStart = start + headBytes;
    this.dataLength = dataLength;
    this.#authStart = this.dataEnd;
    this.#end = end;
  }

  #hasCachedIds(): boolean {
    const cached = this.#idBytes;
    const { length } = cached;
    if (length === 0 || length !== this.#end - this.#authStart) return false;
    for (let index = 0; index < length; index++) {
      if (cached[index] !== this.bytes[this.#authStart + index]) return false;
    }
    return true;
  }
}

/** Receives bytes that are not packets: the tree after SNAP. */
export interface RawConsumer {
  /** @returns The number of bytes consumed from `bytes[start, end)`. The next call begins with the rest. */
  push(bytes: Uint8Array, start: number, end: number): number;
  /** True once the whole tree has been read. The following bytes are packets again. */
  readonly done: boolean;
}

/** Receives the packets of a connection. */
export interface PacketHandler {
  onPacket(packet: QuorumPacket): void;
  /** Reports that the stream is malformed. No further packets are delivered. */
  onBadPacket(reason: string): void;
}

const intake = new ChunkIntake();

/** Cuts the stream of a quorum connection into packets. */
export class PacketSplitter {
  /** Largest size of a packet in bytes. A larger one ends the stream. */
  packetBytesMax = Infinity;
  /** While true, the handler gets no packets. The first {@link push} afterwards delivers the queued ones. */
  isHeld = false;
  readonly #dataBytesMax: number;
  readonly #packet = new QuorumPacket();
  readonly #held = new HeldBytes();
  #raw: RawConsumer | null = null;
  #stopped = false;

  /**
   * @param dataBytesMax Largest size of a packet's data. The default is above the limit for clients'
   *   requests, as a proposal adds a header and a digest (BinaryInputArchive.checkLength).
   */
  constructor(dataBytesMax: number = limits.frameBytesMax + limits.fieldBytesExtra) {
    this.#dataBytesMax = dataBytesMax;
  }

  /** Passes the raw bytes after the current packet to `consumer`, until it is done. */
  expectRaw(consumer: RawConsumer): void {
    this.#raw = consumer;
  }

  /** Ends the stream: the handler gets nothing more. */
  stop(): void {
    this.#stopped = true;
  }

  /** Consumes received bytes, and passes each completed packet to the handler. */
  push(chunk: Uint8Array, handler: PacketHandler): void {
    if (this.#stopped) return;
    const held = this.#held;
    if (held.length === 0) {
      const taken = intake.take(chunk);
      const rest = this.#split(taken, 0, chunk.length, handler);
      intake.release(taken);
      if (rest < chunk.length && !this.#stopped) held.add(chunk, rest);
      return;
    }
    held.add(chunk, 0);
    held.consumeUpTo(this.#split(held.bytes, held.start, held.end, handler));
  }

  /** @returns The offset of the first byte that was not consumed. */
  #split(bytes: Uint8Array, start: number, end: number, handler: PacketHandler): number {
    let at = start;
    try {
      while (!this.#stopped) {
        if (this.isHeld) return at;
        if (this.#raw !== null) {
          at += this.#raw.push(bytes, at, end);
          if (!this.#raw.done) return at;
          this.#raw = null;
        }
        const packetEnd = this.#findPacketEnd(bytes, at, end);
        if (packetEnd < 0) return at;
        const start = at;
        at = packetEnd;
        this.#packet.pointAt(bytes, start, int32At(bytes, start + 12), packetEnd);
        handler.onPacket(this.#packet);
      }
    } catch (thrown) {
      if (!(thrown instanceof JuteError)) throw thrown;
      this.#stopped = true;
      handler.onBadPacket(thrown.message);
    }
    return end;
  }

  /**
   * @returns The end of the packet at `at`; -1 if it is incomplete.
   * @throws {JuteError} If it is malformed.
   */
  #findPacketEnd(bytes: Uint8Array, at: number, end: number): number {
    if (end - at < headBytes) return -1;
    let next = at + headBytes + validateFieldLength(int32At(bytes, at + 12), this.#dataBytesMax);
    if (next - at > this.packetBytesMax) throw new JuteError(`unreasonable packet of ${next - at} bytes`);
    if (end - next < 4) return -1;
    const ids = int32At(bytes, next);
    if (ids > limits.authIdsMax || ids < -1) throw new JuteError(`unreasonable number of ids: ${ids}`);
    next += 4;
    // Each id has two strings, each with a 4-byte length prefix.
    const idsEnd = Math.min(next + limits.authIdBytesMax + 8 * ids, at + this.packetBytesMax);
    for (let field = 0; field < 2 * ids; field++) {
      if (end - next < 4) return -1;
      next += 4 + validateFieldLength(int32At(bytes, next), limits.authIdBytesMax);
      if (next > idsEnd) throw new JuteError("unreasonably long ids");
      if (next > end) return -1;
    }
    return next;
  }
}

function validateFieldLength(length: number, max: number): number {
  if (length < -1 || length > max) throw new JuteError(`unreasonable length ${length}`);
  return Math.max(length, 0);
}

export function writePacket(
  out: JuteWriter,
  type: PacketType | WorkerPacketType,
  zxid: Zxid,
  data: Uint8Array | null,
): void {
  out.reserve(20);
  out.int(type);
  out.longNumber(zxid);
  out.buffer(data);
  out.int(-1);
}

/** @returns True if these ids are within the limits for a REQUEST packet. */
export function idsFitPacket(ids: readonly AuthId[]): boolean {
  let bytes = 0;
  // UTF-8 needs at most three bytes for a UTF-16 unit.
  for (const { scheme, id } of ids) bytes += 3 * ((scheme?.length ?? 0) + (id?.length ?? 0));
  return ids.length <= limits.authIdsMax && bytes <= limits.authIdBytesMax;
}

/** Writes a packet that carries a client's request, with the client's ids. */
export function writePacketWithIds(
  out: JuteWriter,
  type: PacketType,
  zxid: Zxid,
  data: JuteWriter,
  authIds: readonly AuthId[],
): void {
  out.reserve(20 + data.length);
  out.int(type);
  out.longNumber(zxid);
  out.int(data.length);
  out.rawFromWriter(data);
  out.vector(authIds, (writer, id) => {
    writer.string(id.scheme);
    writer.string(id.id);
  });
}

/** Writes a packet with the data `bytes[start, end)`, usually a txn entry. */
export function writeEntryPacket(
  out: JuteWriter,
  type: PacketType,
  zxid: Zxid,
  bytes: Uint8Array,
  start: number,
  end: number,
): void {
  out.reserve(20 + end - start);
  out.int(type);
  out.longNumber(zxid);
  out.int(end - start);
  out.rawRange(bytes, start, end - start);
  out.int(-1);
}

/** The data with which a learner identifies itself to the leader (LearnerInfo). */
export interface LearnerInfo {
  /** The learner's server id; -1 if it sent none. */
  readonly serverId: number;
  readonly protocolVersion: number;
  readonly configVersion: Zxid;
  /** Largest txn or request that the learner reads, in bytes. Only Zoon sends this, and Apache ignores it. */
  readonly fieldBytesMax?: number;
  /** Bits of `LearnerFeature`. Sent only after `fieldBytesMax`. */
  readonly features?: number;
}

/** True for the two packets by which learners introduce themselves. */
export function isLearnerInfo({ type }: QuorumPacket): boolean {
  return type === PacketType.followerInfo || type === PacketType.observerInfo;
}

/**
 * Decodes the data of FOLLOWERINFO or OBSERVERINFO. Fields may be missing at the end, as in Apache's Leader.
 */
export function decodeLearnerInfo(packet: QuorumPacket): LearnerInfo {
  const { dataLength } = packet;
  const reader = packet.data();
  const serverId = dataLength >= 8 ? reader.longNumber() : -1;
  const protocolVersion = dataLength >= 12 ? reader.int() : 0;
  const configVersion = dataLength >= 20 ? reader.longNumber() : 0;
  const fieldBytesMax = dataLength >= 24 ? reader.int() : undefined;
  const features = dataLength >= 28 ? reader.int() : undefined;
  return { serverId, protocolVersion, configVersion, fieldBytesMax, features };
}

/**
 * The zxid of a REQUEST whose session is global. Apache's learners always send -1, and its leaders ignore the
 * field. Without it, a leader cannot tell a closed session from one that is local to the learner.
 */
export const ofGlobalSession: Zxid = 0;

/** What Zoon's leaders add to LEADERINFO, after the protocol version. */
export interface LeaderInfo {
  /** Largest txn or request that the leader reads, in bytes. */
  readonly fieldBytesMax: number;
  /** Bits of `LeaderFeature`. */
  readonly features: number;
  /** A main process sends none to its workers. */
  readonly data?: DataSummary;
}

/** @returns The data of LEADERINFO. */
export function encodeLeaderInfo({ fieldBytesMax, features, data }: LeaderInfo): Uint8Array {
  const out = new JuteWriter(1024);
  for (const value of [learnerProtocolVersion, fieldBytesMax, features]) out.int(value);
  if (data !== undefined) writeDataSummary(out, data);
  return out.view();
}

/** @returns Null for an Apache server. */
export function decodeLeaderInfo(packet: QuorumPacket): LeaderInfo | null {
  if (packet.dataLength < 12) return null;
  const data = packet.data();
  data.skip(4);
  const info = { fieldBytesMax: data.int(), features: data.int() };
  const summary = readDataSummary(data);
  return summary === undefined ? info : { ...info, data: summary };
}

/** Writes FOLLOWERINFO or OBSERVERINFO. The zxid holds the accepted epoch. */
export function writeLearnerInfo(
  out: JuteWriter,
  type: typeof PacketType.followerInfo | typeof PacketType.observerInfo,
  zxid: Zxid,
  info: LearnerInfo,
): void {
  out.int(type);
  out.longNumber(zxid);
  const own = [info.fieldBytesMax, info.features].filter((field) => field !== undefined);
  out.int(20 + 4 * own.length);
  out.longNumber(info.serverId);
  out.int(info.protocolVersion);
  out.longNumber(info.configVersion);
  for (const field of own) out.int(field);
  out.int(-1);
}
