/** The snapshot that a member writes after its start. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "bun:test";
import { createEnsemble } from "../../kit/processes/ensemble.ts";
import { until } from "../../kit/wait.ts";
import { runZoon } from "../../kit/processes/zoon.ts";

test("an observer that has stopped logging writes none, and a follower does", async () => {
  await using ensemble = await createEnsemble(["zoon", "zoon", { flavor: "zoon", isObserver: true }]);
  await ensemble.start();
  const [follower, observer] = [ensemble.member(1), ensemble.member(3)];
  await runZoon(["shell", "-s", observer.address, "create", "/a"], { mustSucceed: true });
  observer.configure({ syncEnabled: "false" });
  const added = [];
  for (const member of [observer, follower]) {
    const listSnapshots = () =>
      readdirSync(join(member.dataDir, "version-2")).filter((name) => name.startsWith("snapshot."));
    await member.end("SIGTERM");
    const before = listSnapshots();
    member.start();
    await until("a role", member.mode.bind(member));
    await member.end("SIGTERM");
    added.push(listSnapshots().length - before.length);
  }
  expect(added).toEqual([0, 1]);
});
