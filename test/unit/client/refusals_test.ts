import { expect } from "bun:test";
import { MarshallingError } from "../../../mod.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { MemoryServer } from "../cli/memory_server.ts";

slowTest("the error for a multi whose txn is too large names the size before the release", async () => {
  const client = await new MemoryServer().connect({ logins: [`${"u".repeat(500)}:secret`] });
  const multi = client.multi();
  const acl = [{ scheme: "auth", id: "", perms: 31 }];
  for (let count = 0; count < 9000; count++) multi.create(`/${count}`, null, { acl });
  const error = await multi.commit().catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(MarshallingError);
  expect(String(error)).toMatch(/multi: [^;]* is too large for the server, .*; .* needs ZooKeeper 3.5/);
});
