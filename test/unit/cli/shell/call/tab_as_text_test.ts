import { describe, expect, test } from "bun:test";
import { Interpreter } from "../../../../../cli/shell/script/interpreter.ts";
import { MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../shell_on.ts";

describe("a Tab that has arrived as text", () => {
  async function runAt(source: "prompt" | "file", lines: readonly string[], keepGoing = false) {
    const client = await new MemoryServer().connect();
    for (const path of ["/jobs", "/jobs/old"]) await client.create(path);
    const { shell, seen } = shellOn(client, { source });
    const interpreter = new Interpreter(shell, { keepGoing });
    const codes: number[] = [];
    for (const text of lines) codes.push((await interpreter.runLine({ number: 1, text })).exitCode);
    const children = (await client.getChildren("/")).children.filter((name) => name !== "zookeeper");
    return { codes, children, err: seen.err };
  }

  test.each([
    "deleteall /jobs\t",
    "deleteall jobs\t",
    "deleteall /jobs/\t",
    "deleteall jobs/\t\t",
    "deleteall /jobs\t --json",
    "deleteall /jobs\t/jobs/old",
    "deleteall /jobs/old /jobs\t",
    "deleteall '/jobs'/\t",
    "deleteall '/jobs/'\t",
    'deleteall "jobs"\t',
    "deleteall /jobs\t# don't",
    "mv /jobs new\t",
    "cd jobs\t",
    "create /new /jobs\t",
    "path = echo '/jobs'\t",
    "set /jobs --file /dev/\t",
    "set /jobs --file=/dev/\t",
  ])("is refused at the prompt in %j", async (line) => {
    expect(await runAt("prompt", [line]))
      .toEqual({ codes: [2], children: ["jobs"], err: expect.stringContaining("the Tab after a path") });
  });

  test.each([
    "deleteall /jobs \t",
    "deleteall\t/jobs/ \t",
    "deleteall --json\t/jobs",
    "deleteall /jobs # /a\t",
  ])(
    "is a blank in %j",
    async (line) => {
      expect(await runAt("prompt", [line])).toMatchObject({ codes: [0], children: [] });
    },
  );

  test("is a blank after data that is no path", async () => {
    expect((await runAt("prompt", ["set /jobs a/\t"])).codes).toEqual([0]);
  });

  test("is a blank in a script", async () => {
    expect((await runAt("file", ["set /jobs\t/a/\t"])).codes).toEqual([0]);
  });

  test("is text in quotes, and after a backslash", async () => {
    expect((await runAt("prompt", ['set /jobs "/a\t"', "set /jobs /a\\\t"])).codes).toEqual([0, 0]);
  });

  test.each([
    ["begin", "delete /jobs/old/\t"],
    ["begin /\t", "delete /jobs/old"],
  ])("lets no step of a transaction run, also with -k: %j, %j", async (begin, step) => {
    const { codes, children } = await runAt("prompt", [begin, step, "create /new", "commit"], true);
    expect([codes.at(-1), children]).toEqual([1, ["jobs"]]);
  });
});
