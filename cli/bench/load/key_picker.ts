import { type Random, randomBelow } from "../../../src/base/random.ts";
import type { Distribution } from "./plan.ts";

/** Exponent of the Zipf distribution: the usual value in load tests. */
const zipfExponent = 0.99;

export function createKeyPicker(distribution: Distribution, count: number, random: Random): () => number {
  return distribution === "zipf" ? createZipfPicker(count, random) : () => randomBelow(random, count);
}

/**
 * Chooses key k with a probability proportional to 1 / (k + 1)^0.99, in constant time and memory.
 *
 * @see Gray et al., Quickly Generating Billion-Record Synthetic Databases (SIGMOD 1994), section 3
 */
function createZipfPicker(count: number, random: Random): () => number {
  const firstTwo = 1 + 0.5 ** zipfExponent;
  let all = 0;
  for (let rank = 1; rank <= count; rank++) all += rank ** -zipfExponent;
  const alpha = 1 / (1 - zipfExponent);
  const eta = (1 - (2 / count) ** (1 - zipfExponent)) / (1 - firstTwo / all);
  return () => {
    const part = random.uint32() / 0x100000000;
    const share = part * all;
    if (share < 1) return 0;
    if (share < firstTwo) return 1;
    return Math.min(count - 1, Math.floor(count * (eta * part - eta + 1) ** alpha));
  };
}
