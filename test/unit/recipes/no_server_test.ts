/** Recipes wait for a server without a time limit, so they say when none answers. */
import { expect, test } from "bun:test";
import { Client } from "../../../src/client/client.ts";
import type { ClientOptions } from "../../../src/client/types.ts";
import { Barrier } from "../../../src/recipes/barrier.ts";
import { Sessions } from "../../../src/recipes/sessions.ts";
import { FakeWorld } from "../../kit/memory/scripted_servers.ts";

function makeWorld(options?: ClientOptions) {
  const warnings: string[] = [];
  const world = Object.assign(new FakeWorld(), { warn: (message: string) => warnings.push(message) });
  return { world, warnings, open: () => new Client(world, "h1", options) };
}

test("Sessions warns once if no server answers for some seconds", async () => {
  const { world, warnings, open } = makeWorld();
  const sessions = new Sessions(open);
  await world.advance(2_900);
  expect(warnings).toEqual([]);
  void new Barrier(sessions.client, "/b").wait().catch(() => {});
  await world.advance(120_000);
  expect(warnings).toEqual(["Sessions is waiting for a ZooKeeper server: h1:2181: connection refused"]);
});

test("so does a recipe on a client that has never been connected", async () => {
  const { world, warnings, open } = makeWorld();
  void new Barrier(open(), "/b").wait().catch(() => {});
  await world.advance(120_000);
  expect(warnings).toEqual(["A recipe is waiting for a ZooKeeper server: h1:2181: connection refused"]);
});

test.each(["has onAttemptFailed", "is closed", "finds its server"])(
  "Sessions does not warn if its client %s",
  async (what) => {
    const { world, warnings, open } = makeWorld(
      what === "has onAttemptFailed" ? { onAttemptFailed() {} } : {},
    );
    const sessions = new Sessions(open);
    await world.advance(500);
    if (what === "is closed") void sessions.close();
    if (what === "finds its server") world.server("h1:2181");
    await world.advance(5_000);
    expect(warnings).toEqual([]);
  },
);
