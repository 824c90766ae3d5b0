import { expect, test } from "bun:test";
import { openAcl, Perms } from "../../../../mod.ts";
import { preview, write } from "../../../../cli/console/write_requests.ts";
import { OpCode } from "../../../../src/protocol/op_code.ts";
import { expectFailure } from "../../../kit/failure.ts";
import { MemoryServer } from "../memory_server.ts";

test("the console sends a plain create, which ZooKeeper 3.4 knows", async () => {
  const opCodes: number[] = [];
  const client = await new MemoryServer().connect({ onRequest: (opCode) => void opCodes.push(opCode) });
  const change = { op: "create", path: "/a", data: btoa("x") } as const;
  const unused = () => Promise.reject(new Error("not needed"));
  await write({
    client,
    signal: new AbortController().signal,
    hasLogs: false,
    loginAdvice: "",
    findLogs: unused,
    readRights: unused,
  }, change);
  expect(opCodes).toEqual([OpCode.sync, OpCode.exists, OpCode.exists, OpCode.getACL, OpCode.create]);
  expect((await client.getData("/a")).text).toBe("x");
});

test("a new znode gets the ACL that its parent had at the preview", async () => {
  const client = await new MemoryServer().connect({ logins: ["bob:secret"] });
  await client.create("/team", "", { acl: [{ scheme: "auth", id: "", perms: Perms.all }] });
  const unused = () => Promise.reject(new Error("not needed"));
  const context = {
    client,
    signal: new AbortController().signal,
    hasLogs: false,
    loginAdvice: "",
    findLogs: unused,
    readRights: unused,
  };
  const change = { op: "create", path: "/team/a", data: btoa("x") } as const;
  const { warnings, seen } = await preview(context, change);
  expect(warnings).toEqual(["The new znode gets its parent's ACL: digest:bob:x:cdrwa"]);
  await write(context, { ...change, seen });
  expect((await client.getAcl("/team/a")).acl).toEqual((await client.getAcl("/team")).acl);
  await client.setAcl("/team", openAcl);
  await expectFailure(write(context, { ...change, path: "/team/b", seen }), "since the preview");
});
