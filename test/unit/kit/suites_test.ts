import { beforeAll, describe, expect, test } from "bun:test";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import manifest from "../../../package.json";
import { tryLock } from "../../../packaging/file_lock.ts";
import { root } from "../../../packaging/repository.ts";
import { zoonVersion } from "../../../src/admin/version.ts";
import { runProcess, startProcess } from "../../kit/processes/process.ts";
import { runSuites, type Suite } from "../../kit/runner/suites.ts";
import { makeTempDir, makeTempPath } from "../../kit/processes/temporary.ts";
import { until } from "../../kit/wait.ts";

/** Writes test files. @returns Their paths from the root of the repository. */
function writeTests(bodies: Record<string, string>): string[] {
  const directory = makeTempDir(join(root, ".cache"));
  return Object.entries(bodies).map(([name, body]) => {
    const file = join(directory, `${name}_test.ts`);
    writeFileSync(file, `import { afterAll, describe, expect, test } from "bun:test";\n${body}`);
    return relative(root, file);
  });
}

/** @returns The exit code, the lines that say what failed, and the last line. */
async function run(queues: Suite[][], checksSkips = false) {
  const lines: string[] = [];
  const code = await runSuites(queues, {
    checksSkips,
    outputDir: makeTempDir(),
    print: (line) => lines.push(line),
  });
  return { code, failures: lines.filter((line) => line.startsWith("! ")).join("\n"), last: lines.at(-1) };
}

function runTests(bodies: Record<string, string>, checksSkips = false) {
  return run([[{ name: "suite", paths: writeTests(bodies), flags: ["--parallel=2"] }]], checksSkips);
}

const passing = `test("passes", () => {});`;
const skipping = `test.skip("a copy of Apache 3.8", () => {});
  describe.skip("without mount", () => test("a full disk", () => {}));
  test.todo("later");`;

describe("a run with bad files", () => {
  const mark = makeTempPath();
  let result: Awaited<ReturnType<typeof run>>;
  beforeAll(async () => {
    result = await runTests({
      passing,
      skipping,
      flaky: `test("fails only the first time", async () => {
        const file = Bun.file(${JSON.stringify(mark)});
        const isSecond = await file.exists();
        await file.write("x");
        expect(isSecond).toBe(true);
      });`,
      exiting: `test("exits", () => process.exit(0));`,
      broken: `throw new Error(["cannot", "load"].join(" "));`,
    }, true);
  });

  test("counts each failure, and goes on after it", () => {
    expect(result).toMatchObject({ code: 1, last: "1 passed, 5 failed" });
  });

  test("does not repeat a test, and ends with its file, title and error", () => {
    expect(result.failures).toMatch(/flaky_test.ts: fails only the first time\n.*\n.*Expected: true/);
  });

  test("names a file that ends its process, and the error of a file that does not load", () => {
    expect(result.failures).toContain("exiting_test.ts: (worker crashed)");
    expect(result.failures).toContain("Error: cannot load");
  });

  test("fails the skipped tests that are not on the list", () => {
    expect(result.failures).toMatch(/skipping_test.ts: without mount > a full disk\n.*It was skipped/);
    expect(result.failures).toContain("skipping_test.ts: later");
    expect(result.failures).not.toContain("Apache 3.8");
  });
});

test("outside CI a test may be skipped", async () => {
  expect(await runTests({ both: passing + skipping })).toEqual({
    code: 0,
    failures: "",
    last: "1 passed, 0 failed",
  });
});

test.each([
  ["has no tests", "", "It has no tests"],
  ["exits with code 0", `${passing} test("exits", () => process.exit(0));`, "and no report"],
  [
    "leaves a rejected promise",
    `${passing} afterAll(() => { Promise.reject(new Error("late")); return Bun.sleep(1); });`,
    "Error: late",
  ],
])("a suite fails if its only file %s", async (_, only, problem) => {
  expect(await runTests({ only })).toMatchObject({ code: 1, failures: expect.stringContaining(problem) });
});

test("a suite with a title runs only those tests, and fails if they are missing or skipped", async () => {
  const paths = writeTests({
    all: `${passing} test("fails", () => { throw new Error(); }); test.skip("a (b)", () => {});`,
  });
  const runTitle = (title: string) => run([[{ name: "suite", paths, title }]], true);
  expect(await runTitle("passes")).toEqual({ code: 0, failures: "", last: "1 passed, 0 failed" });
  expect((await runTitle("a (b)")).failures).toContain("It was skipped");
  expect((await runTitle("renamed")).failures).toContain("matched 0 tests");
});

test("a suite fails if one of its paths matches no test file", async () => {
  const { code, failures } = await run([[{
    name: "suite",
    paths: [...writeTests({ passing }), "test/kit"],
  }]]);
  expect([code, failures]).toEqual([1, `! suite │ ${join(root, "test/kit")} matches no test file`]);
});

slowTest("a failed test of the executable shows the stderr of its own commands", async () => {
  const file = `${makeTempPath()}_test.ts`;
  const kit = (name: string) => JSON.stringify(join(root, "test/kit", name));
  writeFileSync(
    file,
    `import { expect, test } from ${kit("runner/test_with_stderr.ts")};
    import { runProcess } from ${kit("processes/process.ts")};
    test.concurrent.each(["first", "second"])("%s", async (name) => {
      const { code } = await runProcess(["sh", "-c", 'echo "the $0 cause" >&2; exit 1', name]);
      expect(code).toBe(name === "first" ? 0 : 1);
    });`,
  );
  const { failures } = await run([[{ name: "suite", paths: [relative(root, file)] }]]);
  expect(failures).toMatch(/Received: 1\n.*Stderr of sh .* first:\n.*the first cause/);
  expect(failures).not.toContain("second");
});

test("a file that hangs is killed and named", async () => {
  const paths = writeTests({
    looping: `test("loops", () => { for (;;) Bun.sleepSync(1000); });`,
    waiting: "await Bun.sleep(1e9);",
  });
  const { code, failures } = await run([[{ name: "suite", paths, flags: ["--parallel=2"], timeoutMs: 100 }]]);
  expect(code).toBe(1);
  for (const path of paths) expect(failures).toContain(`${path} did not end within 0.1 s`);
});

test("a program counts as one test, and the summary has the last lines of one that fails", async () => {
  const { code, failures, last } = await run([[
    { name: "bad", command: ["sh", "-c", "seq 100; exit 3"] },
    { name: "missing", command: ["no-such-program"] },
    { name: "hanging", command: ["sleep", "600"], timeoutMs: 50 },
    { name: "good", command: ["true"] },
  ]]);
  expect([code, last]).toEqual([1, "1 passed, 3 failed"]);
  expect(failures).toStartWith("! bad │ It ended with code 3. Its last lines:\n! bad │   82\n");
  expect(failures).toMatch(/! missing │ .*no-such-program/);
  expect(failures).toContain("! hanging │ It did not end within 0.05 s");
});

test("queues run at the same time", async () => {
  const mark = makeTempPath();
  const { last } = await run([
    [{ name: "waits", command: ["sh", "-c", 'until [ -e "$0" ]; do sleep 0.05; done', mark] }],
    [{ name: "writes", command: ["touch", mark] }],
  ]);
  expect(last).toBe("2 passed, 0 failed");
});

test.skipIf(process.platform !== "linux")(
  "what a suite leaves running neither outlives it nor holds it up",
  async () => {
    const file = makeTempPath();
    await run([[{ name: "leaves", command: ["sh", "-c", 'sleep 600 & echo $! > "$0"', file] }]]);
    const commandLine = `/proc/${readFileSync(file, "utf8").trim()}/cmdline`;
    await until("its end", async () => await Bun.file(commandLine).text().catch(() => "") === "");
  },
);

describe.skipIf(process.platform === "win32").each([[[]], [["--parallel=2", "--no-isolate"]]])(
  "bun test %j",
  (flags) => {
    const runBun = (...args: string[]) =>
      runProcess([process.execPath, "test", ...flags, ...args], { cwd: root, env: { NO_COLOR: "1" } });

    slowTest("runs the files that the command names, with or without ./", async () => {
      const { err } = await runBun("scripts/tests/metric_page_test.ts", "./scripts/tests/key_page_test.ts");
      expect(err).toMatch(/metric_page_test.ts:\n\(pass\)/);
      expect(err).toMatch(/key_page_test.ts:\n\(pass\)/);
    });

    slowTest("runs a file that the command names through a symbolic link", async () => {
      const link = makeTempPath();
      symlinkSync(root, link);
      const { err } = await runBun(join(link, "scripts/tests/key_page_test.ts"));
      expect(err).toMatch(/key_page_test.ts:\n\(pass\)/);
    });

    slowTest.skipIf(process.platform !== "linux").each([
      ["scripts/tests/key_page_test.ts", "no_such_test.ts"],
      ["scripts/tests/key_page_test.ts", "test/kit/wait.ts"],
      ["./scripts/tests/key_page_test.ts", "metric_page_test.ts"],
      ["./scripts/tests/key_page_test.ts", "./test/kit"],
    ])("fails if it runs %s, and nothing for %s", async (found, unmatched) => {
      expect(await runBun(found, unmatched))
        .toMatchObject({ code: 1, err: expect.stringContaining(`${unmatched} matches no test file`) });
    });

    test("gives each test the environment as it was before the last one", async () => {
      const [file] = writeTests({
        environment: `
          const before = { ...process.env };
          test.each([1, 2])("%d", () => {
            expect({ ...process.env }).toEqual(before);
            Object.assign(process.env, { ZOON_TLS: "true", NO_COLOR: "changed" });
            delete process.env.PATH;
          });`,
      });
      expect(await runBun(`./${file}`)).toMatchObject({ code: 0, err: expect.stringContaining("2 pass") });
    });

    test("runs only unit tests if the command names none", async () => {
      const { err } = await runBun("--path-ignore-patterns", "{test/unit,examples}/**");
      expect(err).toMatch(/Ran 0 tests across \d{3} files/);
    });
  },
);

test("a lock has one holder, and is free when that process has died", async () => {
  const file = makeTempPath();
  const holder = startProcess([
    process.execPath,
    "-e",
    `
    import { tryLock } from "./packaging/file_lock.ts";
    globalThis.lock = tryLock(${JSON.stringify(file)}, 0);
    console.log("locked");
    await Bun.sleep(1e9);`,
  ], { cwd: root });
  await holder.printed("locked");
  expect(tryLock(file, 0)).toBeUndefined();
  await holder.kill();
  using lock = tryLock(file, 0);
  expect(lock).toBeDefined();
  expect(tryLock(file, 0)).toBeUndefined();
});

test("the version that the program tells is the package's", () => {
  expect(zoonVersion).toBe(manifest.version);
});
