/** Txn logs have no permissions, so the console itself decides who may see what they hold. */
import { expect, spyOn, test } from "bun:test";
import * as deletedSubtree from "../../../../cli/console/deleted_subtree.ts";
import * as logSearch from "../../../../cli/console/log_search.ts";
import { readPastRights } from "../../../../cli/console/past_rights.ts";
import { runUndeleteDry } from "../../../../cli/console/undelete.ts";
import { listDeletedZnodes, readHistory } from "../../../../cli/console/znode_history.ts";
import { type Acl, NoAuthError, Perms } from "../../../../mod.ts";
import { openAcl } from "../../../../src/protocol/acl.ts";
import { failure } from "../../../kit/failure.ts";
import { MemoryServer } from "../memory_server.ts";

const [login, digest] = ["super:test", "super:D/InIHSb7yEEbrWz8b9l71RjZJU="];
const acls: Record<string, readonly Acl[]> = {
  open: openAcl,
  closed: [{ ...openAcl[0], perms: Perms.write }],
};

test.each([
  ["world", "anyone", true],
  ["world", "somebody", false],
  ["sasl", "anyone", false],
  ["digest", digest, true],
  ["digest", "super", false],
  ["digest", "super:other", false],
  ["sasl", digest, false],
  ["ip", "127.0.0.0/8", true],
  ["ip", "10.0.0.0/8", false],
])("a past ACL for %s:%s lets a user read: %p", async (scheme, id, isAllowed) => {
  await using client = await new MemoryServer().connect({ logins: [login] });
  for (const auth of [login, Buffer.from(login)]) {
    const mayRead = await readPastRights(client, { auth: [{ scheme: "digest", auth }] });
    expect(mayRead([{ perms: Perms.read, scheme, id }])).toBe(isAllowed);
    expect(mayRead([{ perms: Perms.all & ~Perms.read, scheme, id }])).toBe(false);
  }
});

test("an auth entry stands for the logins of the session", async () => {
  const acl = [{ perms: Perms.read, scheme: "auth", id: "" }];
  await using client = await new MemoryServer().connect();
  expect((await readPastRights(client, {}))(acl, Perms.read, true)).toBe(false);
  expect((await readPastRights(client, { auth: [{ scheme: "digest", auth: login }] }))(acl)).toBe(true);
  expect((await readPastRights(null, {}))(acl, Perms.read, true)).toBe(true);
});

test("an empty ACL and the super user are never refused", async () => {
  await using client = await new MemoryServer().connect();
  expect((await readPastRights(client, {}))([])).toBe(true);
  spyOn(client, "whoAmI").mockResolvedValue([{ scheme: "super", user: "" }]);
  expect((await readPastRights(client, {}))(acls.closed)).toBe(true);
});

test("a server without whoAmI gives no further rights, and a closed session is an error", async () => {
  const client = await new MemoryServer().connect();
  await client.close();
  const error = await failure(readPastRights(client, {}));
  await using other = await new MemoryServer().connect();
  spyOn(other, "whoAmI").mockRejectedValue(error);
  const mayRead = await readPastRights(other, {});
  expect(Object.values(acls).map((acl) => mayRead(acl))).toEqual([true, false]);
});

/**
 * A server with the znodes /open and /closed, which are older than its logs.
 *
 * @param log Changes as `KIND PATH [ACL]`, with commas between them. The data of each is its index.
 */
async function serveLog(log: string) {
  const client = await new MemoryServer().connect();
  for (const [name, acl] of Object.entries(acls)) await client.create(`/${name}`, "", { acl });
  const search = spyOn(logSearch, "searchLogs").mockImplementation((_directory, _path, _flags, onChange) => {
    for (const [at, change] of log.split(", ").entries()) {
      const [kind, path, acl] = change.split(" ");
      onChange({ kind, path, acl: acls[acl], data: String(at), session: "1" } as logSearch.LoggedChange);
    }
    return Promise.resolve(null);
  });
  return {
    client,
    source: { files: { logs: "", snapshots: "" }, chroot: "", mayRead: await readPastRights(client, {}) },
    async [Symbol.asyncDispose]() {
      search.mockRestore();
      await client.close();
    },
  };
}

test.each([
  ["setData /open", ["0"]],
  ["setData /gone", []],
  ["create /gone open, setData /gone, delete /gone", ["1", "0"]],
  ["create /gone open, setData /gone", []],
  ["create /gone open, setACL /gone closed, delete /gone", []],
  ["create /gone open, setACL /gone closed, setACL /gone open, delete /gone", ["0"]],
  ["create /gone open, delete /gone, create /gone open, setACL /gone closed, delete /gone", []],
  ["create /open open, delete /open, create /open closed, delete /open, create /open open", ["4"]],
  ["create /open open, setACL /open closed, delete /open, create /open open", ["3"]],
  ["create /open open, setACL /open closed, create /open open", ["2"]],
  ["create /open open, delete /open, create /open closed, setACL /open open", ["0"]],
  ["setData /open, delete /open, create /open open", ["2"]],
  ["setData /open, setACL /open open, setData /open", ["2"]],
  ["create /open closed, setData /open, setACL /open open, setData /open", ["3"]],
])("the history of %p shows the data %j", async (log, shown) => {
  await using server = await serveLog(log);
  const { changes } = await readHistory(server.client, server.source, /\/\w+/.exec(log)![0]);
  expect(changes.flatMap(({ data }) => data ?? [])).toEqual(shown);
});

test.each([
  ["delete /open/a", ["/open/a"]],
  ["setData /open, delete /open/a", ["/open/a"]],
  ["delete /closed/a", []],
  ["delete /gone/a", []],
  ["delete /open/a, setACL /open open", []],
  ["create /p open, delete /p/a", ["/p/a"]],
  // Txns are missing, so the ACL that /p had in between is unknown.
  ["create /p open, delete /p, delete /p/a, create /p open", []],
  ["create /p closed, delete /p/a, setACL /p open", []],
  ["create /p closed, create /p/q open, delete /p/q/a", []],
  ["delete /p/a, setACL / open, setACL /p open, create /p/a open, delete /p/a", ["/p/a"]],
])("after %p the names %j are shown as deleted", async (log, shown) => {
  await using server = await serveLog(log);
  const { znodes } = await listDeletedZnodes(server.client, server.source, "/");
  expect(znodes.map(({ path }) => path)).toEqual(shown);
});

test("a znode that may not be read now has no past either", async () => {
  await using server = await serveLog("create /closed open");
  const sync = spyOn(server.client, "sync");
  for (const read of [readHistory, listDeletedZnodes]) {
    expect(await failure(read(server.client, server.source, "/closed"))).toBeInstanceOf(NoAuthError);
  }
  expect(sync).toHaveBeenCalledTimes(2);
});

test("a subtree is put back only for a user who could read all of it", async () => {
  await using server = await serveLog("");
  using read = spyOn(deletedSubtree, "readDeletedZnodes");
  const runDry = (childAcl: readonly Acl[]) => {
    read.mockResolvedValue({
      superseded: [],
      znodes: [
        { relativePath: "/gone", czxid: 1, data: null, acl: acls.open },
        { relativePath: "/gone/child", czxid: 2, data: null, acl: childAcl },
      ],
    });
    return runUndeleteDry(server.client, server.source, "/gone", new AbortController().signal);
  };
  expect((await failure(runDry(acls.closed))).message).toStartWith("You lack permission");
  expect(await runDry(acls.open)).toMatchObject({ paths: ["/gone", "/gone/child"] });
});

test("a fault is not taken for a lack of rights", async () => {
  await using server = await serveLog("delete /open/a");
  const { client, source } = server;
  const fault = new Error("fault");
  spyOn(client, "whoAmI").mockRejectedValue(fault);
  expect(await failure(readPastRights(client, {}))).toBe(fault);
  spyOn(client, "getChildren").mockResolvedValueOnce([] as never).mockRejectedValue(fault);
  expect(await failure(listDeletedZnodes(client, source, "/"))).toBe(fault);
});
