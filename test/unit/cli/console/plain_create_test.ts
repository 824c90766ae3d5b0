import { expect, test } from "bun:test";
import { write } from "../../../../cli/console/write_requests.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { MemoryServer } from "../memory_server.ts";

test("the console sends a plain create, which ZooKeeper 3.4 knows", async () => {
  const opCodes: number[] = [];
  const client = await new MemoryServer().connect({ onRequest: (opCode) => void opCodes.push(opCode) });
  const change = { op: "create", path: "/a", data: btoa("x") } as const;
  const unused = () => Promise.reject(new Error("not needed"));
  await write({ client, signal: new AbortController().signal, findLogs: unused, readRights: unused }, change);
  expect(opCodes).toEqual([OpCode.sync, OpCode.exists, OpCode.exists, OpCode.create]);
  expect((await client.getData("/a")).text).toBe("x");
});
