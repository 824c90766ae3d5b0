import { describe, expect, test } from "bun:test";
import { recognizeRecipe, recognizeSemaphore } from "../../../../cli/console/recipe_layouts.ts";

const uuid = "47a90b44-dac5-449b-aaef-b162168c91dd";
const kazoo = "64846f3d854b49b98ebe60d67e998108";
const states = (names: readonly string[]) => {
  const line = recognizeRecipe(names, "/locks/a");
  return line && [line.kind, ...line.members.map(({ name, state }) => `${name.slice(-2)} ${state}`)];
};

describe("recipes are recognised by the names of their znodes", () => {
  test("locks and elections: the lowest number holds, and the first of another layout may", () => {
    expect(states([
      `_c_${uuid}-lock-0000000012`,
      `${kazoo}__lock__0000000011`,
      "x-72057594037927936-0000000013",
    ])).toEqual(["lock", "11 holds", "12 may hold", "13 waits"]);
    expect(states([`_c_${uuid}-latch-0000000002`, `_c_${uuid}-latch-0000000001`]))
      .toEqual(["election", "01 holds", "02 waits"]);
    expect(states(["n_0000000007"])).toEqual(["election", "07 holds"]);
  });

  test("readers hold together until a writer waits", () => {
    expect(states([
      `_c_${uuid}-__READ__0000000001`,
      `_c_${uuid}-__READ__0000000002`,
      `_c_${uuid}-__WRIT__0000000003`,
      `_c_${uuid}-__READ__0000000004`,
    ])).toEqual(["read-write lock", "01 holds", "02 holds", "03 waits", "04 waits"]);
    expect(states([`${kazoo}__lock__0000000001`, `${kazoo}__rlock__0000000002`]))
      .toEqual(["read-write lock", "01 holds", "02 waits"]);
  });

  test("an election whose znodes are named like a lock's is known by its path, or may be either", () => {
    const names = [`_c_${uuid}-lock-0000000001`];
    expect(recognizeRecipe(names, "/app/election/web")?.kind).toBe("election");
    expect(recognizeRecipe(names, "/report-leader")?.kind).toBe("election");
    expect(recognizeRecipe(names, "/app/jobs-lock")?.kind).toBe("lock");
    expect(recognizeRecipe(names, "/locks/leader-board")?.kind).toBe("lock");
    expect(recognizeRecipe(names, "/elections/db-lock")?.kind).toBe("election");
    for (const path of ["/locks/leader", "/leader-lock", "/selection/electric", "/clocks/blocked", "/jobs"]) {
      expect(recognizeRecipe(names, path)?.kind).toBe("lock or election");
    }
  });

  test("who waits for a place in a semaphore holds none", () => {
    const leases = [1, 2, 3].map((i) => `_c_${uuid}-lease-000000000${i}`);
    const queue = [7, 8].map((i) => `_c_${uuid}-lock-000000000${i}`);
    const members = (places: string[], waiting: string[]) =>
      recognizeSemaphore(places, waiting)?.members.map(({ name, state }) => `${name.slice(-2)} ${state}`);
    expect(members(leases, [])).toEqual(["01 holds", "02 holds", "03 holds"]);
    expect(members(leases, queue)).toEqual(["01 holds", "02 holds", "07 waits", "08 waits"]);
    expect(recognizeSemaphore([], queue)).toBe(null);
  });

  test("groups have members", () => {
    expect(states([`${kazoo}__party__0000000001`])).toEqual(["group", "01 member"]);
  });

  test("other znodes are no recipe", () => {
    expect(recognizeRecipe(["config", "queue-0000000001", "clock-12", "lock-"])).toBe(null);
    expect(recognizeRecipe([])).toBe(null);
  });
});
