/**
 * Creates request frames from templates: each request copies an encoded frame and writes a few digits into
 * it.
 */
import { type Random, randomBelow } from "../../../src/base/random.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { encodeAcl, openAcl } from "../../../src/protocol/acl.ts";
import { CreateFlag } from "../../../src/protocol/create_mode.ts";
import { writeMultiEnd, writeMultiHeader } from "../../../src/protocol/multi_header.ts";
import { OpCode } from "../../../src/protocol/op_code.ts";
import { createdPath, directoryOf, keyDirectory, keyPath, watchedPath } from "./layout.ts";
import { keyPicker } from "./key_picker.ts";
import type { BenchPlan } from "./plan.ts";

/** A request before its data, and what follows the data. */
interface Template {
  readonly head: Uint8Array;
  readonly pathEnd: number;
  readonly tail: Uint8Array;
  /**
   * Complete frames that differ only in their data. Empty if the size of the data is random. Their number is
   * a power of two.
   */
  readonly frames: readonly Uint8Array[];
}

type TemplateName =
  | ("get" | "exists" | "children" | "set" | "sync" | "watch" | "change")
  | `${"create" | "delete"}${"" | "Ephemeral"}`;

/** Bytes before the record: length, xid and type. */
const headerBytes = 12;
const anyVersion = -1;
/** All values are pieces of one array of random bytes. */
const valueStarts = 4096;
/** Number of different values of a fixed size, and the most bytes they may take together. */
const turnsMax = 64;
const turnsBytesMax = 256 * 1024;

/** Writes the requests of a connection. Each method writes a whole frame with xid 0. */
export class Requests {
  /** Length of the longest request. */
  readonly frameBytesMax: number;
  /** For the ledger: the key that was chosen last, and the two keys that the last multi sets. */
  key = 0;
  readonly multiKeys = [0, 0];
  readonly #random: Random;
  readonly #pickKey: () => number;
  readonly #values: Uint8Array;
  readonly #valueBytesMin: number;
  readonly #valueBytesMax: number;
  readonly templates: Readonly<Record<TemplateName, Template>>;
  readonly #multiHead: Template;
  readonly #multiSet: Template;
  readonly #multiEnd: Uint8Array;
  /** Index of the next frame of a template. */
  #turn = 0;

  constructor(plan: BenchPlan, random: Random) {
    const { root, depth } = plan;
    this.#random = random;
    this.#pickKey = keyPicker(plan.distribution, plan.keyCount, random);
    this.#valueBytesMin = plan.valueBytesMin;
    this.#valueBytesMax = plan.valueBytesMax;
    this.#values = new Uint8Array(plan.valueBytesMax + valueStarts).map(() => random.uint32());

    const key = keyPath(root, depth, 0);
    const first = { connection: 0, number: 0 };
    const created = createdPath(root, "c", first);
    const ephemeral = createdPath(root, "e", first);
    const none = [new Uint8Array(0)];
    const data = this.#turnsOfData();
    this.templates = {
      get: template(OpCode.getData, key, none, noWatch),
      exists: template(OpCode.exists, key, none, noWatch),
      children: template(OpCode.getChildren2, keyDirectory(root, depth, 0), none, noWatch),
      set: template(OpCode.setData, key, data, version),
      create: template(OpCode.create, created, data, aclAndFlags(CreateFlag.persistent)),
      delete: template(OpCode.delete, created, none, version),
      createEphemeral: template(OpCode.create, ephemeral, data, aclAndFlags(CreateFlag.ephemeral)),
      deleteEphemeral: template(OpCode.delete, ephemeral, none, version),
      sync: template(OpCode.sync, root, none, () => {}),
      watch: template(OpCode.getData, watchedPath(root), none, (writer) => writer.bool(true)),
      change: template(OpCode.setData, watchedPath(root), data, version),
    };
    this.#multiHead = multiTemplate(OpCode.check, key, headerBytes, version);
    this.#multiSet = multiTemplate(OpCode.setData, key, 0, version);
    this.#multiEnd = encoded(writeMultiEnd);
    const longest = Math.max(key.length, created.length, root.length);
    this.frameBytesMax = 256 + 3 * (4 * longest + plan.valueBytesMax);
  }

  /** Lists a directory of keys. */
  children(out: Uint8Array, at: number): number {
    const { children } = this.templates;
    const bytes = this.whole(children, out, at);
    putDigits(out, at + children.pathEnd, Math.floor(this.#pickKey() / 100), 5);
    return bytes;
  }

  /** A transaction that checks one key and sets two. */
  multi(out: Uint8Array, at: number): number {
    let to = at;
    out.set(this.#multiHead.head, to);
    putKey(out, to + this.#multiHead.pathEnd, this.#pickKey());
    to += this.#multiHead.head.length;
    out.set(this.#multiHead.tail, to);
    to += this.#multiHead.tail.length;
    const { head, pathEnd, tail } = this.#multiSet;
    for (let set = 0; set < 2; set++) {
      out.set(head, to);
      putKey(out, to + pathEnd, this.multiKeys[set] = this.#pickKey());
      to = this.#putData(out, to + head.length);
      out.set(tail, to);
      to += tail.length;
    }
    out.set(this.#multiEnd, to);
    return lengthen(out, at, to + this.#multiEnd.length - at);
  }

  /** A request for a random key. */
  ofKey(template: Template, out: Uint8Array, at: number): number {
    const bytes = this.whole(template, out, at);
    putKey(out, at + template.pathEnd, this.key = this.#pickKey());
    return bytes;
  }

  /** A request for the znode of {@linkcode createdPath}. */
  ofCreated(template: Template, out: Uint8Array, at: number, connection: number, number: number): number {
    const bytes = this.whole(template, out, at);
    putCreated(out, at + template.pathEnd, connection, number);
    return bytes;
  }

  /**
   * Writes a request with the template's own path: a single copy if possible, as copying is most of the cost.
   */
  whole({ head, tail, frames }: Template, out: Uint8Array, at: number): number {
    if (frames.length > 0) {
      const frame = frames[this.#turn++ & (frames.length - 1)];
      out.set(frame, at);
      return frame.length;
    }
    out.set(head, at);
    const end = this.#putData(out, at + head.length);
    out.set(tail, end);
    return lengthen(out, at, end + tail.length - at);
  }

  /** Data of a fixed size with its length before it; none if sizes are random. */
  #turnsOfData(): Uint8Array[] {
    if (this.#valueBytesMin !== this.#valueBytesMax) return [];
    let turns = 1;
    while (turns < turnsMax && 2 * turns * this.#valueBytesMax <= turnsBytesMax) turns *= 2;
    return Array.from({ length: turns }, () => {
      const data = new Uint8Array(4 + this.#valueBytesMax);
      this.#putData(data, 0);
      return data;
    });
  }

  #putData(out: Uint8Array, at: number): number {
    const spread = this.#valueBytesMax - this.#valueBytesMin;
    const size = this.#valueBytesMin + (spread === 0 ? 0 : randomBelow(this.#random, spread + 1));
    const from = this.#random.uint32() % valueStarts;
    putInt(out, at, size);
    out.set(this.#values.subarray(from, from + size), at + 4);
    return at + 4 + size;
  }
}

const noWatch = (writer: JuteWriter) => writer.bool(false);
const version = (writer: JuteWriter) => writer.int(anyVersion);

function aclAndFlags(flags: number): (writer: JuteWriter) => void {
  return (writer) => {
    writer.vector(openAcl, encodeAcl);
    writer.int(flags);
  };
}

function encoded(write: (writer: JuteWriter) => void): Uint8Array {
  const writer = new JuteWriter();
  write(writer);
  return writer.copy();
}

/** @param data Data to choose from. Empty: random data for each request. */
function template(
  type: number,
  path: string,
  data: readonly Uint8Array[],
  writeTail: (writer: JuteWriter) => void,
): Template {
  const head = encoded((writer) => {
    writer.int(0);
    writer.int(0);
    writer.int(type);
    writer.string(path);
  });
  const tail = encoded(writeTail);
  const frames = data.map((bytes) => {
    const frame = new Uint8Array([...head, ...bytes, ...tail]);
    lengthen(frame, 0, frame.length);
    return frame;
  });
  return { head, pathEnd: head.length, tail, frames };
}

/** One operation of a transaction. The first one follows the frame's header. */
function multiTemplate(
  type: number,
  path: string,
  before: number,
  tail: (writer: JuteWriter) => void,
): Template {
  const head = encoded((writer) => {
    if (before > 0) {
      writer.int(0);
      writer.int(0);
      writer.int(OpCode.multi);
    }
    writeMultiHeader(writer, type);
    writer.string(path);
  });
  return { head, pathEnd: head.length, tail: encoded(tail), frames: [] };
}

/** Writes a key's digits at the end of its path. */
function putKey(out: Uint8Array, end: number, key: number): void {
  putDigits(out, end, key % 100, 2);
  putDigits(out, end - 3, (key / 100) | 0, 5);
}

function putCreated(out: Uint8Array, end: number, connection: number, number: number): void {
  putDigits(out, end, number, 9);
  putDigits(out, end - 10, connection, 5);
  putDigits(out, end - 16, directoryOf(connection, number), 3);
}

/** The two digits of each number below 100. */
const pairs = new Uint8Array(200).map((_, at) =>
  0x30 + (at % 2 === 0 ? Math.floor(at / 20) : (at >> 1) % 10)
);

/** Writes two digits at a time, as divisions are the main cost. */
function putDigits(out: Uint8Array, end: number, value: number, count: number): void {
  let rest = value;
  let to = end;
  for (const first = end - count; to - first >= 2; to -= 2) {
    const hundredth = (rest / 100) | 0;
    const pair = 2 * (rest - 100 * hundredth);
    out[to - 2] = pairs[pair];
    out[to - 1] = pairs[pair + 1];
    rest = hundredth;
  }
  if (to > end - count) out[to - 1] = 0x30 + rest % 10;
}

/** Writes the frame's length in front of it. @returns The total length. */
function lengthen(out: Uint8Array, at: number, bytes: number): number {
  putInt(out, at, bytes - 4);
  return bytes;
}

/** Big-endian. */
export function putInt(out: Uint8Array, at: number, value: number): void {
  out[at] = value >>> 24;
  out[at + 1] = value >>> 16;
  out[at + 2] = value >>> 8;
  out[at + 3] = value;
}

/** Big-endian, signed. */
export function intAt(bytes: Uint8Array, at: number): number {
  return (bytes[at] << 24) | (bytes[at + 1] << 16) | (bytes[at + 2] << 8) | bytes[at + 3];
}
