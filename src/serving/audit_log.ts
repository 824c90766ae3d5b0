import type { ErrorCode } from "../protocol/error_code.ts";
import type { Access } from "../auth/access.ts";
import type { Logger } from "../base/log.ts";
import { sessionIdToHex } from "../protocol/session_id.ts";
import { hasSucceeded, listAuditedChanges } from "./audit.ts";
import type { ClientRequest } from "./client_request.ts";
import type { Connection } from "./connection.ts";

/** Logs every change that a client requests, with its outcome (`audit.enable`). */
export class AuditLog {
  readonly #logger: Logger;
  readonly #access: Access;
  /** Delayed log lines for the writes of held clients, since those writes may never be committed. */
  readonly #held = new WeakMap<Connection, (() => void)[]>();

  constructor(logger: Logger, access: Access) {
    this.#logger = logger;
    this.#access = access;
  }

  /** @param request A write with its body. @param reply The body of its reply. */
  onWriteDone(client: Connection, request: ClientRequest, error: ErrorCode, reply: Uint8Array): void {
    const users = request.authIds.map(({ scheme, id }) =>
      this.#access.provider(scheme ?? "")?.userOf(id ?? "") ?? scheme
    );
    const isDone = hasSucceeded(request.code, error, reply);
    for (const change of listAuditedChanges(request.code, request.keptBody, isDone, reply)) {
      const who = {
        session: sessionIdToHex(client.sessionId),
        user: users.join(","),
        ip: client.remoteAddress,
      };
      const log = () => this.#logger.audit?.(isDone, { ...who, ...change });
      if (!client.isHeld) log();
      else if (this.#held.has(client)) this.#held.get(client)!.push(log);
      else this.#held.set(client, [log]);
    }
  }

  /** Logs the delayed lines of a held client, now that its writes are committed. */
  onReleased(client: Connection): void {
    for (const log of this.#held.get(client) ?? []) log();
    this.#held.delete(client);
  }
}
