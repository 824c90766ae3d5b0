import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "bun:test";
import manifest from "../../../package.json";
import { root } from "../../../packaging/repository.ts";
import {
  bunTestSuite,
  failuresIn,
  labelled,
  resultsOf,
  runCommand,
  type Suite,
  tallyOfJunit,
  tallyOfText,
  withSkipsChecked,
} from "../../kit/suites.ts";
import { zoonVersion } from "../../../src/admin/version.ts";

describe("sums", () => {
  test("are read from a JUnit report's root element", () => {
    const xml = `<?xml version="1.0"?>\n<testsuites name="bun test" tests="9" assertions="1" failures="2" ` +
      `skipped="3" time="0.1">\n  <testsuite tests="1" failures="1"></testsuite>\n</testsuites>`;
    expect(tallyOfJunit(xml)).toEqual({ passed: 4, failed: 2, skipped: 3 });
  });

  test("a report that is cut short is none", () => {
    expect(tallyOfJunit(`<testsuites tests="9" failures="0" skipped="0">`)).toBeUndefined();
    expect(tallyOfJunit("")).toBeUndefined();
  });

  test("are read from the last line with sums in a text", () => {
    expect(tallyOfText("1 passed, 1 failed\nmore\n7 passed, 0 failed\n")).toEqual(
      { passed: 7, failed: 0, skipped: 0 },
    );
    expect(tallyOfText("it says 7 passed, 0 failed")).toBeUndefined();
  });

  test("are read from the output of bun test, too", () => {
    expect(tallyOfText("(pass) a\n\n 12 pass\n 2 skip\n 1 todo\n 3 fail\n 40 expect() calls\n")).toEqual(
      { passed: 12, failed: 3, skipped: 3 },
    );
    expect(tallyOfText("bun test v1\n(pass) a\n")).toBeUndefined();
  });
});

test("a command that outlives its limit is killed, and what it started with it", async () => {
  let output = "";
  const end = await runCommand("sh", ["-c", "sleep 600 & echo $!; wait"], {
    timeoutMs: 300,
    print: (text) => output += text,
  });
  expect(end.timedOut).toBe(true);
  const child = Number(output.trim());
  expect(child).toBeGreaterThan(0);
  expect(await gone(child)).toBe(true);
});

test("suites run at once, and their results keep their order", async () => {
  const second = Promise.withResolvers<void>();
  const tally = { passed: 1, failed: 0, skipped: 0 };
  const results = await resultsOf([
    { name: "waits for the second", run: () => second.promise.then(() => tally) },
    { name: "fails", run: () => Promise.reject(new Error("this suite is to fail")).finally(second.resolve) },
    { name: "runs all the same", run: () => Promise.resolve(tally) },
  ], 2);
  expect(results.map(({ name, passed, failed }) => [name, passed, failed])).toEqual([
    ["waits for the second", 1, 0],
    ["fails", 0, 1],
    ["runs all the same", 1, 0],
  ]);
});

test("one CPU-bound suite runs beside those with servers, and suites that need one thing take turns", async () => {
  const running = new Set<string>();
  const seen: string[] = [];
  const suite = (name: string, traits: Partial<Suite>): Suite => ({
    name,
    ...traits,
    async run() {
      seen.push([...running.add(name)].join());
      await Promise.resolve();
      running.delete(name);
      return { passed: 1, failed: 0, skipped: 0 };
    },
  });
  const [port, cpu] = [{ needs: "a port" }, { isCpuBound: true }];
  const suites = [suite("p1", port), suite("p2", port), suite("c1", cpu), suite("c2", cpu), suite("s", {})];
  expect(await resultsOf(suites, 3)).toHaveLength(5);
  expect(seen.slice(0, 3)).toEqual(["c1", "c1,p1", "c1,p1,s"]);
  expect(seen.filter((names) => names.includes("p1") && names.includes("p2"))).toEqual([]);
});

test("a second run comes after all suites, and the failure of the first stays in the result", async () => {
  const order: string[] = [];
  const pass = (name: string) => {
    order.push(name);
    return Promise.resolve({ passed: 1, failed: 0, skipped: 0 });
  };
  const [first] = await resultsOf([
    {
      name: "flaky",
      run(print) {
        print("this run is to fail\n");
        return Promise.resolve({ passed: 0, failed: 1, skipped: 0, again: () => pass("flaky") });
      },
    },
    { name: "other", run: () => pass("other") },
  ]);
  expect(order).toEqual(["other", "flaky"]);
  expect(first).toMatchObject({ passed: 1, failed: 0, failures: "this run is to fail\n" });
});

test("the output of a quiet suite is in its file", async () => {
  const directory = join(root, ".cache", `quiet-${process.pid}`);
  const run: Suite["run"] = (print) => {
    print("all that it said\n");
    return Promise.resolve({ passed: 1, failed: 0, skipped: 0 });
  };
  await resultsOf([{ name: "two words", run }], 1, directory);
  expect(await Bun.file(join(directory, "two-words.txt")).text()).toBe("all that it said\n");
  rmSync(directory, { recursive: true });
});

describe("a file that fails", () => {
  const directory = `.cache/rerun-${process.pid}`;
  const suite = (rerunFailed: boolean) =>
    bunTestSuite("reruns", directory, { processPerFile: true, rerunFailed });
  const failsFirst = `import { existsSync, writeFileSync } from "node:fs";
    import { expect, test } from "bun:test";
    test("works at the second run", () => {
      const mark = import.meta.path + ".mark";
      const isSecond = existsSync(mark);
      writeFileSync(mark, "");
      expect(isSecond).toBe(true);
    });`;
  const failsAlways =
    `import { expect, test } from "bun:test"; test("never works", () => expect(1).toBe(2));`;
  beforeEach(async () => {
    await Bun.write(join(root, directory, "first_test.ts"), failsFirst);
    await Bun.write(join(root, directory, "always_test.ts"), failsAlways);
  });
  afterEach(() => rmSync(join(root, directory), { recursive: true, force: true }));

  test("runs once more if the suite allows it, and the result tells", async () => {
    const first = await suite(true).run(() => {});
    expect(first).toMatchObject({ passed: 0, failed: 2 });
    expect(await first.again!(() => {})).toEqual({ passed: 1, failed: 1, skipped: 0, rerun: 1 });
  });

  test("is in the summary with its error", async () => {
    let output = "";
    await suite(true).run((text) => output += text);
    const lines = failuresIn(output).split("\n");
    expect(lines[0]).toStartWith("(fail) never works");
    expect(lines.slice(1, 4)).toEqual([
      "error: expect(received).toBe(expected)",
      "Expected: 2",
      "Received: 1",
    ]);
    expect(lines).toContainEqual(expect.stringMatching(/^\(fail\) works at the second run/));
  });

  test("is not run again by default", async () => {
    expect(await suite(false).run(() => {})).toEqual({ passed: 0, failed: 2, skipped: 0 });
  });
});

test("in CI a skipped test fails unless it is on the list, and so does a run without tests", async () => {
  const directory = `.cache/skips-${process.pid}`;
  await Bun.write(
    join(root, directory, "skips_test.ts"),
    `import { describe, test } from "bun:test";
    test.skip("a copy of Apache 3.8", () => {});
    describe.skip("without mount", () => test("a full disk", () => {}));
    test.todo("later");`,
  );
  let output = "";
  const print = (text: string) => output += text;
  await bunTestSuite("skips", directory).run(print);
  rmSync(join(root, directory), { recursive: true });
  expect(withSkipsChecked(tallyOfText(output)!, output, print)).toEqual({ passed: 0, failed: 2, skipped: 1 });
  expect(failuresIn(output)).toContain("(fail) without mount > a full disk\nerror: it was skipped");
  expect(withSkipsChecked({ passed: 0, failed: 0, skipped: 0 }, "", print).failed).toBe(1);
});

test("the summary has the last lines of a program that fails", () => {
  const lines = Array.from({ length: 100 }, (_, index) => `line ${index}\n`);
  expect(failuresIn(lines.join(""))).toBe(lines.slice(-15).join(""));
});

test("a label stands before each line, however the text is cut", () => {
  let output = "";
  const print = labelled("e2e │ ", (text) => output += text);
  for (const text of ["one\ntw", "o\n", "\nrest"]) print(text);
  expect(output).toBe("e2e │ one\ne2e │ two\ne2e │ \n");
});

test("the version that the program tells is the package's", () => {
  expect(zoonVersion).toBe(manifest.version);
});

/** Waits until a process is no more; the test's own limit ends the wait. */
async function gone(pid: number): Promise<boolean> {
  for (;;) {
    const state = await Bun.file(`/proc/${pid}/stat`).text().catch(() => "");
    if (state === "" || / Z /.test(state)) return true;
    await Bun.sleep(5);
  }
}
