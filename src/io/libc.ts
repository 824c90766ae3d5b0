/** Calls of the C library that the runtime does not offer. The library is loaded at the first use. */

/** The library of Linux, of Linux with musl, and of macOS. */
export const libraries = process.platform === "darwin" ? ["libSystem.B.dylib"] : ["libc.so.6", "libc.so"];
const errnoFunction = process.platform === "darwin" ? "__error" : "__errno_location";

/** A C function of a descriptor and a number. @returns 0, or errno. */
export type DescriptorCall = (descriptor: number, argument: number) => number;

/** What {@link loadCall} needs to know, as plain data that can be sent to another thread. */
export interface CallName {
  readonly libraries: readonly string[];
  readonly errnoFunction: string;
  readonly name: string;
}

export function callName(name: "flock" | "fcntl"): CallName {
  return { libraries, errnoFunction, name };
}

/**
 * Uses nothing of this module, so that another thread can run its source.
 *
 * @returns Undefined if the library cannot be loaded.
 */
export function loadCall({ libraries, errnoFunction, name }: CallName): DescriptorCall | undefined {
  const { dlopen, read } = process.getBuiltinModule("bun:ffi") as typeof import("bun:ffi");
  for (const library of libraries) {
    try {
      const symbols: Record<string, CallableFunction> = dlopen(library, {
        [name]: { args: ["i32", "i32"], returns: "i32" },
        [errnoFunction]: { args: [], returns: "ptr" },
      }).symbols;
      const errno = symbols[errnoFunction]();
      return (descriptor, argument) => symbols[name](descriptor, argument) === -1 ? read.i32(errno) : 0;
    } catch {
      // This system has the next one.
    }
  }
  return undefined;
}
