/** Writes the paths and values of requests. Each path is a pre-encoded template with its digits replaced. */
import { type Random, randomBelow } from "../../../src/base/random.ts";
import { JuteWriter } from "../../../src/jute/writer.ts";
import { createKeyPicker } from "./key_picker.ts";
import { chooseDirectory, createdPath, keyDirectory, keyPath } from "./layout.ts";
import type { BenchPlan } from "./plan.ts";

/** Values are slices of one array of random bytes. This is the number of possible start offsets. */
const valueStarts = 4096;

export class RequestFields {
  readonly #plan: BenchPlan;
  readonly #random: Random;
  readonly #pickKey: () => number;
  readonly #values: Uint8Array;
  readonly #paths: Readonly<Record<"key" | "directory" | "c" | "e", JuteWriter>>;

  constructor(plan: BenchPlan, random: Random) {
    const { root, depth } = plan;
    this.#plan = plan;
    this.#random = random;
    this.#pickKey = createKeyPicker(plan.distribution, plan.keyCount, random);
    this.#values = new Uint8Array(plan.valueBytesMax + valueStarts).map(() => random.uint32());
    this.#paths = {
      key: encodePath(keyPath(root, depth, 0)),
      directory: encodePath(keyDirectory(root, depth, 0)),
      c: encodePath(createdPath(root, "c", 0, 0)),
      e: encodePath(createdPath(root, "e", 0, 0)),
    };
  }

  /** Writes the path of a key (default: a random one). @returns That key. */
  writeKey(out: JuteWriter, key = this.#pickKey()): number {
    out.rawFromWriter(this.#paths.key);
    putDigits(out, 0, key % 100, 2);
    putDigits(out, 3, (key / 100) | 0, 5);
    return key;
  }

  /** Writes the path of the directory of a random key. */
  writeDirectory(out: JuteWriter): void {
    out.rawFromWriter(this.#paths.directory);
    putDigits(out, 0, (this.#pickKey() / 100) | 0, 5);
  }

  /**
   * Writes the path of a created znode (see {@linkcode createdPath}).
   *
   * @returns The index of its directory.
   */
  writeCreated(out: JuteWriter, kind: "c" | "e", connection: number, number: number): number {
    const directory = chooseDirectory(connection, number);
    out.rawFromWriter(this.#paths[kind]);
    putDigits(out, 0, number, 9);
    putDigits(out, 10, connection, 5);
    putDigits(out, 16, directory, 3);
    return directory;
  }

  writeValue(out: JuteWriter): void {
    const { valueBytesMin: min, valueBytesMax: max } = this.#plan;
    const size = min === max ? min : min + randomBelow(this.#random, max - min + 1);
    out.int(size);
    out.rawRange(this.#values, this.#random.uint32() % valueStarts, size);
  }
}

function encodePath(path: string): JuteWriter {
  const writer = new JuteWriter(64);
  writer.string(path);
  return writer;
}

/** The two digits of each number below 100. Writing two at a time halves the divisions. */
const pairs = Uint16Array.from({ length: 100 }, (_, at) => 0x3030 + 256 * Math.floor(at / 10) + at % 10);

/** Overwrites `count` digits that end `back` bytes before the end of the output. */
function putDigits({ dataView, length }: JuteWriter, back: number, value: number, count: number): void {
  const first = length - back - count;
  let rest = value | 0;
  for (let at = length - back - 2; at >= first; at -= 2) {
    const hundredth = (rest / 100) | 0;
    dataView.setUint16(at, pairs[rest - 100 * hundredth]);
    rest = hundredth;
  }
  if (count % 2 === 1) dataView.setUint8(first, 0x30 + rest);
}
