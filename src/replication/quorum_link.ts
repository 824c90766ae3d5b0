import { limits } from "../base/limits.ts";
import type { MemoryBudget } from "../base/memory_budget.ts";
import type { Socket, SocketEvents } from "../base/network.ts";
import type { Trace } from "../base/trace.ts";
import type { AuthId } from "../protocol/acl.ts";
import { ByteQueue } from "../jute/byte_queue.ts";
import { chunks } from "../jute/chunk_pool.ts";
import { JuteWriter } from "../jute/writer.ts";
import {
  decodeLearnerInfo,
  isLearnerInfo,
  type LeaderInfo,
  type PacketHandler,
  packetName,
  PacketSplitter,
  type PacketType,
  type QuorumPacket,
  type RawConsumer,
  snapshotSignature,
  writeEntryPacket,
  writePacket,
  writePacketWithIds,
} from "../protocol/quorum_packet.ts";
import type { WorkerPacketType } from "../protocol/worker_packet.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { ServerId } from "../quorum/quorum.ts";
import type { EventLoopTurn } from "../serving/event_loop_turn.ts";
import type { TreeSnapshotCursor } from "../tree/tree_snapshot.ts";

export interface QuorumLinkHost {
  /** Maximum bytes of one packet's data (`jute.maxbuffer`, `jute.maxbuffer.extrasize`). */
  readonly fieldBytesMax: number;
  /** The limit assumed for servers that do not report theirs, such as Apache's. */
  readonly apacheFieldBytesMax: number;
  readonly budget: MemoryBudget;
  readonly turn: Pick<EventLoopTurn, "begin" | "onLinkOutput">;
}

export interface QuorumLinkEffects {
  onPacket(packet: QuorumPacket): void;
  /** Called after all packets of one socket read have been handled. */
  onInputEnd?(): void;
  /** Called when a socket read does not complete a packet: the packet is large, or the link is slow. */
  onPartOfPacket?(): void;
  /** The connection ended. No event follows. */
  onLinkClosed(reason: string): void;
}

/**
 * Hears of the progress of {@link QuorumLink.sendTree} and {@link QuorumLink.sendPackets}, at the end of an
 * event-loop turn.
 */
export interface TreeSending {
  /** The socket has sent the previous piece, and the next piece was written. */
  onPiece(bytes: number): void;
  /** The last piece was written. The packets queued during the transfer are sent next. */
  onSent(): void;
}

/** Data that is too large to be written at once, and is sent in pieces. */
interface Pieces {
  /** Writes about {@link pieceBytes}. @returns True if this was the last piece. */
  writeSome(out: JuteWriter): boolean;
  close(): void;
}

/**
 * Packets are collected until the event-loop turn ends, or until they have this many bytes. The proposals of
 * 1500 clients that write 100 bytes each should fit.
 */
const outBytesMax = 256 * 1024;
/** Size of a piece, in bytes. One is sent per event-loop turn, so other work is done in between. */
const pieceBytes = 256 * 1024;

/**
 * A connection between leader and learner, for either side. It splits the input into packets, and writes once
 * per event-loop turn.
 *
 * While a tree or many txns are sent, packets wait behind it. Above `linkQueueBytesMax` the
 * connection is closed.
 */
export class QuorumLink implements SocketEvents, PacketHandler {
  readonly socket: Socket;
  /** Id of the other server; -1 while unknown. */
  peer = -1;
  /** Maximum size of a packet's data that this server accepts, and that the peer accepts, in bytes. */
  readonly fieldBytesMax: number;
  peerFieldBytesMax: number;
  /** The content of the other side's LEADERINFO. Null unless the other side is a Zoon leader. */
  leaderInfo: LeaderInfo | null = null;
  /** True if the other side runs Apache 3.4, which lacks containers, TTL znodes and reconfig. */
  isApache34 = false;
  readonly #host: QuorumLinkHost;
  readonly #trace: Trace | undefined;
  readonly #splitter: PacketSplitter;
  readonly #out = new JuteWriter(4096, chunks);
  #effects: QuorumLinkEffects | null = null;
  /** Input that arrived before the link had an owner. */
  #early: Uint8Array[] = [];
  #earlyBytes = 0;
  /** The transfer in progress. `behind` queues the packets to send after its last piece. */
  #transfer: { pieces: Pieces; sending: TreeSending; out: JuteWriter; behind: ByteQueue } | null = null;
  #unsentBytes = 0;
  /** True if the current read has completed a packet. */
  #hasPacket = false;
  #dirty = false;
  #closed = false;

  constructor(host: QuorumLinkHost, socket: Socket, trace: Trace | undefined) {
    this.#host = host;
    this.fieldBytesMax = host.fieldBytesMax;
    this.peerFieldBytesMax = Math.min(host.fieldBytesMax, host.apacheFieldBytesMax);
    this.socket = socket;
    this.#trace = trace;
    this.#splitter = new PacketSplitter(host.fieldBytesMax);
  }

  /** Maximum size of an incoming packet. With Infinity, only the limits of its fields apply. */
  set packetBytesMax(bytes: number) {
    this.#splitter.packetBytesMax = bytes;
  }

  /** Bytes that are still waiting to be sent. */
  get waitingBytes(): number {
    return this.#unsentBytes + (this.#transfer?.behind.length ?? 0) + this.#out.length;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** The id in the learner's first packet, if that arrived before there was an owner. */
  get announcedId(): ServerId | undefined {
    let id: ServerId | undefined;
    const splitter = new PacketSplitter(this.#host.fieldBytesMax);
    const handler: PacketHandler = {
      onPacket(packet) {
        splitter.stop();
        if (isLearnerInfo(packet)) id = decodeLearnerInfo(packet).serverId;
      },
      onBadPacket() {},
    };
    for (const bytes of this.#early) splitter.push(bytes, handler);
    return id;
  }

  /** Address of the other side, for the log. */
  get address(): string {
    return `${this.socket.remoteAddress}:${this.socket.remotePort}`;
  }

  /** Sets the handler of packets. Packets that arrived earlier are handled at once. */
  setOwner(effects: QuorumLinkEffects): void {
    this.#effects = effects;
    for (const bytes of this.#early.splice(0)) {
      if (!this.#closed) this.#splitter.push(bytes, this);
    }
    if (!this.#closed) effects.onInputEnd?.();
  }

  onData(bytes: Uint8Array): void {
    this.#host.turn.begin();
    if (this.#effects !== null) {
      this.#hasPacket = false;
      this.#splitter.push(bytes, this);
      if (this.#closed) return;
      return this.#hasPacket ? this.#effects.onInputEnd?.() : this.#effects.onPartOfPacket?.();
    }
    this.#early.push(bytes.slice());
    this.#earlyBytes += bytes.length;
    if (this.#earlyBytes > limits.learnerGreetingBytesMax) {
      this.close("it sent too much data before it was accepted");
    }
  }

  onDrain(): void {
    this.#host.turn.begin();
    this.#unsentBytes = 0;
    if (this.#transfer !== null) this.#markDirty();
  }

  onClose(error: Error | null): void {
    this.#end(error === null ? "the connection was closed" : `the connection broke: ${error.message}`);
  }

  onPacket(packet: QuorumPacket): void {
    if (this.#closed) return;
    this.#hasPacket = true;
    this.#trace?.({ kind: "receive", peer: this.peer, packet: packetName(packet.type), zxid: packet.zxid });
    this.#effects!.onPacket(packet);
  }

  onBadPacket(reason: string): void {
    this.close(`it sent an invalid packet: ${reason}`);
  }

  /** Stops reading. Packets that were read already are still handled. */
  pause(): void {
    if (!this.#closed) this.socket.pause();
  }

  /** Resumes reading. */
  resume(): void {
    if (!this.#closed) this.socket.resume();
  }

  /** Like {@link pause}, but the packets that were read already wait, too. */
  hold(): void {
    this.#splitter.isHeld = true;
    this.pause();
  }

  /** Ends a {@link hold}, and handles the packets that waited. */
  release(): void {
    if (!this.#splitter.isHeld) return;
    this.#splitter.isHeld = false;
    this.resume();
    this.onData(new Uint8Array(0));
  }

  /** The next bytes are a tree, not a packet. */
  expectTree(consumer: RawConsumer): void {
    this.#splitter.expectRaw(consumer);
  }

  send(type: PacketType | WorkerPacketType, zxid: Zxid, data: Uint8Array | null): void {
    if (this.#closed) return;
    this.#trace?.({ kind: "send", peer: this.peer, packet: packetName(type), zxid });
    writePacket(this.#out, type, zxid, data);
    this.#markDirty();
  }

  /**
   * Sends a packet without data before the end of the event-loop turn, unless a tree or many txns are being
   * sent.
   */
  sendNow(type: PacketType, zxid: Zxid): void {
    this.send(type, zxid, null);
    if (this.#transfer === null) this.flush();
  }

  sendEntry(type: PacketType, zxid: Zxid, bytes: Uint8Array, start: number, end: number): void {
    if (this.#closed) return;
    this.#trace?.({ kind: "send", peer: this.peer, packet: packetName(type), zxid });
    writeEntryPacket(this.#out, type, zxid, bytes, start, end);
    this.#markDirty();
  }

  /** Sends a client's request with the ids that the client authenticated. */
  sendWithIds(type: PacketType, zxid: Zxid, data: JuteWriter, authIds: readonly AuthId[]): void {
    if (this.#closed) return;
    this.#trace?.({ kind: "send", peer: this.peer, packet: packetName(type), zxid });
    writePacketWithIds(this.#out, type, zxid, data, authIds);
    this.#markDirty();
  }

  /** Sends a received packet unchanged. */
  relay(packet: QuorumPacket): void {
    if (this.#closed) return;
    this.#trace?.({ kind: "send", peer: this.peer, packet: packetName(packet.type), zxid: packet.zxid });
    packet.copyTo(this.#out);
    this.#markDirty();
  }

  /** Sends packets that `fill` writes into the buffer. */
  write(fill: (out: JuteWriter) => void): void {
    if (this.#closed) return;
    fill(this.#out);
    this.#markDirty();
  }

  /** Sends a tree in pieces, then its signature. Packets sent from now on follow it. */
  sendTree(cursor: TreeSnapshotCursor, sending: TreeSending): void {
    this.#sendPieces({
      writeSome(out) {
        const isDone = cursor.writeSome(out, pieceBytes);
        if (isDone) out.string(snapshotSignature);
        return isDone;
      },
      close: () => cursor.close(),
    }, sending);
  }

  /**
   * Sends packets that are encoded already. Many are sent in pieces, so that `onPiece` shows that a slow link
   * works.
   */
  sendPackets(packets: Uint8Array, onPiece: () => void): void {
    if (packets.length <= pieceBytes) return this.write((out) => out.raw(packets));
    let at = 0;
    this.#sendPieces(
      {
        writeSome(out) {
          out.raw(packets.subarray(at, at += pieceBytes));
          return at >= packets.length;
        },
        close() {},
      },
      { onPiece, onSent() {} },
    );
  }

  #sendPieces(pieces: Pieces, sending: TreeSending): void {
    if (this.#closed) return pieces.close();
    this.#writeBuffered();
    this.#transfer = { pieces, sending, out: new JuteWriter(2 * pieceBytes), behind: new ByteQueue() };
    this.#markDirty();
  }

  /** Writes the buffer to the socket. */
  flush(): void {
    this.#dirty = false;
    if (this.#closed) return;
    if (this.#transfer === null) this.#writeBuffered();
    else if (this.#unsentBytes === 0) this.#sendPiece();
    if (this.waitingBytes > this.#host.budget.linkQueueBytesMax) {
      this.close("it is not reading the data sent to it");
    }
  }

  /** Writes the buffered packets to the socket, or queues them if a transfer is in progress. */
  #writeBuffered(): void {
    const out = this.#out;
    if (out.length === 0) return;
    if (this.#transfer === null) this.#unsentBytes = this.socket.write(out.view());
    else this.#transfer.behind.push(out.view());
    out.reset(2 * outBytesMax);
  }

  /** Closes the connection and tells the owner. Bytes that the network does not take at once are lost. */
  close(reason: string): void {
    if (this.#closed) return;
    if (this.#transfer === null) this.#writeBuffered();
    this.socket.destroy();
    this.#end(reason);
  }

  #sendPiece(): void {
    const { pieces, sending, out, behind } = this.#transfer!;
    out.reset();
    const done = pieces.writeSome(out);
    this.#unsentBytes = this.socket.write(out.view());
    sending.onPiece(out.length);
    if (done) {
      this.#transfer = null;
      behind.drain((part) => {
        this.#unsentBytes = this.socket.write(part);
        return part.length;
      });
      sending.onSent();
    }
    if (done || this.#unsentBytes === 0) this.#markDirty();
  }

  #markDirty(): void {
    if (this.#out.length >= outBytesMax) this.#writeBuffered();
    if (this.#dirty) return;
    this.#dirty = true;
    this.#host.turn.onLinkOutput(this);
  }

  #end(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#splitter.stop();
    this.#transfer?.pieces.close();
    this.#transfer = null;
    this.#early = [];
    this.#host.turn.begin();
    this.#effects?.onLinkClosed(reason);
  }
}
