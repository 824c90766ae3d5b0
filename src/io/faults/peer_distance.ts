/**
 * Decides which connections between servers are delayed, for `zoon bench --network-delay`.
 *
 * Both ends of a connection must agree on its delay. The server that dials knows its peer by the port. The
 * server that accepts sees only a port that the system chose. So if there are sites, the first byte of each
 * connection says whether it stays within one.
 */
import type { Socket, SocketEvents } from "../../base/network.ts";
import { DelayedSocket } from "./delayed_socket.ts";

export interface PeerDistance {
  /** Added to each round trip. The other servers must add the same. */
  readonly roundTripMs?: number;
  /** The quorum and election ports in this server's site, which have no delay. All servers or none set it. */
  readonly sitePorts?: readonly number[];
}

type Open = (socket: Socket) => SocketEvents;

const firstBytes = { withinSite: 0, betweenSites: 1 };

export function findRoundTripMs({ roundTripMs = 0, sitePorts }: PeerDistance, port: number): number {
  return sitePorts?.includes(port) ? 0 : roundTripMs;
}

export function delayDialled(distance: PeerDistance, port: number, open: Open): Open {
  const { roundTripMs, sitePorts } = distance;
  if (!roundTripMs) return open;
  const delayMs = findRoundTripMs(distance, port) / 2;
  return (socket) => {
    if (sitePorts) socket.write(Uint8Array.of(firstBytes[delayMs === 0 ? "withinSite" : "betweenSites"]));
    return delayMs === 0 ? open(socket) : new DelayedSocket(socket, delayMs, open);
  };
}

export function delayAccepted({ roundTripMs, sitePorts }: PeerDistance, open: Open): Open {
  if (!roundTripMs) return open;
  return (socket) => new (sitePorts ? SocketFromSite : DelayedSocket)(socket, roundTripMs / 2, open);
}

/** An accepted connection. Its first byte is not for the owner. */
class SocketFromSite extends DelayedSocket {
  #hasFirstByte = false;

  override onData(bytes: Uint8Array): void {
    if (this.#hasFirstByte) return super.onData(bytes);
    this.#hasFirstByte = true;
    if (bytes[0] === firstBytes.withinSite) this.delayMs = 0;
    if (bytes.length > 1) super.onData(bytes.subarray(1));
  }
}
