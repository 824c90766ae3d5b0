import { expect, test } from "bun:test";
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { chooseMemberDataDir } from "../../../../../cli/lib/server_data/look_back/target_data.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test("the directory of a local ensemble stands for the server that wrote last", () => {
  const directory = join(makeTempDir(), "name [with] *");
  for (const [id, writtenS] of [[1, 100], [2, 300], [3, 200]]) {
    const data = join(directory, String(id), "data", "version-2");
    mkdirSync(data, { recursive: true });
    writeFileSync(join(data, "log.1"), "");
    utimesSync(join(data, "log.1"), writtenS, writtenS);
  }
  expect(chooseMemberDataDir(directory)).toBe(directory);
  writeFileSync(join(directory, "ensemble.json"), "");
  expect(chooseMemberDataDir(directory)).toBe(join(directory, "2", "data"));
});
