import { assert } from "../base/assert.ts";
import type { DiskError } from "../base/disk.ts";
import { ErrorCode } from "../protocol/error_code.ts";
import type { Zxid } from "../protocol/zxid.ts";
import type { SessionId } from "../protocol/session_id.ts";
import type { ClientHub } from "./client_hub.ts";
import type { Role } from "./role.ts";
import type { SessionClaimant } from "./session_claimant.ts";

type ReadOnlyRoleHost = Pick<ClientHub, "clients">;

/**
 * The role of a server without a leader (`readonlymode.enabled`). It answers reads from its tree, to clients
 * that accept a read-only server. Nothing is written (ReadOnlyZooKeeperServer, ZOOKEEPER-3526).
 *
 * New sessions are local to this server. Global sessions cannot be continued here, and this server cannot
 * know whether they have expired: their clients are disconnected, so that they keep them and try another
 * server.
 */
export class ReadOnlyRole implements Role {
  readonly mode = "read-only";
  readonly asksForSync = false;
  readonly takesKeeperWrites = true;
  readonly outstandingCount = 0;
  readonly #host: ReadOnlyRoleHost;

  constructor(host: ReadOnlyRoleHost) {
    this.#host = host;
  }

  submit(): ErrorCode {
    return ErrorCode.notReadOnly;
  }

  createSession(): boolean {
    return false;
  }

  revalidate(claimant: SessionClaimant, id: SessionId): void {
    if (this.#host.clients.hasEnded(id)) this.#host.clients.refuseSession(claimant, id, "expired or closed");
    else claimant.close();
  }

  sync(): void {
    assert(false, "sync is refused before it reaches the read-only role");
  }

  onTurnEnd(): void {}

  onDurable(_zxid: Zxid): void {}

  onRefused(_firstZxid: Zxid, _error: DiskError): void {}
}
