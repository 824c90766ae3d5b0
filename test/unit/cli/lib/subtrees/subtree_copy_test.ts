import { expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { nextSequenceNumber } from "../../../../../cli/lib/subtrees/sequence_counters.ts";
import { readSubtree } from "../../../../../cli/lib/subtrees/subtree_copy.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { makeTempPath } from "../../../../kit/processes/temporary.ts";
import { ImportServer, inflateWrites, type Znodes } from "./imports.ts";

const source: Znodes = { "/app": [""], "/app/a": ["1"], "/app/z": ["2"] };
const moved: Znodes = { "/new": [""], "/new/a": ["1"], "/new/z": ["2"] };

test("a move deletes its source, and refuses a destination that exists or has no parent", async () => {
  const server = await new ImportServer().plant({ ...source, "/taken": [""] });
  expect((await server.run("mv /app /taken\ncp /app /taken\nmv /app /no/new")).err).toMatch(
    /^\/taken already exists; nothing was moved\n\/taken already exists\n.*its parent \/no does not exist/s,
  );
  expect((await server.run("mv /app /new")).err).toEndWith("deleted  /app\n3 created, 3 deleted\n");
  expect(server.read()).toEqual({ ...moved, "/taken": [""] });
});

test.each([true, false])(
  "a move deletes nothing that another client has changed (atomic: %p)",
  async (isAtomic) => {
    using _ = isAtomic ? null : inflateWrites();
    const server = await new ImportServer().plant(source);
    const other = await server.connect();
    const { out, err } = await server.run("mv --json /app /new", {
      onRequest: async (op) => void (op === OpCode.multi && await other.setData("/app/a", "theirs")),
    });
    expect(server.read()).toEqual({ ...source, "/app/a": ["theirs"], ...isAtomic ? {} : moved });
    expect(JSON.parse(out).error.code).toBe("PARTIAL");
    expect(err).toContain(
      isAtomic ? "Nothing was written" : "/app is whole, and /new is a copy that may be out of date",
    );
  },
);

test("a signal during a move does not cost the sequence counter, which only the source had", async () => {
  const server = await new ImportServer().plant(source);
  await server.run("delete /app/a\ndelete /app/z");
  const { shell, run, seen } = await server.openShell({
    onRequest: (op) => void (op === OpCode.multi && !shell.signal.aborted && shell.interrupt()),
  });
  expect([await run("mv /app /new"), seen.err]).toEqual([
    0,
    expect.stringContaining("counter advanced  /new\n"),
  ]);
  expect(nextSequenceNumber((await shell.client.exists("/new"))!)).toBe(2);
});

test.each(
  [
    [1, "lose reply"],
    [2, "lose request"],
  ] as const,
)("if multi %d of a move has no reply, each counter is named, with a remedy that works", async (at, loss) => {
  const server = await new ImportServer().plant({ "/queue": ["x"], "/queue/in": [""] });
  await server.run("create -s /queue/in/n-\ncreate -s /queue/in/n-\ndelete /queue/in/n-0000000000");
  await server.run("create /queue/old\ndelete /queue/old");
  let multis = 0;
  const { code, err } = await server.run("mv /queue /moved", {
    onRequest: (op) => op === OpCode.multi && ++multis >= at ? loss : "pass",
  });
  expect([code, err.match(/^counter.*/gm)]).toEqual([3, [
    "counter may be below 2  /moved",
    "counter may be below 2  /moved/in",
  ]]);
  expect(err).toContain('"export PATH FILE", give the first znode in FILE the field "sequence"');
  expect((await server.run("create -s /moved/in/n-")).code).toBe(1);

  const file = makeTempPath("in.json");
  await server.run(`export /moved/in '${file}'`);
  const json = JSON.parse(readFileSync(file, "utf8"));
  writeFileSync(file, JSON.stringify({ ...json, znode: { ...json.znode, sequence: 2 } }));
  await server.run(`import -f --if-different /moved/in '${file}'`);
  expect((await server.run("create -s /moved/in/n-")).out).toContain("/moved/in/n-0000000002");
});

test("a counter that cannot be advanced is named", async () => {
  const server = await new ImportServer().plant(source);
  const other = await server.connect();
  await other.delete("/app/a");
  let multis = 0;
  const { code, err } = await server.run("cp /app /new", {
    async onRequest(op) {
      if (op === OpCode.multi && ++multis === 2) {
        await other.setAcl("/new", [{ scheme: "world", id: "anyone", perms: 1 }]);
      }
    },
  });
  expect([code, err]).toEqual([
    0,
    expect.stringContaining("The sequence counter of /new is 1, but the source calls for 2"),
  ]);
});

test("an export has a counter only if a child got its number from it", async () => {
  const server = await new ImportServer().plant({ ...source, "/app/a/x": [""], "/app/z/x": [""] });
  await server.run("delete /app/a/x\ncreate -s /app/a/n-\ndelete /app/z/x\ncreate /app/z/y");
  const { a, z } = JSON.parse((await server.run("export /app")).out).znode.children;
  expect([a.sequence, z.sequence]).toEqual([2, undefined]);
});

test("a znode that is deleted while the subtree is read is left out", async () => {
  const server = await new ImportServer().plant(source);
  let deleted: Promise<unknown> | undefined;
  const client = await server.connect({
    onRequest: async (op) => void (op === OpCode.getACL && await (deleted ??= server.run("delete /app/z"))),
  });
  const counts: number[] = [];
  const znodes = await readSubtree(
    client,
    "/app",
    new AbortController().signal,
    (count) => counts.push(count),
  );
  expect([znodes.map(({ relativePath }) => relativePath), counts]).toEqual([["", "/a"], [3]]);
});
