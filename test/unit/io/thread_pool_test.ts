import { expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

// It depends on when the runtime reads the size of its pool, which a new version may change.
test.skipIf(process.platform === "win32")(
  "a serving process has a thread left while 30 calls hang",
  async () => {
    const cwd = mkdtempSync(join(tmpdir(), "zoon-pool-"));
    using _removal = { [Symbol.dispose]: () => rmSync(cwd, { recursive: true }) };
    Bun.spawnSync(["mkfifo", "fifo"], { cwd });
    const source = `import { open, stat, writeSync } from "node:fs";
    import { openStderrLog } from ${
      JSON.stringify(Bun.resolveSync("../../../src/io/log_sink.ts", import.meta.dir))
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
    const { stdout } = Bun.spawnSync([process.execPath, "main.js"], { cwd, env, timeout: 30_000 });
    expect(stdout.toString()).toBe("free");
  },
  60_000,
);
