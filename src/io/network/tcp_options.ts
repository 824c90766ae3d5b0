/** TCP options that the runtime does not offer. They are set only on Linux, and only if FFI is available. */
import { type LibcCall, loadLibcFunction } from "../libc.ts";

/** The level and number of each option. */
const options = { TCP_NOTSENT_LOWAT: [6, 25], SO_RCVBUF: [1, 8] } as const;

const value = new Int32Array(1);
const valueBytes = new Uint8Array(value.buffer);
let setsockopt: LibcCall | undefined;

export function setTcpOption(socket: Bun.Socket<unknown>, option: keyof typeof options, bytes: number): void {
  if (process.platform !== "linux") return;
  setsockopt ??= loadLibcFunction("setsockopt") ?? (() => 0);
  value[0] = bytes;
  // Bun's type declarations omit `fd`.
  const { fd } = socket as unknown as { fd: number };
  setsockopt(fd, ...options[option], valueBytes, valueBytes.length);
}
