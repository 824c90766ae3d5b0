/** Clients that send requests as fast as a server takes them, and keep nothing of the replies. */
import { opcode } from "../../test/wire/codes.ts";
import { type Target, unlessLost, WireConnection } from "../../test/wire/connection.ts";
import { connectFrame, requestFrame, type SubOp } from "../../test/wire/frames.ts";

/** @returns The request with this index; undefined after the last one. */
export type Requests = (index: number) => SubOp | undefined;

const batchRequestsMax = 2000;
const batchBytesMax = 2_000_000;

/** Opens sessions, and closes their connections at the end of a load. */
export class Clients {
  readonly #target: Target;
  readonly #open = new Set<WireConnection>();

  constructor(target: Target) {
    this.#target = target;
  }

  /** @throws {ConnectionLost} The server refuses it. */
  async open(target = this.#target): Promise<WireConnection> {
    const connection = await WireConnection.open(target);
    this.#open.add(connection);
    void connection.closed.then(() => this.#open.delete(connection));
    connection.send(connectFrame({ timeoutMs: 40_000 }));
    await connection.nextFrame();
    return connection;
  }

  /** @returns Those that the server has not refused. */
  async openMany(count: number, target = this.#target): Promise<WireConnection[]> {
    const all = await Promise.all(Array.from({ length: count }, () => unlessLost(this.open(target))));
    return all.filter((connection) => connection !== undefined);
  }

  [Symbol.dispose](): void {
    for (const connection of this.#open) connection.destroy();
  }
}

/**
 * Sends requests in batches until they end, the tree is full, or the server closes the connection.
 *
 * @returns The number of replies that were not refusals.
 */
export async function send(connection: WireConnection, requests: Requests): Promise<number> {
  let [sent, answered, refused] = [0, 0, 0];
  let wake = () => {};
  void connection.closed.then(() => wake());
  connection.handOver((payload) => {
    const reply = new DataView(payload.buffer);
    // The xid is the request's type; a watch event has -1. A failed multi has -1 as its first result's type.
    const type = reply.getInt32(0);
    if (type === -1) return;
    if (reply.getInt32(type === opcode.multi ? 16 : 12) === -1) refused++;
    if (++answered === sent) wake();
  });
  while (refused === 0 && connection.closeKind === undefined) {
    const frames: Uint8Array[] = [];
    for (let bytes = 0; frames.length < batchRequestsMax && bytes < batchBytesMax; sent++) {
      const request = requests(sent);
      if (request === undefined) break;
      frames.push(requestFrame(request.type, request.type, request.body));
      bytes += request.body.length;
    }
    if (frames.length === 0) break;
    connection.send(Buffer.concat(frames));
    await new Promise<void>((done) => wake = done);
  }
  return answered - refused;
}

export function times(count: number, requests: Requests): Requests {
  return (index) => index < count ? requests(index) : undefined;
}
