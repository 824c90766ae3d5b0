import { HostNames } from "../../base/host_names.ts";
import { SystemClock } from "../system_clock.ts";

/** Each lookup blocks a thread of the runtime's pool. io/thread_pool.ts leaves room for this many. */
const lookupsMax = 16;

let running = 0;
const queued: (() => void)[] = [];

/** Asks the operating system, so that /etc/hosts and nsswitch.conf apply. IPv4 addresses come first. */
async function lookUp(host: string): Promise<string[]> {
  if (running < lookupsMax) running++;
  else await new Promise<void>((start) => queued.push(start));
  try {
    // Loaded only here, as it makes a start slower.
    const { lookup } = process.getBuiltinModule("node:dns/promises");
    return (await lookup(host, { all: true, order: "ipv4first" })).map(({ address }) => address);
  } finally {
    if (queued.length === 0) running--;
    else queued.shift()!();
  }
}

/** The host names of a server process, for all of its ports and connections. */
export const systemNames: HostNames = new HostNames(lookUp, new SystemClock());
