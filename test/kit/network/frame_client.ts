import { JuteReader } from "../../../src/jute/reader.ts";
import type { JuteWriter } from "../../../src/jute/writer.ts";
import { frame } from "../serving/frame.ts";

/** A reply or a watch event. */
export interface Received {
  readonly xid: number;
  readonly zxid: number;
  readonly error: number;
  readonly body: JuteReader;
}

/** A client that writes its frames itself. How they travel is up to the subclass. */
export abstract class FrameClient {
  #bytes: Uint8Array = new Uint8Array(0);

  /** Sends bytes as they are. */
  abstract sendRaw(bytes: Uint8Array): void;

  /** Keeps bytes that the server has sent until they are taken. */
  protected keep(bytes: Uint8Array): void {
    this.#bytes = new Uint8Array(Buffer.concat([this.#bytes, bytes]));
  }

  /** Sends a frame. */
  send(write: (payload: JuteWriter) => void): void {
    this.sendRaw(frame(write));
  }

  /** Takes what was received. */
  takeBytes(): Uint8Array {
    const bytes = this.#bytes;
    this.#bytes = new Uint8Array(0);
    return bytes;
  }

  /** Takes what was received as payloads of frames. */
  takeFrames(): Uint8Array[] {
    const reader = new JuteReader(this.takeBytes());
    const frames: Uint8Array[] = [];
    while (reader.remaining > 0) frames.push(reader.buffer()!.slice());
    return frames;
  }

  /** Takes what was received as replies and events. */
  take(): Received[] {
    return this.takeFrames().map((payload) => {
      const body = new JuteReader(payload);
      return { xid: body.int(), zxid: body.longNumber(), error: body.int(), body };
    });
  }
}
