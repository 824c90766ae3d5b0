/**
 * At rest, everything is back. Under load, a wait that was never ended or a counter that was never lowered
 * is hidden by the next request. So these checks stop the load first.
 */
import type { Operation } from "../clients/operation.ts";
import type { SimSession } from "../clients/sim_session.ts";
import type { SimEnsemble } from "../sim_ensemble.ts";
import { findLeftovers } from "./leftovers.ts";

/** Far more than any session timeout, so only what never ends fails. */
const restMsMax = 60_000;

/**
 * Nobody waits for a reason that has ended: each resting client gets the reply to a read, and again after a
 * reconnect. No client writes meanwhile, as that might end the wait.
 */
export function demandNoWaits(ensemble: SimEnsemble): void {
  readWithAll(ensemble, "");
  for (const session of ensemble.listSessions()) session.dropConnection();
  readWithAll(ensemble, " after a reconnect");
}

/**
 * The same for a standalone server whose disk is full. It refuses txns and goes on answering reads. At other
 * times, the txn of a session that expires would hide a wait for a refused txn.
 */
export function demandNoWaitsOnFullDisk(ensemble: SimEnsemble): void {
  const { clients, servers: [server], parameters: { tickMs } } = ensemble;
  server.diskFault = ({ operation }) => operation === "write" ? "ENOSPC" : null;
  ensemble.run(3 * tickMs);
  for (const client of clients) client.rest();
  demandNoWaits(ensemble);
  server.diskFault = null;
}

function readWithAll(ensemble: SimEnsemble, when: string): void {
  const reads = new Map<SimSession, Operation | null>(
    ensemble.listSessions().filter(({ id }) => id !== 0n).map((session) => [session, null]),
  );
  const isDone = ensemble.run(restMsMax, () => {
    for (const [session, read] of reads) {
      if (session.isOver || read?.outcome === "replied") reads.delete(session);
      else if (session.isEstablished && read?.outcome !== "pending") {
        reads.set(session, session.submit({ kind: "exists", path: "/r", watch: false }));
      }
    }
    return reads.size === 0;
  });
  if (isDone || ensemble.violations.length > 0) return;
  const [{ client, server }] = reads.keys();
  ensemble.report(
    "NobodyWaits",
    `${client} gets no reply from server ${server}${when}, though all is at rest`,
  );
}

/** Each client closes its session, disconnects or hangs. Then no server may keep anything of them. */
export function demandNoLeftovers(ensemble: SimEnsemble): void {
  const { chance, parameters: { tickMs } } = ensemble;
  for (const client of ensemble.clients) client.openNoMoreSessions();
  for (const session of ensemble.listSessions()) {
    session[session.isEstablished ? chance.pick(["close", "abandon", "hang"] as const) : "abandon"]();
  }
  let problem: string | null = null;
  for (const untilMs = ensemble.nowMs + restMsMax; ensemble.nowMs < untilMs;) {
    // At a fixed interval, each search could come in the middle of a heartbeat.
    ensemble.run(chance.between(1, 6) * tickMs);
    if (ensemble.violations.length > 0) return;
    problem = describeLeftovers(ensemble);
    if (problem === null) return;
  }
  ensemble.report(
    "NothingIsLeft",
    `${problem}, ${restMsMax} ms after all clients have gone. If that is no leak, add it to rest/leftovers.ts`,
  );
}

/** A server without a role is left out: it replaces its sessions when it gets one. */
function describeLeftovers({ servers }: SimEnsemble): string | null {
  for (const server of servers) {
    for (const { isServing, running } of [server, ...server.workers]) {
      const leftovers = isServing ? findLeftovers(running!) : [];
      if (leftovers.length > 0) return `in server ${server.id} ${leftovers.join(", ")}`;
    }
  }
  return null;
}
