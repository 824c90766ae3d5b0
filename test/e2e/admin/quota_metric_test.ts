/** The metrics of quotas. */
import { expect, test } from "bun:test";
import { fourLetterWord } from "../../../src/local_ensemble/four_letter_word.ts";
import { alike, createEnsemble, startLedBy } from "../../kit/processes/ensemble.ts";
import { startServer } from "../../kit/processes/server.ts";
import { runZoon } from "../../kit/processes/zoon.ts";
import { subOps } from "../../wire/frames.ts";
import { WireSession } from "../../wire/session.ts";

test("a namespace's limit is the sum of its hard limits, or else its soft ones", async () => {
  const server = await startServer({ cfg: null, flags: ["--four-letter-words", "mntr"] });
  const input = `create /teams\ncreate /teams/a\ncreate /teams/b
    setquota -N 5000 /teams/a\nsetquota -n 1 /teams/a\nsetquota -N 5000 /teams/b
    setquota -B 700 /teams/a\nsetquota -b 20 /teams/b\n`;
  await runZoon(["shell", "-s", server.address], { input, mustSucceed: true });
  const mntr = await fourLetterWord(server, "mntr");
  expect(mntr).toContain("zk_teams_quota_count_limit_per_namespace\t10000\n");
  expect(mntr).toContain("zk_teams_quota_bytes_limit_per_namespace\t720\n");
  await server.stop();
});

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
