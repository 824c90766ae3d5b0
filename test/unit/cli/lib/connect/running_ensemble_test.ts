import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { layoutName, readEnsemble } from "../../../../../cli/lib/connect/which_server/running_ensemble.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test.each([
  ["127.0.0.1:3181", true],
  ["LocalHost:3182,0.0.0.0:3181/app", true],
  ["127.0.0.1:3183", false],
  ["127.0.0.1:3181,127.0.0.1:3183", false],
  ["production:3181", false],
  ["127.0.0.2:3181", false],
  ["[::1]:3181", false],
  ["127.0.0.1:3181,production:3182", false],
])("an ensemble on the ports 3181 and 3182 owns %s: %p", async (servers, isOwned) => {
  const dataDir = makeTempDir();
  writeFileSync(
    join(dataDir, layoutName),
    JSON.stringify({ nodes: [{ clientPort: 3181 }, { clientPort: 3182 }] }),
  );
  expect(await (await readEnsemble(dataDir))!.lists(servers)).toBe(isOwned);
});
