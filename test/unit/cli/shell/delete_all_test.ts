/** `deleteall` takes several paths, and after a `cd` every word is a valid one. */
import { describe, expect, test } from "bun:test";
import { MemoryServer } from "../memory_server.ts";
import { shellOn } from "./shell_on.ts";

const all = ["/a;b", "/app", "/app/keep", "/app/tmp"];

/** Runs the lines after `cd /`. @returns The last exit code, stderr, and the znodes that were deleted. */
async function runLines(source: "prompt" | "file", lines: string) {
  const client = await new MemoryServer().connect();
  for (const path of all) await client.create(path);
  const { run, seen } = shellOn(client, { source });
  let exitCode = 0;
  for (const line of ["cd /", ...lines.split("\n")]) exitCode = await run(line);
  const stats = await Promise.all(all.map((path) => client.exists(path)));
  return { exitCode, err: seen.err, deleted: all.filter((_, at) => stats[at] === null) };
}

describe.each(["prompt", "file"] as const)("from a %s", (source) => {
  test.each([
    ["deleteall /app/tmp && ls /app", "Put each command on a line of its own"],
    ["deleteall /app/tmp; ls /app", "Put each command on a line of its own"],
    ["rmr --if-exists '/app/tmp'; ls /app", "Put each command on a line of its own"],
    ["deleteall --if-exists /app/tmp | tee app", "zoon shell deleteall --if-exists /app/tmp | tee app"],
    ["deleteall /app/tmp > app", "> stays as it is"],
    ["deleteall /app/tmp <list", "< stays as it is"],
    ["deleteall --if-exists /app/tmp;ls /app", "; stays as it is"],
    ["deleteall --if-exists /app/tmp&&ls /app", "& stays as it is"],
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
    ["deleteall /a;b", ["/a;b"]],
    ["deleteall '/a;b' /app/tmp", ["/a;b", "/app/tmp"]],
    ["v = echo 'a;b'\ndeleteall $v /app/tmp # a; b", ["/a;b", "/app/tmp"]],
    ["deleteall --if-exists /app/tmp '—x' /missing", ["/app/tmp"]],
    ["cd /app\ndeleteall tmp/ keep/", ["/app/keep", "/app/tmp"]],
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

test("a script deletes the other paths if one is missing", async () => {
  expect(await runLines("file", "deleteall /x /app/tmp")).toEqual({
    exitCode: 1,
    err: "Node does not exist: /x\n",
    deleted: ["/app/tmp"],
  });
});
