/** `deleteall` takes several paths, and after a `cd` every word is a valid one. */
import { describe, expect, spyOn, test } from "bun:test";
import { ErrorCode, NoAuthError } from "../../../../../mod.ts";
import { MemoryServer } from "../../memory_server.ts";
import { shellOn } from "../shell_on.ts";

const all = ["/a;b", "/app", "/app/keep", "/app/tmp"];

/**
 * Runs the lines after `cd /`.
 *
 * @param failure The answer to the first `exists` after that.
 * @returns The last exit code, stderr, and the znodes that were deleted.
 */
async function runLines(source: "prompt" | "file", lines: string, failure?: Error) {
  const client = await new MemoryServer().connect();
  for (const path of all) await client.create(path);
  const { run, seen } = shellOn(client, { source });
  let exitCode = await run("cd /");
  if (failure) spyOn(client, "exists").mockRejectedValueOnce(failure);
  for (const line of lines.split("\n")) exitCode = await run(line);
  const stats = await Promise.all(all.map((path) => client.exists(path)));
  return { exitCode, err: seen.err, deleted: all.filter((_, at) => stats[at] === null) };
}

describe.each(["prompt", "file"] as const)("from a %s", (source) => {
  test.each([
    ["deleteall /app/tmp && ls /app", "Put each command on a line of its own"],
    ["deleteall /app/tmp; ls /app", "Put each command on a line of its own"],
    ["rmr --if-exists '/app/tmp'; ls /app", "Put each command on a line of its own"],
    ["deleteall --if-exists /app/tmp | tee app", "zoon shell deleteall --if-exists /app/tmp | tee app"],
    ["deleteall /app/tmp > app", "> is not an operator"],
    ["deleteall /app/tmp <list", "< is not an operator"],
    ["deleteall --if-exists /app/tmp;ls /app", "; is not an operator"],
    ["deleteall --if-exists /app/tmp&&ls /app", "&& is not an operator"],
    ["deleteall --if-exists /app/tmp|tee app", "| is not an operator"],
    ["deleteall /app/tmp —dry-run", "—dry-run is not a flag"],
    ["deleteall --if-exists –n /app/tmp", "–n is not a flag"],
    ["cd /app\ndeleteall /app/ tmp", "The space before tmp would delete all of /app\n"],
    ["cd /app\ndeleteall --if-exists ./ tmp/", "The space before tmp/ would delete all of /app\n"],
  ])("%j is refused", async (lines, message) => {
    expect(await runLines(source, lines)).toEqual({
      exitCode: 2,
      err: expect.stringContaining(message),
      deleted: [],
    });
  });

  test.each([
    ["deleteall '/a;b'", ["/a;b"]],
    ["deleteall '/a;b' /app/tmp", ["/a;b", "/app/tmp"]],
    ["v = echo 'a;b'\ndeleteall $v /app/tmp # a; b", ["/a;b", "/app/tmp"]],
    ["deleteall --if-exists /app/tmp '—x' /missing", ["/app/tmp"]],
    ["cd /app\ndeleteall tmp/ keep/", ["/app/keep", "/app/tmp"]],
    ["cd /app\ndeleteall /app tmp", ["/app", "/app/keep", "/app/tmp"]],
    ["deleteall /app /app/tmp", ["/app", "/app/keep", "/app/tmp"]],
  ])("%j deletes %j", async (lines, deleted) => {
    expect(await runLines(source, lines)).toMatchObject({ exitCode: 0, deleted });
  });
});

test.each([
  ["deleteall /app/ tmp", "/tmp"],
  ["deleteall /app /app/missing", "/app/missing"],
  ["deleteall --dry-run /app /x", "/x"],
])("at the prompt, %j deletes nothing", async (line, missing) => {
  expect(await runLines("prompt", line)).toEqual({
    exitCode: 1,
    err: `Node does not exist: ${missing}\n` +
      "Nothing was deleted. To delete all of /app anyway, add --if-exists\n",
    deleted: [],
  });
});

test.each([
  ["deleteall /x", "Node does not exist: /x\n"],
  [
    "deleteall /x /y",
    "Node does not exist: /x\nNode does not exist: /y\n" +
    "Nothing was deleted. To ignore missing paths, add --if-exists\n",
  ],
])("at the prompt, %j names what is missing", async (line, err) => {
  expect(await runLines("prompt", line)).toEqual({ exitCode: 1, err, deleted: [] });
});

test.each([
  ["may not be read", new NoAuthError(ErrorCode.noAuth, { op: "exists", path: "/app/keep" }), [
    "/app/keep",
    "/app/tmp",
  ]],
  ["cannot be checked", new Error("no answer"), []],
])("at the prompt, a path that %s", async (_, failure, deleted) => {
  expect((await runLines("prompt", "deleteall /app/keep /app/tmp", failure)).deleted).toEqual(deleted);
});

test("a script deletes the other paths if one is missing", async () => {
  expect(await runLines("file", "deleteall /x /app/tmp")).toEqual({
    exitCode: 1,
    err: "Node does not exist: /x\n",
    deleted: ["/app/tmp"],
  });
});
