import { expect, test } from "bun:test";
import { readReplies } from "../../../../../cli/lib/status/server_evidence.ts";

test.each([
  "This ZooKeeper instance is not currently serving requests",
  "mntr is not executed because it is not in the whitelist.",
])("a znode in mntr is not taken for a refusal: /%s", (name) => {
  const evidence = readReplies("a:1", { mntr: `zk_server_state\tleader\nzk_largest_subtree\t/${name}\n` });
  expect(evidence).toMatchObject({ isServing: true, refused: [] });
  expect(evidence.figures?.get("largest_subtree")).toBe(`/${name}`);
});

test("a ClickHouse keeper that serves no clients is recognised", () => {
  const srvr = "This instance is not currently serving requests";
  expect(readReplies("a:1", { srvr }).isServing).toBe(false);
});
