/** What a user may not read is neither missing nor damaged. */
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, test } from "bun:test";
import { runProcessSync } from "../../../kit/processes/process.ts";
import { startServer } from "../../../kit/processes/server.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { runZoon, zoonBinary } from "../../../kit/processes/zoon.ts";

const isRoot = process.getuid?.() === 0;
/** Without these capabilities, the modes of files hold for root, too. */
const asUser = isRoot ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];

describe.skipIf(process.platform === "win32" || (isRoot && Bun.which("setpriv") === null))(
  "closed data",
  () => {
    const home = makeTempDir();

    beforeAll(async () => {
      const zooCfg = join(home, "zoo.cfg");
      const directories = `dataDir=${home}/data\ndataLogDir=${home}/disk/logs\n`;
      writeFileSync(zooCfg, `${directories}clientPort=0\nclientPortAddress=127.0.0.1\n`);
      const server = await startServer({ words: [zooCfg] });
      await runZoon(["shell", "-s", `127.0.0.1:${server.port}`, "create", "/a"]);
      await server.stop();
    });

    test.each([
      ["doctor zoo.cfg", "disk", 0],
      ["doctor zoo.cfg", "disk/logs", 0],
      ["doctor zoo.cfg", "disk/logs/version-2", 0o600],
      ["doctor zoo.cfg", "disk/logs/version-2/log.1", 0],
      ["doctor zoo.cfg", "data/version-2/snapshot.0", 0],
      ["history /a --data-dir zoo.cfg", "disk/logs", 0],
      ["at now --data-dir zoo.cfg ls /", "disk/logs", 0],
      ["backup repair zoo.cfg", "disk/logs", 0],
      ["purge disk/logs data -n 3", "disk/logs", 0],
    ])("%s says that it may not read %s", (line, closed, mode) => {
      chmodSync(join(home, closed), mode);
      const { out, err } = runProcessSync([...asUser, zoonBinary, ...line.split(" ")], { cwd: home });
      chmodSync(join(home, closed), 0o700);
      expect(out + err).toContain("permission denied (EACCES)");
      expect(out + err).not.toMatch(/missing|does not exist|backup repair/);
    });
  },
);
