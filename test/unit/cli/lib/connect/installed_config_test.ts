import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { adviseOnStartingServer } from "../../../../../cli/lib/connect/which_server/installed_config.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test("an installed server is started by its service, and others by zoon", () => {
  const directory = makeTempDir();
  const installed = join(directory, "zoo.cfg");
  const service = join(directory, "zoon.service");
  expect(adviseOnStartingServer(installed, [service])).toContain('"zoon ensemble"');
  writeFileSync(installed, "dataDir=/var/lib/zookeeper\n");
  expect(adviseOnStartingServer(installed, [service])).toContain(`"zoon server ${installed}"`);
  writeFileSync(service, "");
  expect(adviseOnStartingServer(installed, [service])).toContain('"systemctl start zoon"');
});
