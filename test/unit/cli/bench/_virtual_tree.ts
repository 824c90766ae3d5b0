/** Just enough of a tree for watches and locks. Each path outside the locks exists, and has a version. */
import type { JuteReader } from "../../../../src/jute/reader.ts";
import { ErrorCode } from "../../../../src/protocol/error_code.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { ByteWriter } from "../../../wire/frames.ts";

/** A connection to a virtual server. */
export interface VirtualClient {
  send(message: ByteWriter): void;
  sendEvent(message: ByteWriter): void;
  close(): void;
  readonly ignoresSetWatches?: boolean;
}

export class VirtualTree {
  readonly #znodes = new Map<string, Uint8Array | null>();
  readonly #changes = new Map<string, { version: number; zxid: number }>();
  readonly #watchers = new Map<string, VirtualClient[]>();
  #sequence = 0;
  #zxid = 0;

  countWatchers(): number[] {
    return [...this.#watchers.values()].map(({ length }) => length);
  }

  serve(request: JuteReader, client: VirtualClient): void {
    const { send } = client;
    const [xid, op] = [request.int(), request.int()];
    const reply = (code = 0) => new ByteWriter().int(xid).long(this.#zxid).int(code);
    if (op === OpCode.closeSession) return client.close();
    if (op === OpCode.ping) return send(reply());
    if (op === OpCode.multi) return send(this.#serveMulti(request, reply()));
    if (op === OpCode.setWatches) {
      if (!client.ignoresSetWatches) this.#setWatches(request, client);
      return send(reply());
    }
    let path = request.string()!;
    if (op === OpCode.create) {
      if (path.endsWith("-")) path += String(this.#sequence++).padStart(10, "0");
      if (this.#znodes.has(path)) return send(reply(ErrorCode.nodeExists));
      this.#znodes.set(path, request.buffer());
    } else if (op === OpCode.getChildren) {
      const names = [...this.#znodes.keys()].map((each) => each.slice(path.length + 1));
      return send(names.reduce((list, name) => list.buffer(Buffer.from(name)), reply().int(names.length)));
    } else if (op === OpCode.getData) {
      if (path.includes("/lock") && !this.#znodes.has(path)) return send(reply(ErrorCode.noNode));
      if (request.bool()) this.#watchers.getOrInsert(path, []).push(client);
      return send(this.#appendStat(reply().buffer(this.#znodes.get(path) ?? new Uint8Array()), path));
    } else if (op === OpCode.delete || op === OpCode.setData) this.#change(path);
    send(this.#appendStat(reply(), path));
  }

  #serveMulti(request: JuteReader, reply: ByteWriter): ByteWriter {
    for (;;) {
      const [op, isEnd] = [request.int(), request.bool(), request.int()];
      reply.int(op).bool(isEnd).int(0);
      if (isEnd) return reply;
      const path = request.string()!;
      if (op === OpCode.setData) {
        request.buffer();
        this.#change(path);
        this.#appendStat(reply, path);
      }
      request.int();
    }
  }

  #setWatches(request: JuteReader, client: VirtualClient): void {
    const seenZxid = Number(request.long());
    for (let count = request.int(); count > 0; count--) {
      const path = request.string()!;
      if ((this.#changes.get(path)?.zxid ?? 0) > seenZxid) client.sendEvent(encodeEvent(path));
      else this.#watchers.getOrInsert(path, []).push(client);
    }
  }

  #change(path: string): void {
    this.#znodes.delete(path);
    this.#changes.set(path, { version: (this.#changes.get(path)?.version ?? 0) + 1, zxid: ++this.#zxid });
    const watchers = this.#watchers.get(path) ?? [];
    this.#watchers.delete(path);
    for (const watcher of watchers) watcher.sendEvent(encodeEvent(path));
  }

  #appendStat(reply: ByteWriter, path: string): ByteWriter {
    const version = this.#changes.get(path)?.version ?? 0;
    return reply.long(0).long(0).long(0).long(0).int(version).int(0).int(0).long(0).int(0).int(0).long(0);
  }
}

function encodeEvent(path: string): ByteWriter {
  return new ByteWriter().int(-1).long(0).int(0).int(3).int(3).buffer(Buffer.from(path));
}
