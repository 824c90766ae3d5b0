import { expect, test } from "bun:test";
import { checkRequestSize } from "../../../../../cli/lib/connect/large_requests.ts";
import { expectFailure } from "../../../../kit/failure.ts";
import { MemoryServer } from "../../memory_server.ts";

test("probes double in size, stop at the first refusal, and keep the session", async () => {
  const client = await new MemoryServer(["jute.maxbuffer=3000000"]).connect();
  await client.create("/mine", null, { mode: "ephemeral" });
  const exists = client.exists.bind(client);
  const megabytes: number[] = [];
  client.exists = (path) => (megabytes.push(Math.round(path.length / 1e6)), exists(path));
  await expectFailure(checkRequestSize(client, 100_000_000, "/a"), "100000000 bytes were not sent");
  await client.connected();
  await checkRequestSize(client, 3_000_000, "/a");
  await checkRequestSize(client, 2_500_000, "/a");
  expect(megabytes).toEqual([2, 4, 3]);
  expect(await exists("/mine")).not.toBeNull();
});
