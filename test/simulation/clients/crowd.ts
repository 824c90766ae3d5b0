/** Clients that take a server to its limits. With {@link shrinkBudget}, a few values of 70 kB are enough. */
import type { MemoryBudget } from "../../../src/base/memory_budget.ts";
import type { Chance } from "../../kit/memory/chance.ts";
import type { SimServer } from "../machine/sim_server.ts";
import { ports } from "../sim_config.ts";
import type { SimEnsemble } from "../sim_ensemble.ts";
import type { Request } from "./operation.ts";
import type { SimSession } from "./sim_session.ts";

/** More than one read of a socket brings, and more than its window. */
const largeBytes = 70_000;
const largePaths = ["/large1", "/large2", "/large3"];

/** @returns A budget for a few large requests and replies, which may borrow nothing. */
export function shrinkBudget(budget: MemoryBudget): MemoryBudget {
  const use = { share: 6 * largeBytes, bytesMax: 6 * largeBytes };
  return {
    ...budget,
    clientUses: { ...budget.clientUses, requests: use, replies: use },
    clientBytes: 2 * use.share,
    unusedByTree: () => 0,
    replyBytesMax: 2 * largeBytes,
  };
}

/**
 * Several clients connect to one server, and each sends a burst of requests. Some then stop reading for a
 * while, hang for good, or disconnect. None has a read timeout, so a wait without end shows.
 */
export function sendCrowd(ensemble: SimEnsemble, server: SimServer, chance: Chance): void {
  const { scheduler, parameters: { tickMs, sessionTicks, faultMs } } = ensemble;
  for (let left = chance.whole(3, 6); left > 0; left--) {
    const session = ensemble.openSession({
      servers: [{ host: server.host.name, port: ports.client }],
      timeoutMs: sessionTicks * tickMs,
      hasReadTimeout: false,
    });
    scheduler.after(2 * tickMs, () => {
      if (!session.isEstablished) return session.abandon();
      for (const request of drawBurst(session, chance)) session.submit(request);
      const socket = session.serverEnd.peer;
      const later = (act: () => void) =>
        scheduler.after(chance.exponential(Math.min(faultMs, 4 * tickMs)), act);
      const behavior = chance.pick(["reads", "reads", "reads later", "hangs", "disconnects"] as const);
      if (behavior === "reads") return;
      socket.pause();
      if (behavior === "hangs") session.hang();
      else later(() => behavior === "reads later" ? socket.resume() : session.dropConnection());
    });
  }
}

function drawBurst({ client }: SimSession, chance: Chance): Request[] {
  const path = chance.pick(largePaths);
  const data = (name: string) => `${client}.${name}`.padEnd(largeBytes, ".");
  const times = (countMax: number, make: () => Request) =>
    Array.from({ length: chance.whole(1, countMax) }, make);
  const parts: Request[][] = [
    [{ kind: "create", path, data: data("new"), ephemeral: false, sequential: false }],
    [{ kind: "setData", path, data: data("set"), version: -1 }],
    [{ kind: "create", path: `/e/${client}`, data: client, ephemeral: true, sequential: false }],
    times(8, () => ({ kind: "getData", path: chance.pick(largePaths), watch: chance.happens(0.3) })),
    times(8, () => ({ kind: "getData", path, watch: false })),
    times(100, () => ({ kind: "exists", path, watch: false })),
  ];
  return chance.shuffled(parts).slice(chance.whole(0, 3)).flat();
}
