/** Calls of the C library that the runtime does not offer. The library is loaded at the first use. */

/** The name of the C library. musl answers to the name of glibc, too. */
export const libcName: string = process.platform === "darwin" ? "libSystem.B.dylib" : "libc.so.6";
/** Before version 2.34, glibc has `sem_*` in its thread library. */
const libraries = [libcName, "libpthread.so.0"];
const errnoFunction = process.platform === "darwin" ? "__error" : "__errno_location";

const argumentsOf = {
  execvp: ["ptr", "ptr"],
  flock: ["i32", "i32"],
  fcntl: ["i32", "i32"],
  ioctl: ["i32", "u64", "ptr"],
  sem_init: ["ptr", "i32", "i32"],
  sem_post: ["ptr"],
  sem_wait: ["ptr"],
  setrlimit: ["i32", "ptr"],
  setsockopt: ["i32", "i32", "i32", "ptr", "i32"],
  sigaction: ["i32", "u64", "ptr"],
  setenv: ["ptr", "ptr", "i32"],
} as const;

/** A C function. @returns 0, or errno. */
export type LibcCall = (...values: (number | Uint8Array)[]) => number;

type CallName = keyof typeof argumentsOf;

/** @returns Undefined if the library cannot be loaded. */
export function loadLibcFunction(name: CallName): LibcCall | undefined {
  return load(describe(name));
}

/**
 * @returns JavaScript source that another thread can evaluate to get the result of {@link loadLibcFunction}.
 */
export function makeLoaderSource(name: CallName): string {
  return `(${load})(${JSON.stringify(describe(name))})`;
}

/** Sets an environment variable for C code, which does not see `process.env`. Does nothing on Windows. */
export function setLibcVariable(name: string, value: string): void {
  loadLibcFunction("setenv")?.(Buffer.from(`${name}\0`), Buffer.from(`${value}\0`), 1);
}

function describe(name: CallName) {
  return { libraries, errnoFunction, name, args: argumentsOf[name] };
}

/** Must use nothing else from this module, because another thread runs this function's source. */
function load({ libraries, errnoFunction, name, args }: ReturnType<typeof describe>): LibcCall | undefined {
  const { dlopen, read } = process.getBuiltinModule("bun:ffi") as typeof import("bun:ffi");
  for (const library of libraries) {
    try {
      const symbols: Record<string, CallableFunction> = dlopen(library, {
        [name]: { args, returns: "i32" },
        [errnoFunction]: { args: [], returns: "ptr" },
      }).symbols;
      const errno = symbols[errnoFunction]();
      const call = symbols[name];
      return (...values) => call(...values) === -1 ? read.i32(errno) : 0;
    } catch {
      // Try the next name of the library.
    }
  }
  return undefined;
}
