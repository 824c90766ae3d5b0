/** Servers are cut off while their clients hold locks. Nobody else gets a lock while its holder trusts it. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { both } from "../../local_ensemble/links.ts";
import { alike, createEnsemble, type Ensemble, type Member, startLedByLast } from "../kit/ensemble.ts";
import { ensureKazoo, javaProgram, runProgram } from "./client_programs.ts";
import { until } from "../kit/wait.ts";
import { ensureCurator59 } from "./recipe_clients.ts";
import { target } from "./target.ts";

/** Without leases, a server that is cut off would answer pings for 15 s. The sessions last 4 s. */
const options = { hasProxies: true, cfg: { syncLimit: "30", silentLeaderMs: "0" } };

/**
 * Curator and kazoo take a lock at each of these servers, which are then cut off from the others together.
 */
async function expectOneHolder(ensemble: Ensemble, cutOff: readonly Member[]): Promise<void> {
  const others = ensemble.members.filter((member) => !cutOff.includes(member));
  const programs = [
    javaProgram("LatchRivals", ensureCurator59()),
    { command: ensureKazoo(), args: [join(import.meta.dir, "python", "lock_rivals.py")] },
  ];
  const runs = [];
  for (const [number, program] of programs.entries()) {
    for (const { id, address } of cutOff) {
      let printed = "";
      const args = [address, others[0].address, `/lock-${id}-${number}`];
      runs.push(runProgram(program, args, { onOutput: (all) => printed = all }));
      await until("a lock", () => printed.includes("holds") || undefined);
    }
  }
  const links = cutOff.flatMap((one) => others.flatMap((other) => both(one.id, other.id)));
  ensemble.network.setBlocked(new Set(links));
  for (const { stdout } of await Promise.all(runs)) expect(stdout).toBe("holds\none holder\n");
}

test.if(target === "zoon")("a leader and a follower of five are cut off together", async () => {
  await using ensemble = await createEnsemble(alike("zoon", 5), options);
  // The other three give their leader up long before it gives them up.
  for (const member of ensemble.members.slice(0, 3)) member.configure({ syncLimit: "6" });
  await expectOneHolder(ensemble, [await startLedByLast(ensemble), ensemble.member(4)]);
});

test.if(target === "zoon")("a follower of Apache's leader is cut off", async () => {
  await using ensemble = await createEnsemble(["zoon", "apache-3.8", "apache-3.8"], options);
  await ensemble.start(2, 3);
  await ensemble.start(1);
  await expectOneHolder(ensemble, [ensemble.member(1)]);
});
