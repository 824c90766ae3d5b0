/**
 * Zoon's recipes with kazoo 2.11 and Curator 5.9 on the same paths, beside the locks of
 * lock_contention_test.ts.
 */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { connect, type ZooKeeper } from "../../mod.ts";
import { Barrier, Counter, DoubleBarrier, Election, Group, Queue, Services } from "../../recipes.ts";
import { javaProgram, type Program, runProgram } from "./client_programs.ts";
import { until } from "../kit/wait.ts";
import { ensureCurator59, ensureKazoo211 } from "./recipe_clients.ts";
import { startTarget } from "./target.ts";

/** Runs a partner and Zoon's side at once. @returns The partner's lines. */
async function together(
  program: Program,
  prepare: (zk: ZooKeeper) => Promise<unknown>,
  play: (zk: ZooKeeper, printed: (text: string) => Promise<unknown>) => Promise<void>,
): Promise<string[]> {
  const server = await startTarget();
  const zk = await connect(server.address);
  const { promise: inputEnd, resolve: end } = Promise.withResolvers<void>();
  try {
    await prepare(zk);
    let output = "";
    const running = runProgram(program, [server.address], {
      env: { PYTHONPATH: ensureKazoo211() },
      limitMs: 60_000,
      inputEnd,
      onOutput: (text) => output = text,
    });
    await play(zk, (text) => until(`"${text}"`, () => Promise.resolve(output.includes(text) || undefined)));
    end();
    const { stdout, stderr, code } = await running;
    if (code !== 0) throw new Error(`the partner failed:\n${stdout}${stderr}`);
    return stdout.trim().split("\n");
  } finally {
    end();
    await zk.close();
    await server.stop();
  }
}

test("kazoo's counter, queue and barriers", async () => {
  const program = { command: "python3", args: [join(import.meta.dir, "python/recipe_partner.py")] };
  const lines = await together(program, async (zk) => {
    await new Counter(zk, "/kazoo/counter").add(2);
    await new Queue(zk, "/kazoo/queue").put("from Zoon");
    await new Barrier(zk, "/kazoo/barrier").set();
  }, async (zk, printed) => {
    await printed("queue");
    const item = await new Queue(zk, "/kazoo/queue").take({ timeoutMs: 30_000 });
    expect([item.text, item.priority]).toEqual(["from kazoo", 7]);
    await item.done();
    expect(await new Counter(zk, "/kazoo/counter").get()).toBe(7);
    await new Barrier(zk, "/kazoo/barrier").remove();
    const round = await new DoubleBarrier(zk, "/kazoo/double", 2).enter({ timeoutMs: 30_000 });
    await printed("entered");
    await round.leave({ timeoutMs: 30_000 });
  });
  expect(lines).toEqual(["counter 7", "queue from Zoon", "barrier True", "entered", "left"]);
});

test("Curator's counters, group, discovery, double barrier and leader latch", async () => {
  const lines = await together(javaProgram("RecipePartner", ensureCurator59()), async (zk) => {
    await new Counter(zk, "/curator/int32", { format: "int32" }).add(2);
    await new Counter(zk, "/curator/int64", { format: "int64" }).add(2);
    await new Group(zk, "/curator/group").join("zoon", { data: "from Zoon" });
    const service = { name: "api", id: "zoon", address: "10.0.0.7", port: 80, payload: "from Zoon" };
    await new Services(zk, "/curator/services").register(service);
    for (
      const [id, serviceType] of [["a", "STATIC"], ["b", "PERMANENT"], ["c", "DYNAMIC_SEQUENTIAL"]] as const
    ) {
      await new Services(zk, "/curator/services").register({ ...service, name: "kinds", id, serviceType });
    }
  }, async (zk, printed) => {
    const term = await new Election(zk, "/curator/leader", { id: "zoon", layout: "latch" }).campaign();
    const round = await new DoubleBarrier(zk, "/curator/double", 2).enter({ timeoutMs: 30_000 });
    const api = await new Services(zk, "/curator/services").discover("api");
    expect(api.instances.map(({ id, port, payload }) => [id, port, payload])).toEqual([
      ["java", 81, "from Curator"],
      ["zoon", 80, "from Zoon"],
    ]);
    expect((await new Group(zk, "/curator/group").members()).map(({ id, text }) => `${id} ${text}`)).toEqual([
      "java from Curator",
      "zoon from Zoon",
    ]);
    await round.leave({ timeoutMs: 30_000 });
    await printed("latch");
    await term.release();
    await printed("leads\n");
    const [leader] = await new Election(zk, "/curator/leader").candidates();
    expect(leader.id).toBe("java");
  });
  expect(lines).toEqual([
    "int32 7",
    "int64 7",
    "group from Zoon",
    "service zoon 80 from Zoon",
    "kinds [a=STATIC, b=PERMANENT, c=DYNAMIC_SEQUENTIAL]",
    "entered",
    "left",
    "leads early false zoon",
    "latch",
    "leads",
  ]);
});
