/** Clients with many requests in flight do not notice a change of leader, if their own server survives. */
import { expect, test } from "bun:test";
import { connect } from "../../../mod.ts";
import { localSessionsCfg } from "../../interop/local_session_checks.ts";
import { alike, createEnsemble, sampleCfg } from "../../kit/processes/ensemble.ts";
import {
  depose,
  type LeaderFault,
  leaderFaults,
  noticedOn,
  othersThan,
} from "../../kit/processes/leader_faults.ts";
import { until } from "../../kit/wait.ts";
import { createFlags } from "../../wire/codes.ts";
import { WireSession } from "../../wire/session.ts";

for (const workers of process.platform === "linux" ? [1, 2] : [1]) {
  test(`no connection, write or watch event is lost, with --workers ${workers}`, async () => {
    const flags = ["--workers", String(workers)];
    await using ensemble = await createEnsemble(alike("zoon"), {
      cfg: {
        holdClientsMs: "60000",
        silentLeaderMs: "3000",
        // A leader that has just read its log for a learner may be silent for this long. It must be well
        // below the 9 s for which a session of 30 s is held.
        syncLimit: "10",
        flushDelay: workers === 1 ? "2" : "0",
      },
      flags,
    });
    for (const fault of Object.keys(leaderFaults) as LeaderFault[]) {
      const leader = await ensemble.start();
      const survivors = fault === "hands over" ? ensemble.members : othersThan(ensemble, leader);
      // The system spreads the clients of a server over its processes.
      const places = survivors.flatMap((member) => Array(2 * workers - 1).fill(member));
      const noticed = await noticedOn(places, () => depose(ensemble, leader, fault));
      expect(noticed, `the leader ${fault}\n${await ensemble.describe()}`).toEqual([]);
      leader.resume();
    }
  });
}

test("a server that finds no leader lets its clients go, and their sessions live on", async () => {
  // syncLimit is longer than the test may take.
  await using ensemble = await createEnsemble(alike("zoon"), {
    base: sampleCfg(60_000),
    cfg: { silentLeaderMs: "3000" },
  });
  const [follower] = othersThan(ensemble, await ensemble.start());
  const session = await WireSession.open(follower);
  for (const member of othersThan(ensemble, follower)) member.pause();
  await session.ended();
  for (const member of ensemble.members) member.resume();
  const again = await until(
    "the session",
    () => WireSession.open(follower, session.ticket).catch(() => undefined),
  );
  expect((await again.create("/after")).name).toBe("OK");
  await again.close();
});

test.each(["global", "local"])("a late write of a %s session that has moved is not done", async (kind) => {
  const cfg = kind === "local" ? localSessionsCfg : {};
  await using ensemble = await createEnsemble(alike("zoon", 5), { cfg });
  const leader = await ensemble.start();
  const [left, joined] = othersThan(ensemble, leader);
  const old = await WireSession.open(left);
  await old.create("/value");
  await old.create("/lock", { flags: createFlags.ephemeral });
  left.pause();
  const late = old.setData("/value", "late");
  const moved = await WireSession.open(joined, old.ticket);
  await moved.setData("/value", "newer");
  // After either, no leader knows on which server the session is.
  await (kind === "local" ? moved.close() : leader.kill());
  left.resume();
  expect((await late).name).not.toBe("OK");
  await ensemble.settled();
  await using zk = await connect(joined.address);
  await zk.sync();
  expect((await zk.getData("/value")).text).toBe("newer");
});
