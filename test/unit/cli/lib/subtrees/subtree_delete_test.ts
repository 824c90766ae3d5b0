import { expect, test } from "bun:test";
import { deleteSubtree } from "../../../../../cli/lib/subtrees/subtree_delete.ts";
import { OpCode } from "../../../../../src/protocol/op_code.ts";
import { expectFailure } from "../../../../kit/failure.ts";
import { slowTest } from "../../../../kit/runner/quick_run.ts";
import { entryFor, ImportServer, type Znodes } from "./imports.ts";

const { signal } = new AbortController();
const neighbour: Znodes = { "/app2": ["stays"] };
const before: Znodes = { "/app": [""], "/app/a": [""], "/app/a/x": [""], "/app/b": [""], ...neighbour };

test.each([undefined, 0, 3])(
  "a subtree is deleted and counted, and nothing else (batch: %p)",
  async (batch) => {
    const server = await new ImportServer().plant(before);
    const progress: string[] = [];
    const count = await deleteSubtree(await server.connect(), "/app", {
      batch,
      signal,
      onFound: (found) => progress.push(`${found} found`),
      onDeleted: (deleted, of) => progress.push(`${deleted} of ${of}`),
    });
    expect([count, server.read()]).toEqual([4, neighbour]);
    expect(progress.filter((line) => line.startsWith("4"))).toEqual(
      batch === undefined ? [] : ["4 found", "4 of 4"],
    );
  },
);

test.each([
  [0, "create /app/b/late"],
  [3, "create /app/b/late"],
  [0, "delete /app/b"],
  [3, "deleteall /app"],
])("it goes on after another client's write (batch %d, %s)", async (batch, line) => {
  const server = await new ImportServer().plant(before);
  let meddled: Promise<unknown> | undefined;
  const client = await server.connect({
    async onRequest(op) {
      if (op === OpCode.multi || op === OpCode.delete) await (meddled ??= server.run(line));
    },
  });
  await deleteSubtree(client, "/app", { batch, signal });
  expect([meddled !== undefined, server.read()]).toEqual([true, neighbour]);
});

test("a refusal says that a part stays, and a missing root is an error", async () => {
  const server = await new ImportServer().plant({ ...before, "/app/a": ["", "world:anyone:r"] });
  const client = await server.connect();
  await expectFailure(deleteSubtree(client, "/none", { signal }), "NONODE");
  await expectFailure(
    deleteSubtree(client, "/app", { signal }),
    "Some znodes below /app were not deleted: /app/a/x",
  );
  expect(Object.keys(server.read())).toEqual(Object.keys(before));
  await client.create("/app/0");
  await expectFailure(
    deleteSubtree(client, "/app", { batch: 0, signal }),
    /^Only 1 znode below \/app was deleted/,
  );
});

test("nothing is deleted if a part cannot be listed", async () => {
  const znodes: Znodes = { ...before, "/app/c": ["", entryFor("bob:x")], "/app/c/x": [""] };
  const server = await new ImportServer().plant(znodes);
  await expectFailure(deleteSubtree(await server.connect(), "/app", { batch: 1, signal }), "NOAUTH");
  expect(server.read()).toEqual(znodes);
});

slowTest("a subtree that is listed in several portions is deleted once", async () => {
  const server = await new ImportServer().plant({ "/app": [""] });
  const client = await server.connect();
  for (let group = 0; group < 52; group++) {
    const multi = client.multi();
    for (let at = 0; at < 1_000; at++) multi.create(`/app/${group}-${at}`);
    await multi.commit();
  }
  let multis = 0;
  const counting = await server.connect({ onRequest: (op) => void (multis += Number(op === OpCode.multi)) });
  expect([await deleteSubtree(counting, "/app", { batch: 10_000, signal }), server.read()]).toEqual([
    52_001,
    {},
  ]);
  expect(multis).toBeLessThanOrEqual(7);
});

test.each([undefined, 0, 3])(
  "an interruption during the listing deletes nothing (batch: %p)",
  async (batch) => {
    const server = await new ImportServer().plant(before);
    let interruption: AbortController | undefined = undefined;
    const client = await server.connect({ onRequest: () => interruption?.abort() });
    interruption = new AbortController();
    await expectFailure(deleteSubtree(client, "/app", { batch, signal: interruption.signal }), "Interrupted");
    expect(Object.keys(server.read())).toEqual(Object.keys(before));
  },
);
