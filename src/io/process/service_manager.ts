import { dlopen, ptr } from "bun:ffi";

const unixFamily = 1; // AF_UNIX
const datagram = 2; // SOCK_DGRAM
const closeOnExec = 0o2000000; // SOCK_CLOEXEC

/**
 * Reports the server's state to systemd (`Type=notify`), by the protocol of sd_notify(3).
 *
 * @param socketPath Value of `NOTIFY_SOCKET`: a path, or an abstract name that begins with `@` (unix(7)). If
 *   it is undefined or the system is not Linux, nothing is reported.
 * @returns A function that sends lines such as `READY=1` and `STATUS=leader`.
 */
export function serviceManager(socketPath: string | undefined): (...lines: string[]) => void {
  if (socketPath === undefined || socketPath === "" || process.platform !== "linux") return () => {};
  // Bun has no Unix datagram sockets, so this calls the C library.
  const libc = openLibc();
  const address = socketAddress(socketPath);
  return (...lines) => {
    const message = new TextEncoder().encode(lines.join("\n"));
    const descriptor = libc.socket(unixFamily, datagram | closeOnExec, 0);
    if (descriptor < 0) return;
    libc.sendto(descriptor, ptr(message), message.length, 0, ptr(address), address.length);
    libc.close(descriptor);
  };
}

function openLibc() {
  const functions = {
    socket: { args: ["int", "int", "int"], returns: "int" },
    sendto: { args: ["int", "ptr", "u64", "int", "ptr", "u32"], returns: "i64" },
    close: { args: ["int"], returns: "int" },
  } as const;
  try {
    return dlopen("libc.so.6", functions).symbols;
  } catch {
    return dlopen("libc.so", functions).symbols; // musl
  }
}

/** `struct sockaddr_un`: the family, then the path; an abstract name begins with a zero byte. */
function socketAddress(path: string): Uint8Array {
  const name = new TextEncoder().encode(path);
  const isAbstract = path.startsWith("@");
  const address = new Uint8Array(2 + name.length + (isAbstract ? 0 : 1));
  new DataView(address.buffer).setUint16(0, unixFamily, true);
  address.set(name, 2);
  if (isAbstract) address[2] = 0;
  return address;
}
