import { concatBytes } from "../base/bytes.ts";
import type { JuteReader } from "../jute/reader.ts";
import { JuteWriter } from "../jute/writer.ts";
import { WorkerPacketType } from "../protocol/worker_packet.ts";
import type { QuorumLink } from "../replication/quorum_link.ts";

/** Maximum bytes of text in one packet. Longer answers are split across packets. */
const pieceBytes = 256 * 1024;

/** Sends the reply to the four-letter word request `number`, in several packets if the reply is long. */
export function sendPieces(link: QuorumLink, number: number, text: string): void {
  const bytes = new TextEncoder().encode(text);
  for (let at = 0; at === 0 || at < bytes.length; at += pieceBytes) {
    const out = new JuteWriter(64);
    out.int(number);
    out.bool(at + pieceBytes >= bytes.length);
    out.raw(bytes.subarray(at, at + pieceBytes));
    link.send(WorkerPacketType.answer, -1, out.view());
  }
}

/** Joins a reply that comes in several packets. */
export class Pieces {
  readonly #parts: Uint8Array[] = [];

  /**
   * @param reader Stands after the word's number.
   * @returns The whole answer, or null if more follows.
   * @throws {JuteError}
   */
  addPiece(reader: JuteReader): string | null {
    const isLast = reader.bool();
    this.#parts.push(reader.bytes.slice(reader.position, reader.end));
    return isLast ? new TextDecoder().decode(concatBytes(this.#parts)) : null;
  }
}
