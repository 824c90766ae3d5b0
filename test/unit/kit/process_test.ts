import { expect, test } from "bun:test";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expectFailure } from "../../kit/failure.ts";
import { runProcess, runProcessSync, startProcess } from "../../kit/processes/process.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";
import { pickCases } from "../../kit/runner/quick_run.ts";

const kit = resolve(import.meta.dir, "../../kit");
const bun = (program: string) => [process.execPath, "-e", program];

test.each([["runProcess", runProcess], ["runProcessSync", runProcessSync]])(
  "%s returns the code and the output",
  async (_, run) => {
    const echo = bun("console.log(await Bun.stdin.text()); console.warn(process.env.A); process.exit(3)");
    expect(await run(echo, { input: "in", env: { A: "a", NO_COLOR: "1" } }))
      .toEqual({ code: 3, out: "in\n", err: "a\n" });
    expect((await run(["no-such-program-of-zoon"])).code).toBe(127);
    expect((await run(bun("await Bun.sleep(60_000)"), { timeoutMs: 1 })).code).toBe(137);
    await expectFailure((async () => await run(echo, { mustSucceed: true }))(), "ended with code 3");
  },
);

test("a wait for output fails with that output if the process ends", async () => {
  const child = startProcess(bun("console.log('one')"), { output: "files" });
  await expectFailure(child.printed("two"), /ended with code 0 before the text "two"[^]*one/);
});

test("a wait ends at its deadline, also if the condition hangs", async () => {
  await expectFailure(until("nothing", () => new Promise(() => {}), 1), "Waited 1 ms for nothing");
});

test.each(pickCases(["test", "test --isolate", "test --parallel=2", "run"]))(
  "bun %s leaves nothing behind",
  async (mode) => {
    const directory = makeTempDir();
    const files = ["a_test.ts", "b_test.ts"].map((name) => join(directory, name));
    const source = `
    import { startProcess } from ${JSON.stringify(join(kit, "processes/process.ts"))};
    import { makeTempDir } from ${JSON.stringify(join(kit, "processes/temporary.ts"))};
    const made = [makeTempDir(), startProcess(${JSON.stringify(bun("await Bun.sleep(120_000)"))}).pid];
    await Bun.write(import.meta.path + ".json", JSON.stringify(made));
    ${mode === "run" ? "process.exit()" : 'require("bun:test").test("one", () => {})'}`;
    for (const file of files) writeFileSync(file, source);
    if (mode === "run") files.pop();
    await runProcess([process.execPath, ...mode.split(" "), ...files], {
      cwd: join(kit, "../.."),
      mustSucceed: true,
    });
    for (const file of files) {
      const [made, pid] = JSON.parse(readFileSync(`${file}.json`, "utf8"));
      expect(existsSync(made)).toBe(false);
      await until("the process to end", () => !isRunning(pid));
    }
  },
);

test.skipIf(process.platform === "win32").each(pickCases([
  ["--bail", "throw new Error()"],
  ["--bail --parallel=2", "throw new Error()"],
  ["--isolate", 'process.kill(process.pid, "SIGKILL")'],
]))("bun test %s leaves nothing behind after %s", async (flags, end) => {
  const file = join(makeTempDir(), "a_test.ts");
  const importFromKit = (name: string) => `require(${JSON.stringify(join(kit, name))})`;
  writeFileSync(
    file,
    `import { test } from "bun:test";
    test("one", async () => {
      const { startProcess } = ${importFromKit("processes/process.ts")};
      const { makeTempDir } = ${importFromKit("processes/temporary.ts")};
      const directory = makeTempDir();
      const script = directory + "/sleep";
      require("node:fs").symlinkSync(${JSON.stringify(join(import.meta.dir, "sleep.sh"))}, script);
      const paused = startProcess([script]);
      startProcess(["sh", "-c", '"$0" & wait', script], { ownGroup: true });
      new (${
        importFromKit("processes/terminal.ts")
      }.TerminalRun)(["nohup", script], { columns: 80, cwd: directory });
      (await ${
        importFromKit("processes/ensemble.ts")
      }.createEnsemble(["zoon"], { binary: script })).members[0].start();
      const pids = await ${importFromKit("wait.ts")}.until("four processes", async () => {
        const pids = (await Bun.file(script + ".pids").text().catch(() => "")).match(/\\d+/g);
        return pids?.length === 4 && pids.map(Number);
      });
      paused.signal("SIGSTOP");
      pids.push(startProcess([script]).pid);
      require("node:fs").writeFileSync(import.meta.path + ".json", JSON.stringify([directory, pids]));
      ${end};
    });`,
  );
  await runProcess([process.execPath, "test", ...flags.split(" "), file], { cwd: join(kit, "../..") });
  const [directory, pids] = JSON.parse(readFileSync(`${file}.json`, "utf8"));
  await until("the processes to end", () => !pids.some(isRunning));
  await until("the directory to be removed", () => !existsSync(directory));
});

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // Where nothing reaps orphans, an ended process stays as a zombie.
    return process.platform !== "linux" || !readFileSync(`/proc/${pid}/stat`, "utf8").includes(") Z ");
  } catch {
    return false;
  }
}
