/** The executables for x64, musl and arm64 form one ensemble, and open each other's files. Needs root. */
import { writeFileSync } from "node:fs";
import { expect, test } from "bun:test";
import { quoteForShell } from "../../cli/lib/kit/text/shell_word.ts";
import { buildFor } from "../../packaging/executable/build.ts";
import { expectSameTrees, expectWorkload, writeSome } from "../interop/ensemble_checks.ts";
import type { TreeDump } from "../interop/tree_dump.ts";
import { alike, hasUnusableFiles, startLedBy, withEnsemble } from "../kit/processes/ensemble.ts";
import { makeTempPath } from "../kit/processes/temporary.ts";
import { zoonBinary } from "../kit/processes/zoon.ts";
import { enterPlatform } from "./namespace.ts";
import type { Platform } from "./system_files.ts";

/** @returns A script that becomes the executable of a platform. */
function makeLauncher(platform: Platform): string {
  const words = [...enterPlatform(platform), buildFor(platform)].map(quoteForShell);
  const path = makeTempPath("zoon");
  writeFileSync(path, `#!/bin/sh\nexec ${words.join(" ")} "$@"\n`, { mode: 0o755 });
  return path;
}

test("each platform leads and is killed, and opens the files of the others", async () => {
  const binaries = [zoonBinary, makeLauncher("linux-x64-musl"), makeLauncher("linux-arm64")];
  const deaths: string[] = [];
  const options = { cfg: { snapCount: "100" }, onDeath: (what: string) => deaths.push(what) };
  await withEnsemble(alike("zoon"), options, async (ensemble) => {
    let tree: TreeDump | undefined;
    // The platforms move from one data directory to the next, and at last the other way round.
    for (const shift of [0, 1, 2, 1]) {
      ensemble.members.forEach((member, at) => member.binary = binaries[(at + shift) % binaries.length]);
      const leader = await startLedBy(ensemble, 3);
      for (const member of ensemble.members) expect(member.log()).not.toMatch(hasUnusableFiles);
      if (tree !== undefined) expect(await expectSameTrees(ensemble)).toEqual(tree);

      await expectWorkload(leader);
      await writeSome(leader, 150);
      const acknowledged = await expectSameTrees(ensemble);
      await leader.kill();
      const next = await ensemble.settled();
      expect(await expectSameTrees(ensemble)).toEqual(acknowledged);
      await writeSome(next, 20);
      await ensemble.start();
      tree = await expectSameTrees(ensemble);
      await Promise.all(ensemble.members.map((member) => member.kill()));
    }
    expect(deaths).toEqual([]);
  });
});
