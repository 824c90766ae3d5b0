/** Commands offer the command that undoes a fault of a local ensemble. */
import { expect, test } from "bun:test";
import { realpathSync } from "node:fs";
import { quoteForShell } from "../../../../cli/lib/kit/text/shell_word.ts";
import { makeTempPath } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";
import { runZoon, startZoon } from "../../../kit/processes/zoon.ts";

test.each([["kill", "start"], ["pause", "resume"], ["cut", "heal"]])(
  "after %s of two of three servers, the advice is %s",
  async (fault, remedy) => {
    const dataDir = makeTempPath();
    const ensemble = startZoon(["ensemble", "--base-port", "0", "--data-dir", dataDir]);
    const [, first] = await ensemble.line(/^ready ([^,]+),/);
    const order = (action: string) =>
      runZoon(["ensemble", action, "2", "3", "--data-dir", dataDir], { mustSucceed: true });
    await order(fault);
    for (const command of [["status"], ["doctor"], ["health", "--ready"]]) {
      const text = await until("the server to miss the others", async () => {
        const { out, err } = await runZoon([...command, "-s", first, "--timeout", "1m"]);
        return (out + err).includes("waits for") && out + err;
      });
      expect(text).toContain(`ensemble ${remedy} 2 3 --data-dir ${quoteForShell(realpathSync(dataDir))}\``);
      expect(text).not.toContain("recover-quorum");
    }
    await order(remedy);
    await until("a quorum", async () => (await runZoon(["health", "--ready", "-s", first])).code === 0);
    await ensemble.stop();
  },
);
