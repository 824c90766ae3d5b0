import { JuteWriter } from "../jute/writer.ts";
import { encodeWatchEvent, type EventType } from "../protocol/watch_event.ts";
import type { Zxid } from "../protocol/zxid.ts";

/** Encodes a watch event once for all its watchers. */
export class EventFrames {
  readonly #out = new JuteWriter();
  #last = { type: -1, path: "", zxid: 0, frame: new Uint8Array(0) as Uint8Array };

  /** @returns The encoded event. The bytes are shared, and must not be modified. */
  getFrame(type: EventType, path: string, zxid: Zxid): Uint8Array {
    const last = this.#last;
    if (last.zxid === zxid && last.type === type && last.path === path) return last.frame;
    this.#out.reset();
    encodeWatchEvent(this.#out, type, path, zxid);
    this.#last = { type, path, zxid, frame: this.#out.copy() };
    return this.#last.frame;
  }
}
