/** Calls as plain JavaScript makes them, without types to catch a mistake. */
import { expect, test } from "bun:test";
import { warnOfUnknownOptions } from "../../../src/client/arguments.ts";
import { BadArgumentsError } from "../../../src/client/errors.ts";
import type { ZooKeeper } from "../../../src/client/zookeeper.ts";
import { connectFake } from "./session.ts";
import { failure } from "../../kit/failure.ts";

// eslint-disable-next-line @typescript-eslint/no-explicit-any
type Untyped = Record<keyof ZooKeeper, (...args: any[]) => Promise<unknown>>;

const mistakes: [string, (zk: Untyped) => Promise<unknown>, string][] = [
  ["data that is an object", (zk) => zk.create("/a", { port: 1 }), "use JSON.stringify()"],
  ["data that is a number", (zk) => zk.setData("/a", 5), "not 5: use String()"],
  ["data that is missing", (zk) => zk.setData("/a"), "pass null for no data"],
  ["data that is another buffer", (zk) => zk.setData("/a", new ArrayBuffer(3)), "use new Uint8Array()"],
  [
    "an option of another client",
    (zk) => zk.create("/a", "", { ephemeral: true }),
    'write mode: "ephemeral"',
  ],
  ["a kind by another name", (zk) => zk.create("/a", "", { type: "ephemeral" }), 'write mode: "ephemeral"'],
  ["a kind as a number", (zk) => zk.create("/a", "", { createMode: 1 }), "write mode"],
  [
    "Java's name of a kind",
    (zk) => zk.create("/a", "", { how: "EPHEMERAL_SEQUENTIAL" }),
    'write mode: "ephemeral", sequential: true',
  ],
  ["a kind in an option's name", (zk) => zk.create("/a", "", { isEphemeral: true }), 'mode: "ephemeral"'],
  ["kazoo's name for parents", (zk) => zk.create("/a", "", { makepath: true }), "write parents"],
  ["a version for a subtree", (zk) => zk.delete("/a", { recursive: true, version: 3 }), "a version must be"],
  ["a recursive delete of the root", (zk) => zk.delete("/", { recursive: true }), "cannot be deleted"],
  ["a misspelt option", (zk) => zk.create("/a", "", { sequental: true }), "write sequential"],
  [
    "a mode instead of options",
    (zk) => zk.create("/a", "", "ephemeral"),
    "options must be an object with mode",
  ],
  ["a path that is no text", (zk) => zk.getData(7), 'a path must be a string such as "/a/b", not 7'],
  ["a Stat instead of its version", (zk) => zk.delete("/a", { version: 3 }), "such as stat.version"],
  [
    "a listener instead of options",
    (zk) => zk.exists("/a", () => {}),
    "options must be an object with watch",
  ],
  [
    "a watch that is no function",
    (zk) => zk.getChildren("/a", { watch: true }),
    "a watch must be a function",
  ],
  ["an unknown watch mode", (zk) => zk.addWatch("/a", "recursive", () => {}), "persistentRecursive"],
  ["an unknown type of watch", (zk) => zk.removeWatches("/a", "child"), "a type must be"],
  ["an ACL in another form", (zk) => zk.setAcl("/a", { world: "r" }), "an ACL must be an array such as"],
  ["credentials without text", (zk) => zk.addAuth("digest"), '"digest" and "user:password"'],
  ["no text for a prefix", (zk) => zk.getEphemerals(5), "a path must be a string"],
  ["a list of members as text", (zk) => zk.reconfig("server.1=a"), "an object with joining"],
  ["a member to add", (zk) => zk.reconfig({ add: "server.1=a" }), "write joining"],
  ["a listener for a stream", (zk) => zk.watch("/a", () => {}), "an object with recursive"],
  [
    "a list of operations",
    (zk) => Promise.resolve().then(() => zk.multi([{ type: "create", path: "/a" }])),
    "write multi().create(",
  ],
  ["one read", (zk) => zk.multiRead("/a"), "reads must be an array"],
  [
    "an unknown read",
    (zk) => zk.multiRead([{ op: "exists", path: "/a" }]),
    "op must be one of getData, getChildren",
  ],
];

test.each(mistakes)("%s is refused with the remedy, and nothing is sent", async (_, call, remedy) => {
  const { world, client, connection } = await connectFake();
  const error = await failure(call(client as unknown as Untyped));
  expect(error).toBeInstanceOf(BadArgumentsError);
  expect(error.message).toContain(remedy);
  await world.settle();
  expect(connection.requests).toEqual([]);
});

test("a mistake in a transaction is found before it is sent", async () => {
  const { client } = await connectFake();
  const data = { port: 1 } as unknown as string;
  const error = await failure(client.multi().create("/a").setData("/a", data).commit());
  expect(error.message).toContain("use JSON.stringify()");
});

test("an option that resembles none of ours is ignored, with one warning", async () => {
  const warnings: string[] = [];
  warnOfUnknownOptions((message) => warnings.push(message));
  const { world, client, connection } = await connectFake();
  const options = { mode: "persistent", comment: "not an ephemeral one" } as const;
  for (const path of ["/a", "/b"]) void client.create(path, "", options);
  await world.settle();
  expect(connection.requests.length).toBe(2);
  expect(warnings).toEqual([expect.stringContaining('The option "comment" is unknown and ignored')]);
});

test.each([
  [{ timeout: 5000 }, "write sessionTimeoutMs"],
  [{ sesionTimeoutMs: 5000 }, "write sessionTimeoutMs"],
  [{ auth: [{ scheme: "digest" }] }, "credentials must be"],
  [{ auth: "digest:a:b" }, "auth must be an array such as"],
  [{ secure: true }, "write tls"],
  [{ namespace: "app" }, "host:port/chroot"],
  [{ tls: true }, "an object with ca, cert, key"],
  [{ tls: { ca: "/etc/ca.pem" } }, "read it with readFileSync()"],
  [{ connectTimeoutMs: "5s" }, "connectTimeoutMs must be a number"],
])("connecting with %p is refused with the remedy", async (options, remedy) => {
  expect((await failure(connectFake(options as object))).message).toContain(remedy);
});

test("the error for the path of a sequential znode has the path as the caller gave it", async () => {
  const { client } = await connectFake();
  const options = { sequential: true };
  expect(await failure(client.create("job-", null, options))).toMatchObject({ path: "job-" });
  expect(await failure(client.multi().create("job-", null, options).commit())).toMatchObject({
    path: "job-",
  });
});
