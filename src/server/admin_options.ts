import type { PeerCertificate } from "../base/network.ts";
import type { AdminServiceOptions } from "../admin/http/admin_service.ts";
import type { RestoreCommandHost } from "../admin/http/restore_command.ts";
import { authenticateCaller } from "../admin/http/snapshot_command.ts";
import { sessionIdToHex } from "../protocol/session_id.ts";
import { X509Auth } from "../auth/x509_auth.ts";
import type { ServerCore } from "./server_core.ts";
import { shedClients } from "./shed_clients.ts";

/**
 * Gives the HTTP commands access to a server.
 * @param restore Absent if the server cannot replace its data while it runs.
 */
export function makeAdminOptions(
  core: ServerCore,
  restore?: RestoreCommandHost["restore"],
): AdminServiceOptions {
  const { hub, config: { http, auth }, world, database: { snapshots }, metrics, access } = core;
  // HTTP clients may present certificates even if the client port does not use x509 authentication.
  const findProvider = (scheme: string) =>
    access.provider(scheme) ?? (scheme === "x509" ? new X509Auth(auth.superSubject) : undefined);
  const common = {
    nowMs: () => world.clock.monotonicMs(),
    authenticate: (scheme: string, credential: string, certificate?: PeerCertificate) =>
      findProvider(scheme)?.authenticate(new TextEncoder().encode(credential), "", certificate) ?? null,
  };
  return {
    status: (word, done) => {
      if (word !== undefined && hub.workers !== undefined) hub.workers.words.collect(word, done);
      else done(hub.words.status());
    },
    settings: hub.words.settings,
    commandPath: http.commandPath,
    snapshots: {
      ...common,
      isEnabled: http.sendsSnapshots,
      // For snapshots, Apache reads this setting as microseconds. Scripts may rely on that.
      intervalMs: http.rateLimitMs / 1000,
      errors: metrics.snapshotErrors,
      rateLimited: metrics.snapshotsRateLimited,
      export: () => snapshots.export(),
      write: (done) =>
        snapshots.take((path, byteLength = 0) =>
          done(path === null ? null : { zxid: snapshots.last!.zxid, byteLength })
        ),
    },
    restore: {
      ...common,
      isEnabled: http.restoresSnapshots,
      intervalMs: http.rateLimitMs,
      errors: metrics.restoreErrors,
      rateLimited: metrics.restoresRateLimited,
      restore,
    },
    sessions: {
      authenticate: common.authenticate,
      status: () => hub.words.status(),
      expire: (id, caller, done) => {
        const logins = authenticateCaller(common, caller)!.filter(({ scheme }) => scheme !== "super");
        const user = logins.map(({ scheme, id }) => findProvider(scheme!)!.userOf(id!)).join(",");
        const ip = caller.address;
        hub.turn.begin();
        hub.clients.expireNow(id, { operator: user, operatorAddress: ip }, (end) => {
          const fields = { session: sessionIdToHex(id), user, ...ip && { ip }, operation: "closeSession" };
          if (core.config.audit) world.logger.audit?.(end === "committed", fields);
          done(end);
        });
      },
    },
    shedding: {
      authenticate: common.authenticate,
      shed: (percentage, done) => {
        const own = shedClients(hub, percentage);
        const finish = (others: number) => {
          world.logger.info("Clients disconnected by shed_connections", { count: own + others, percentage });
          done(own + others);
        };
        if (hub.workers === undefined) finish(0);
        else hub.workers.words.shed(percentage, finish);
      },
    },
  };
}
