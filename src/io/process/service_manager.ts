/** Reports the server's state to systemd (`Type=notify`), by the protocol of sd_notify(3). */
import { dlopen, ptr } from "bun:ffi";
import type { Logger } from "../../base/log.ts";
import { libcName } from "./libc.ts";

const unixFamily = 1; // AF_UNIX
const datagram = 2; // SOCK_DGRAM
const closeOnExec = 0o2000000; // SOCK_CLOEXEC
const dontWait = 0x40; // MSG_DONTWAIT

/** Sends lines such as `READY=1` and `STATUS=leader`. */
export type Notify = (...lines: string[]) => void;

/**
 * @param socketPath Value of `NOTIFY_SOCKET`: a path, or an abstract name that begins with `@` (unix(7)). If
 *   it is empty or the system is not Linux, nothing is reported.
 */
export function openServiceManager(socketPath: string, logger: Logger): Notify {
  if (socketPath === "" || process.platform !== "linux") return () => {};
  // Bun has no Unix datagram sockets, so this calls the C library.
  const libc = openLibc();
  if (libc === undefined) return createCommandNotifier(logger);
  const address = encodeAddress(socketPath);
  return (...lines) => {
    const message = new TextEncoder().encode(lines.join("\n"));
    const descriptor = libc.socket(unixFamily, datagram | closeOnExec, 0);
    if (descriptor < 0) return;
    // A busy systemd must not stall the server. Wait only for READY: without it, startup never completes.
    const flags = lines.includes("READY=1") ? 0 : dontWait;
    libc.sendto(descriptor, ptr(message), message.length, flags, ptr(address), address.length);
    libc.close(descriptor);
  };
}

/** @returns Undefined without `bun:ffi`, as under `MemoryDenyWriteExecute=yes`. */
function openLibc() {
  const functions = {
    socket: { args: ["int", "int", "int"], returns: "int" },
    sendto: { args: ["int", "ptr", "u64", "int", "ptr", "u32"], returns: "i64" },
    close: { args: ["int"], returns: "int" },
  } as const;
  try {
    return dlopen(libcName, functions).symbols;
  } catch {
    return undefined;
  }
}

/** Runs `systemd-notify`, one call after the other. The unit needs `NotifyAccess=all` for that. */
function createCommandNotifier(logger: Logger): Notify {
  let last = Promise.resolve();
  return (...lines) => {
    last = last.then(async () => {
      const code = await Bun.spawn(["systemd-notify", ...lines], { stdout: "ignore" }).exited;
      if (code !== 0) throw new Error(`exit code ${code}`);
    }).catch((error: Error) =>
      logger.warn("systemd cannot be notified: bun:ffi is not available, and systemd-notify failed", {
        error: error.message,
        remedy: "remove MemoryDenyWriteExecute=yes from the unit",
      })
    );
  };
}

/** `struct sockaddr_un`: the family, then the path; an abstract name begins with a zero byte. */
function encodeAddress(path: string): Uint8Array {
  const name = new TextEncoder().encode(path);
  const isAbstract = path.startsWith("@");
  const address = new Uint8Array(2 + name.length + (isAbstract ? 0 : 1));
  new DataView(address.buffer).setUint16(0, unixFamily, true);
  address.set(name, 2);
  if (isAbstract) address[2] = 0;
  return address;
}
