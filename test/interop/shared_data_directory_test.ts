/** Apache's server takes no lock, so a start must find it by other means. */
import { describe, expect, test } from "bun:test";
import { cpSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fourLetterWord } from "../../src/local_ensemble/four_letter_word.ts";
import { freePort } from "../../src/local_ensemble/free_port.ts";
import { startProcess } from "../kit/processes/process.ts";
import { buildApacheCommand, startServer } from "../kit/processes/server.ts";
import { makeTempDir } from "../kit/processes/temporary.ts";
import { until } from "../kit/wait.ts";
import { runZoon, startZoon } from "../kit/processes/zoon.ts";
import { WireSession } from "../wire/session.ts";

const listFiles = (directory: string) => readdirSync(directory, { recursive: true }).sort();

describe.skipIf(process.platform !== "linux")("while Apache runs", () => {
  test("a start on its data writes nothing, with any port. Right after its stop, the start works", async () => {
    const dataDir = makeTempDir();
    // Later rounds are new tries after a way back, in a directory that Zoon has used.
    for (const [round, flags] of [["--client-port", "0"], [], []].entries()) {
      const apache = await startServer({ flavor: "apache-3.8", dataDir });
      const files = listFiles(dataDir);
      let zooCfg = join(dataDir, "zoo.cfg");
      if (round === 2) {
        zooCfg = join(makeTempDir(), "zoo.cfg");
        writeFileSync(zooCfg, `dataDir=${dataDir}\nclientPort=${await freePort()}\n`);
      }
      const refusal = {
        code: 1,
        err: expect.stringContaining(`process ${apache.pid} is an Apache ZooKeeper`),
      };
      const runs = [["server", zooCfg, ...flags], ["--as-script", "zkServer.sh", "start", zooCfg]];
      expect(await Promise.all(runs.map((words) => runZoon(words)))).toMatchObject([refusal, refusal]);
      expect(listFiles(dataDir)).toEqual(files);
      const session = await WireSession.open(apache);
      expect((await session.create(`/${round}`)).name).toBe("OK");
      await session.close();
      const stopped = apache.stop();
      const zoon = await startServer({ words: [zooCfg, "--client-port", "0"] });
      expect((await runZoon(["shell", "-s", zoon.address, "get", `/${round}`])).code).toBe(0);
      await Promise.all([stopped, zoon.stop()]);
    }
  });

  /** Starts Apache with a relative `dataDir`, and lets it open a log. */
  async function startApache(cwd: string, wrapper: readonly string[] = []) {
    const port = await freePort();
    const lines = `dataDir=data\nclientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n`;
    writeFileSync(join(cwd, "zoo.cfg"), lines);
    const apache = startProcess([...wrapper, ...buildApacheCommand("apache-3.8", "zoo.cfg", {})], { cwd });
    const target = { host: "127.0.0.1", port };
    await until(
      "Apache",
      () => fourLetterWord(target, "srvr").then((text) => text.includes("Mode"), () => false),
    );
    await (await WireSession.open(target)).close();
    return apache;
  }

  test("a copy of its directory starts", async () => {
    const [original, copy] = [makeTempDir(), makeTempDir()];
    await using _ = await startApache(original);
    cpSync(original, copy, { recursive: true });
    await using zoon = startZoon(["server", "zoo.cfg", "--client-port", "0"], { cwd: copy });
    await zoon.line(/^ready /);
  });

  test.skipIf(process.getuid?.() !== 0)("in another container, the same path is free", async () => {
    const cwd = makeTempDir();
    await (await startServer({ cfg: null, dataDir: join(cwd, "data") })).stop();
    const wrapper = ["unshare", "--mount", "sh", "-ec", 'mount -t tmpfs tmpfs data; exec "$@"', "sh"];
    await using _ = await startApache(cwd, wrapper);
    const { err } = await runZoon(["server", "zoo.cfg"], { cwd });
    expect(err).toContain("choose another with --client-port");
    await using zoon = startZoon(["server", "zoo.cfg", "--client-port", "0"], { cwd });
    await zoon.line(/^ready /);
  });
});
