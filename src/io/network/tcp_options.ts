/** Calls on TCP sockets that the runtime does not offer. They work only on Linux, and only with FFI. */
import { type LibcCall, loadLibcFunction } from "../process/libc.ts";

/** The level and number of each option. */
const options = { TCP_NOTSENT_LOWAT: [6, 25], SO_RCVBUF: [1, 8] } as const;
const SIOCOUTQ = 0x5411;

const value = new Int32Array(1);
const valueBytes = new Uint8Array(value.buffer);
let setsockopt: LibcCall | undefined;
let ioctl: LibcCall | undefined;

export function setTcpOption(socket: Bun.Socket<unknown>, option: keyof typeof options, bytes: number): void {
  if (process.platform !== "linux") return;
  setsockopt ??= loadLibcFunction("setsockopt") ?? (() => 0);
  value[0] = bytes;
  setsockopt(getDescriptor(socket), ...options[option], valueBytes, valueBytes.length);
}

/** True if the peer has acknowledged all that the kernel has taken. False if the kernel cannot be asked. */
export function isAllAcknowledged(socket: Bun.Socket<unknown>): boolean {
  if (process.platform !== "linux") return false;
  ioctl ??= loadLibcFunction("ioctl") ?? (() => -1);
  return ioctl(getDescriptor(socket), SIOCOUTQ, valueBytes) === 0 && value[0] === 0;
}

/** Bun's type declarations omit `fd`. */
function getDescriptor(socket: Bun.Socket<unknown>): number {
  return (socket as unknown as { fd: number }).fd;
}
