import { expect, test } from "bun:test";
import type { Change, Plan } from "../../../../../cli/lib/subtrees/plans/plan.ts";
import { identifyPlan } from "../../../../../cli/lib/subtrees/plans/plan_id.ts";
import { openAcl } from "../../../../../mod.ts";

const identify = (...changes: Change[]) => identifyPlan({ changes, counters: [] } as unknown as Plan);

function create(path: string, text: string): Change {
  const znode = { relativePath: path, data: Buffer.from(text), acl: openAcl };
  return { action: "create", path, znode, isParent: false };
}

function remove(path: string, version: number): Change {
  const old = { version, czxid: 1, mzxid: 5, isEphemeral: false, children: 0, sequence: 0 };
  return { action: "delete", path, old };
}

test("plans that write something else have another id", () => {
  const ids = [
    identify(),
    identify(create("/a", "1")),
    identify(create("/b", "1")),
    identify(create("/a", "2")),
    identify(create("/a", "12"), create("/b", "")),
    identify(create("/a", "1"), create("/b", "2")),
    identify(remove("/a", 0)),
    identify(remove("/a", 1)),
  ];
  expect(new Set(ids).size).toBe(ids.length);
});

test("a znode that stays the same does not change the id", () => {
  expect(identify(create("/a", "1"), { action: "same", path: "/b" })).toBe(identify(create("/a", "1")));
});
