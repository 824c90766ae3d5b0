/**
 * Connects a server's TLS identities to each other, through the code with which a server accepts and dials.
 * The TLS library is stricter than Java in many ways, and only a handshake shows them all.
 *
 * It uses a free port of loopback, so the real server may run. It checks no host names, so it asks no DNS.
 */
import { type LogFields, silentLogger } from "../../../src/base/log.ts";
import { ignoringEvents, ListenError, type Socket } from "../../../src/base/network.ts";
import type { DialStores } from "../../../src/config/tls_config.ts";
import { BunNetwork } from "../../../src/io/network/bun_network.ts";
import { FailedHandshakes } from "../../../src/io/tls/failed_handshakes.ts";
import { PeerNames } from "../../../src/io/tls/peer_names.ts";
import type { TlsIdentity } from "../../../src/io/tls/tls_identity.ts";

const loopback = "127.0.0.1";
/** A handshake that takes longer, in ms, has no result. */
const timeoutMs = 5000;

/** The two sides of a port with TLS. */
export interface HandshakeSides {
  readonly accepting: TlsIdentity;
  readonly dialling: TlsIdentity;
}

/** Accepts every server that it dials, so that only the caller's certificate is tried. */
class TrustingPeers extends PeerNames {
  override findDialledPeerProblem(): undefined {}
}

export interface HandshakeOptions {
  /** The side whose certificate is tried. If it is `accepting`, that side must ask for no certificate. */
  readonly shows: keyof HandshakeSides;
  readonly isForClients: boolean;
  readonly dialStores: DialStores | undefined;
}

/** @returns Why the handshake has failed; undefined if it has not, or if this machine has no loopback. */
export async function connectToSelf(
  { accepting, dialling }: HandshakeSides,
  { shows, isForClients, dialStores }: HandshakeOptions,
): Promise<string | undefined> {
  const peers = new (shows === "accepting" ? PeerNames : TrustingPeers)({
    config: { checksNames: false, checksCallers: false, dialStores },
    memberHosts: () => [],
    resolve: () => Promise.resolve([]),
  });
  /** Why the port has refused the connection; undefined if it has accepted it, or if there is no result. */
  const verdict = Promise.withResolvers<string | undefined>();
  const warn = (_message: string, { reason }: LogFields = {}) => verdict.resolve(String(reason));
  const failures = new FailedHandshakes();
  const network = new BunNetwork({
    tls: { identity: accepting, logger: { ...silentLogger, warn }, ...(isForClients ? {} : { peers }) },
    dialTls: { identity: dialling, peers, failures },
  });
  const sockets: Socket[] = [];
  const keep = (socket: Socket) => {
    sockets.push(socket);
    return ignoringEvents;
  };
  const accept = (socket: Socket) => {
    verdict.resolve(undefined);
    return keep(socket);
  };
  const listener = await network.listen(loopback, 0, accept, undefined, "required").catch((error) => {
    if (!(error instanceof ListenError)) throw error;
  });
  if (listener === undefined) return undefined;
  // This timer comes before that of `dial`, so a slow machine does not look like a refusal.
  const timer = setTimeout(() => verdict.resolve(undefined), timeoutMs);
  await network.dial(loopback, listener.port, timeoutMs + 100, keep).catch(() => {
    // Without a pending handshake, the port has given its verdict already, or the connection never came.
    if (network.handshakes.pending === 0) verdict.resolve(undefined);
  });
  const reason = await verdict.promise;
  clearTimeout(timer);
  listener.close();
  for (const socket of sockets) socket.destroy();
  // If the side that dials has refused, the port has only seen the connection end.
  return failures.recent[0]?.reason ?? reason;
}
