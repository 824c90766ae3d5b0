/** What the command line needs beyond the library's API. */

/** The data from which each service instance was read. It has the digits that a `number` cannot hold. */
export const storedData: WeakMap<object, Uint8Array | null> = new WeakMap();
