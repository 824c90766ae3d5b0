/**
 * Servers are cut off while their clients hold locks. When a lock passes on, its first holder gets no more
 * replies, and gives it up. The simulator's `TrustedSessionsLive` checks that this happens in time.
 */
import { expect, test } from "bun:test";
import { linkBothWays } from "../../src/local_ensemble/links.ts";
import { alike, type Ensemble, type Member, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { startProcess } from "../kit/processes/process.ts";
import { within } from "../kit/wait.ts";
import { javaProgram, pythonProgram } from "./client_programs.ts";
import { ensureCurator59 } from "./recipe_clients.ts";
import { target } from "./target.ts";

/** Without leases, a server that is cut off would go on answering for 5 minutes. The sessions last 4 s. */
const options = { hasProxies: true, cfg: { syncLimit: "600", silentLeaderMs: "0" } };

/**
 * Curator and kazoo take a lock at each of these servers, which are then cut off from the others together.
 */
async function expectOneHolder(ensemble: Ensemble, cutOff: readonly Member[]): Promise<void> {
  const others = ensemble.members.filter((member) => !cutOff.includes(member));
  const programs = [javaProgram("LatchRivals", ensureCurator59()), pythonProgram("lock_rivals.py")];
  const rivals = programs.flatMap((program, number) =>
    cutOff.map(({ id, address }) =>
      startProcess([...program, address, others[0].address, `/lock-${id}-${number}`])
    )
  );
  for (const each of rivals) await each.printed("holds");
  const links = cutOff.flatMap((one) => others.flatMap((other) => linkBothWays(one.id, other.id)));
  ensemble.network.setBlocked(new Set(links));
  for (const each of rivals) {
    const { out, err } = await within("a rival to get the lock", each.ended);
    expect(out, err).toBe("holds\none holder\n");
  }
}

test.if(target === "zoon")(
  "a leader and a follower of five are cut off together",
  () =>
    withEnsemble(alike("zoon", 5), options, async (ensemble) => {
      // The other three give their leader up long before it gives them up.
      for (const member of ensemble.members.slice(0, 3)) member.configure({ syncLimit: "6" });
      await expectOneHolder(ensemble, [await startLedBy(ensemble, 5), ensemble.member(4)]);
    }),
);

test.if(target === "zoon")(
  "a follower of Apache's leader is cut off",
  () =>
    withEnsemble(["zoon", "apache-3.8", "apache-3.8"], options, async (ensemble) => {
      await startLedBy(ensemble, 3);
      await expectOneHolder(ensemble, [ensemble.member(1)]);
    }),
);
