import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { findStorage } from "../../../../../cli/lib/server_data/server_storage.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test("an archive that is named in place of a data directory is no wrong zoo.cfg", () => {
  const directory = makeTempDir();
  const file = join(directory, "data.zip");
  writeFileSync(file, "PK\x03\x04");
  expect(() => findStorage(file)).toThrow("data.zip is not a zoo.cfg: it is an archive (zip): unpack it");
  writeFileSync(file, "clientPort=2181");
  expect(() => findStorage(file)).toThrow("dataDir is not set");
});
