import { LimitedLog } from "../base/limited_log.ts";
import { sessionIdToHex } from "../protocol/session_id.ts";
import type { ClientHubOptions } from "./client_hub_options.ts";
import type { Connection } from "./connection.ts";

/** This many lines are logged at once, and after that one a second. */
const burst = 10;

/**
 * Logs who had a session whose connection ended without a closeSession. The txn log and a leader that
 * expires the session know only its id.
 */
export class LostClients {
  readonly #options: ClientHubOptions;
  /** Sessions with ephemerals may hold locks. They have their own limit, so that others cannot hide them. */
  readonly #ownersLog: LimitedLog;
  readonly #othersLog: LimitedLog;

  constructor(options: ClientHubOptions) {
    this.#options = options;
    this.#ownersLog = new LimitedLog(options.logger, options.clock, burst);
    this.#othersLog = new LimitedLog(options.logger, options.clock, burst);
  }

  onDisconnected({ session, requests, socket, authIds }: Connection): void {
    if (session === null || requests.hasCloseSession) return;
    const { ephemerals, sessions } = this.#options.tree;
    // A session that has just expired has lost its ephemerals already.
    const mayBeOwner = ephemerals.refsOf(session.id).size > 0 ||
      (!session.isLocal && !sessions.has(session.id));
    (mayBeOwner ? this.#ownersLog : this.#othersLog).info("Connection ended without closeSession", {
      session: sessionIdToHex(session.id),
      address: socket.remoteAddress,
      port: socket.remotePort,
      login: this.#options.access.describeLogins(authIds) || undefined,
    });
  }
}
