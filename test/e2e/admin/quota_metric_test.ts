/** Which server counts the writes that a hard quota refuses. */
import { expect, test } from "bun:test";
import { alike, createEnsemble, startLedBy } from "../../kit/ensemble.ts";
import { runZoon } from "../../kit/zoon.ts";
import { subOps } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";

test("the leader counts each refusal once, whichever server has the client", async () => {
  await using ensemble = await createEnsemble(alike("zoon", 2), { cfg: { enforceQuota: "true" } });
  const leader = await startLedBy(ensemble, 2);
  const follower = ensemble.member(1);
  const input = "create /q\nsetquota -N 1 /q\n";
  await runZoon(["shell", "-s", follower.address], { input, mustSucceed: true });
  for (const member of [leader, follower]) {
    const session = await WireSession.open(member);
    expect((await session.create("/q/a")).name).toBe("QUOTAEXCEEDED");
    await session.multi([subOps.create("/q/a")]);
    expect((await session.create(`/elsewhere${member.id}`)).name).toBe("OK");
    await session.close();
  }
  const counts = await Promise.all([leader, follower].map((member) => member.word("mntr")));
  expect(counts.map((text) => /^zk_q_quota_exceeded_error_per_namespace\t(.*)$/m.exec(text)?.[1]))
    .toEqual(["4", undefined]);
});
