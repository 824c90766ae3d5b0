import { expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { runProcessSync } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { untilMaxMs } from "../../../kit/wait.ts";
import { join } from "node:path";

// It depends on when the runtime reads the size of its pool, which a new version may change.
test.skipIf(process.platform === "win32")(
  "a serving process has a thread left while 30 calls hang",
  async () => {
    const cwd = makeTempDir();
    runProcessSync(["mkfifo", "fifo"], { cwd });
    const source = `import { open, stat, writeSync } from "node:fs";
    import { openStderrLog } from ${
      JSON.stringify(Bun.resolveSync("../../../../src/io/stderr_log.ts", import.meta.dir))
    };
    openStderrLog("info", "text");
    const hang = (left) => {
      if (left === 0) return writeSync(1, "free"), process.kill(process.pid);
      open("fifo", "r", () => {});
      stat(".", () => hang(left - 1));
    };
    hang(30);`;
    writeFileSync(join(cwd, "main.ts"), source);
    await Bun.build({ entrypoints: [join(cwd, "main.ts")], outdir: cwd, target: "bun" });
    const env = { UV_THREADPOOL_SIZE: "2" };
    const { out } = runProcessSync([process.execPath, "main.js"], {
      cwd,
      replacesEnv: true,
      env,
      timeoutMs: untilMaxMs,
    });
    expect(out).toBe("free");
  },
);
