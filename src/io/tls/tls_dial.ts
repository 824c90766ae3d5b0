import { describeBug } from "../../base/assert.ts";
import type { PeerCertificate } from "../../base/network.ts";
import type { RawSocket } from "../network/bun_socket.ts";
import { toServerName } from "./certificate_names.ts";
import type { FailedHandshakes } from "./failed_handshakes.ts";
import type { Dialled, PeerNames } from "./peer_names.ts";
import { handshakeMs, makePendingSocketHandlers, readPeerCertificate, upgradeToTls } from "./tls_upgrade.ts";
import type { TlsIdentity } from "./tls_identity.ts";
import { judgeSafely, makeVerdict } from "./verdict.ts";

/** Why a connection ended before the other server showed a certificate. */
const noHandshake = "no TLS handshake; does that server speak TLS (sslQuorum, portUnification)?";

/**
 * This server's certificate, and the checks of the other server's, for connections that this server makes.
 */
export interface DialTls {
  readonly identity: TlsIdentity;
  readonly peers: PeerNames;
  readonly failures: FailedHandshakes;
}

/** Callbacks for the result of a handshake. Exactly one of them is called, once. */
export interface DialEnd {
  done(tls: RawSocket, certificate: PeerCertificate | undefined): void;
  failed(reason: string): void;
}

/** Begins TLS on a connection to another server, and checks that server's certificate. */
export function dialSecurely(
  raw: RawSocket,
  { identity, peers, failures, host, address }: Dialled & DialTls,
  end: DialEnd,
): void {
  let socket = raw;
  let isOver = false;
  const fail = (reason: string) => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    end.failed(reason);
    socket.terminate();
  };
  const timer = setTimeout(() => fail(`no TLS handshake within ${handshakeMs} ms`), handshakeMs);
  const onHandshake = (tls: RawSocket, error: Error | null) => {
    const { problem, certificate } = judgeSafely(() => {
      const shown = readPeerCertificate(tls);
      if (shown === undefined) return { problem: noHandshake };
      const found = peers.findDialledPeerProblem(shown, error, { host, address });
      return makeVerdict(shown, found && found + identity.explainSharedNames(error));
    });
    if (problem !== undefined) {
      // Without a certificate, the other server may just have stopped.
      if (problem !== noHandshake) failures.record(address, problem);
      return fail(problem);
    }
    isOver = true;
    clearTimeout(timer);
    end.done(tls, certificate);
  };
  try {
    socket = upgradeToTls(raw, {
      tls: { ...identity.options, serverName: toServerName(host), rejectUnauthorized: false },
      data: makePendingSocketHandlers(() => {}, () => fail(noHandshake)),
    }, onHandshake);
  } catch (error) {
    fail(describeBug(error));
  }
}
