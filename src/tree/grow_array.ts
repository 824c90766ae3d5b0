/** @returns A copy of `numbers` that is at least twice as long, and long enough to include `index`. */
export function growArray(numbers: Int32Array<ArrayBuffer>, index = 0): Int32Array<ArrayBuffer> {
  const larger = new Int32Array(Math.max(numbers.length * 2, index + 1));
  larger.set(numbers);
  return larger;
}
