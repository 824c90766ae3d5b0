import { expect, test } from "bun:test";
import { newZnode, PendingWrites } from "../../../../../cli/lib/subtrees/plans/pending_writes.ts";
import type { ZooKeeper } from "../../../../../mod.ts";

const client = { multi: () => ({ create() {}, setData() {}, delete() {} }) } as unknown as ZooKeeper;

test("a plan sees each znode as the earlier operations of its transaction leave it", () => {
  const pending = new PendingWrites(client).create("/new", "1", { mode: "ephemeral" }).setData("/old", "2")
    .delete("/deleted");
  const found = { ...newZnode, version: 4, children: 2 };
  expect(pending.applyTo("/new", null)).toEqual({ ...newZnode, data: Buffer.from("1"), isEphemeral: true });
  expect(pending.applyTo("/old", found)).toEqual({ ...found, data: Buffer.from("2"), version: 5 });
  expect(pending.applyTo("/deleted", found)).toBeNull();
  expect(pending.applyTo("/other", found)).toBe(found);
});
