import { HostNames, noAddress } from "../../base/host_names.ts";
import type { IpVersions } from "../../config/server_config.ts";
import { sortAddresses } from "./address.ts";
import { SystemClock } from "../system_clock.ts";

/** Each lookup blocks a thread of the runtime's pool. io/thread_pool.ts leaves room for this many. */
const lookupsMax = 16;

let running = 0;
const queued: (() => void)[] = [];

let ipVersions: IpVersions = "IPv4 first";

/** Applies to the whole process, as Java's flags do. Call it before the first lookup. */
export function useIpVersions(versions: IpVersions): void {
  ipVersions = versions;
}

/** True if a port bound to all addresses accepts IPv6 connections, too. */
export function listensOnIpv6(): boolean {
  return ipVersions !== "IPv4 only";
}

/** Asks the operating system, so that /etc/hosts and nsswitch.conf apply. */
async function lookUp(host: string): Promise<string[]> {
  if (running < lookupsMax) running++;
  else await new Promise<void>((start) => queued.push(start));
  try {
    // Load node:dns on first use, since loading it slows startup.
    const { lookup } = process.getBuiltinModule("node:dns/promises");
    const found = await lookup(host, { all: true, order: "verbatim" });
    const addresses = sortAddresses(found.map(({ address }) => address), ipVersions);
    if (addresses.length > 0) return addresses;
    throw Object.assign(new Error(`${host} has no IPv4 address`), { code: noAddress });
  } finally {
    if (queued.length === 0) running--;
    else queued.shift()!();
  }
}

/** The process-wide host name resolver, shared by all ports and connections. */
export const systemNames: HostNames = new HostNames(lookUp, new SystemClock());
