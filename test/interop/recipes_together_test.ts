/**
 * Zoon's recipes with kazoo 2.11 and Curator 5.9 on the same paths, beside the locks of
 * lock_contention_test.ts.
 */
import { expect, test } from "bun:test";
import { connect, type ZooKeeper } from "../../mod.ts";
import { Barrier, Counter, DoubleBarrier, Election, Group, Queue, Services } from "../../recipes.ts";
import { startProcess } from "../kit/processes/process.ts";
import { untilMaxMs } from "../kit/wait.ts";
import { javaProgram, pythonProgram } from "./client_programs.ts";
import { ensureCurator59, ensureKazoo211 } from "./recipe_clients.ts";
import { startTarget } from "./target.ts";

/** Runs a partner and Zoon's side at once. @returns The partner's lines. */
async function together(
  program: readonly string[],
  prepare: (zk: ZooKeeper) => Promise<unknown>,
  play: (zk: ZooKeeper, printed: (text: string) => Promise<unknown>) => Promise<void>,
): Promise<string[]> {
  await using server = await startTarget();
  await using zk = await connect(server.address);
  await prepare(zk);
  const env = { PYTHONPATH: ensureKazoo211() };
  await using partner = startProcess([...program, server.address], { env, keepsInputOpen: true });
  await play(zk, (text) => partner.printed(text));
  partner.child.stdin!.end("\n");
  const { code, out, err } = await partner.ended;
  expect(code, out + err).toBe(0);
  return out.trim().split("\n");
}

test("kazoo's counter, queue and barriers", async () => {
  const program = pythonProgram("recipe_partner.py");
  const lines = await together(program, async (zk) => {
    await new Counter(zk, "/kazoo/counter").add(2);
    await new Queue(zk, "/kazoo/queue").put("from Zoon");
    await new Barrier(zk, "/kazoo/barrier").set();
  }, async (zk, printed) => {
    await printed("queue");
    const item = await new Queue(zk, "/kazoo/queue").take({ timeoutMs: untilMaxMs });
    expect([item.text, item.priority]).toEqual(["from kazoo", 7]);
    await item.done();
    expect(await new Counter(zk, "/kazoo/counter").get()).toBe(7);
    await new Barrier(zk, "/kazoo/barrier").remove();
    const round = await new DoubleBarrier(zk, "/kazoo/double", 2).enter({ timeoutMs: untilMaxMs });
    await printed("entered");
    await round.leave({ timeoutMs: untilMaxMs });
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
    const round = await new DoubleBarrier(zk, "/curator/double", 2).enter({ timeoutMs: untilMaxMs });
    const api = await new Services(zk, "/curator/services").discover("api");
    expect(api.instances.map(({ id, port, payload }) => [id, port, payload])).toEqual([
      ["java", 81, "from Curator"],
      ["zoon", 80, "from Zoon"],
    ]);
    expect((await new Group(zk, "/curator/group").members()).map(({ id, text }) => `${id} ${text}`)).toEqual([
      "java from Curator",
      "zoon from Zoon",
    ]);
    await round.leave({ timeoutMs: untilMaxMs });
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
