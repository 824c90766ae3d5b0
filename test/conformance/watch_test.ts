/**
 * One-shot watches: what sets them, what fires them, in which order.
 *
 * @see apache/zookeeper DataTree.java, WatchManager.java, FinalRequestProcessor.java
 */
import { expect } from "bun:test";
import { createFlags, perms } from "../wire/codes.ts";
import { openAcl, subOps } from "../wire/frames.ts";
import { conform, flavor, name } from "./harness.ts";

const unreadable = [{ perms: perms.all & ~perms.read, scheme: "world", id: "anyone" }];

conform("a getData watch fires once, at the first change", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.getData(t.at("a"), true);
  await t.c.setData(t.at("a"), "1");
  await t.c.setData(t.at("a"), "2");
  expect(await t.events()).toEqual(["data /a"]);
});

conform(
  "a getData watch fires at the znode's deletion, and a getChildren watch of the parent with it",
  async (t) => {
    await t.c.create(t.at("a"));
    await t.c.getData(t.at("a"), true);
    await t.c.getChildren(t.root, true);
    await t.c.delete(t.at("a"));
    expect(await t.events()).toEqual(["deleted /a", "children ."]);
  },
);

conform("getData on an absent znode sets no watch, exists does", async (t) => {
  expect(await name(t.c.getData(t.at("a"), true))).toBe("NONODE");
  expect(await name(t.c.getChildren(t.at("a"), true))).toBe("NONODE");
  await t.c.create(t.at("a"));
  expect(await t.events()).toEqual([]);
  expect(await name(t.c.exists(t.at("b"), true))).toBe("NONODE");
  await t.c.create(t.at("b"));
  expect(await t.events()).toEqual(["created /b"]);
});

conform("an exists watch on a present znode fires for data and for deletion, once", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.exists(t.at("a"), true);
  await t.c.setData(t.at("a"), "x");
  await t.c.delete(t.at("a"));
  await t.c.create(t.at("a"));
  expect(await t.events()).toEqual(["data /a"]);
  await t.c.exists(t.at("a"), true);
  await t.c.delete(t.at("a"));
  await t.c.create(t.at("a"));
  expect(await t.events()).toEqual(["deleted /a"]);
});

conform(
  "a children watch fires at a child's creation and deletion, not at its data or at grandchildren",
  async (t) => {
    await t.c.create(t.at("a"));
    await t.c.getChildren(t.root, true);
    await t.c.setData(t.at("a"), "x");
    await t.c.setData(t.root, "x");
    await t.c.create(t.at("a/b"));
    await t.c.delete(t.at("a/b"));
    expect(await t.events()).toEqual([]);
    await t.c.create(t.at("b"));
    await t.c.create(t.at("c"));
    expect(await t.events()).toEqual(["children ."]);
    await t.c.getChildren2(t.root, true);
    await t.c.delete(t.at("c"));
    expect(await t.events()).toEqual(["children ."]);
  },
);

conform("one NodeDeleted per connection, though data and child watches both match", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.getData(t.at("a"), true);
  await t.c.exists(t.at("a"), true);
  await t.c.getChildren(t.at("a"), true);
  await t.c.delete(t.at("a"));
  expect(await t.events()).toEqual(["deleted /a"]);
  await t.c.create(t.at("a"));
  await t.c.create(t.at("a/b"));
  await t.c.setData(t.at("a"), "x");
  expect(await t.events()).toEqual([]);
});

conform("a children watch alone fires as NodeDeleted when its znode goes", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.getChildren(t.at("a"), true);
  await t.c.delete(t.at("a"));
  expect(await t.events()).toEqual(["deleted /a"]);
});

conform("watches set many times fire once per connection, and each connection has its own", async (t) => {
  const other = await t.open();
  for (let i = 0; i < 5; i++) {
    await t.c.getData(t.root, true);
    await other.getData(t.root, true);
    await t.c.exists(t.root, true);
  }
  await t.c.setData(t.root, "x");
  expect(await t.events()).toEqual(["data ."]);
  expect(await t.events(other)).toEqual(["data ."]);
});

conform("reads without the flag set no watch and leave one alone", async (t) => {
  await t.c.getData(t.root, true);
  await t.c.getData(t.root, false);
  await t.c.getChildren(t.root, false);
  await t.c.setData(t.root, "x");
  await t.c.create(t.at("a"));
  expect(await t.events()).toEqual(["data ."]);
});

conform("setACL, sync, checks and failed writes fire nothing", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.getData(t.at("a"), true);
  await t.c.getChildren(t.root, true);
  await t.c.exists(t.at("b"), true);
  await t.c.setACL(t.at("a"), openAcl);
  await t.c.sync(t.at("a"));
  await t.c.setData(t.at("a"), "", 99);
  await t.c.create(t.at("a"));
  await t.c.delete(t.root);
  await t.c.multi([subOps.check(t.at("a"), 0)]);
  await t.c.multi([subOps.create(t.at("b")), subOps.setData(t.at("a"), "x"), subOps.check(t.root, 99)]);
  expect(await t.events()).toEqual([]);
});

conform("the notification comes before the reply of the write that caused it", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.getData(t.at("a"), true);
  await t.c.getChildren(t.root, true);
  t.c.history.length = 0;
  await t.c.delete(t.at("a"));
  expect(t.c.history.map((item) => item.kind === "event" ? t.relative([item.text])[0] : "reply")).toEqual([
    "deleted /a",
    "children .",
    "reply",
  ]);
});

conform("a client is told of a change before it can read the new state", async (t) => {
  const watcher = await t.open();
  for (let i = 0; i < 20; i++) {
    await watcher.getData(t.root, true);
    watcher.history.length = 0;
    const write = t.c.setData(t.root, String(i));
    for (;;) {
      const { text } = (await watcher.getData(t.root)).body;
      if (text === String(i)) break;
    }
    await write;
    const told = watcher.history.findIndex((item) => item.kind === "event");
    const shown = watcher.history.findIndex((item) =>
      item.kind === "reply" && (item.body as { text: string }).text === String(i)
    );
    expect(told).toBeGreaterThanOrEqual(0);
    expect(told).toBeLessThan(shown);
  }
});

conform("a notification has error 0, state SyncConnected and the zxid of its transaction", async (t) => {
  await t.c.getData(t.root, true);
  const { zxid } = await t.c.setData(t.root, "x");
  expect(t.c.takeArrivedEvents()).toEqual([{
    kind: "event",
    zxid,
    err: 0,
    text: `data ${t.root}`,
    type: 3,
    state: 3,
    path: t.root,
  }]);
}, { except: { "apache-3.8": "the notification's zxid was always -1 before 3.9.0" } });

conform("one write fires the watches of all it touches in order: the znode, then its parent", async (t) => {
  await t.c.exists(t.at("a"), true);
  await t.c.getChildren(t.root, true);
  await t.c.create(t.at("a"));
  expect(await t.events()).toEqual(["created /a", "children ."]);
});

conform("a multi fires per operation as applied, and a one-shot watch tells the first only", async (t) => {
  await t.c.create(t.at("a"));
  await t.c.getData(t.at("a"), true);
  await t.c.getChildren(t.root, true);
  await t.c.exists(t.at("b"), true);
  await t.c.multi([
    subOps.setData(t.at("a"), "1"),
    subOps.setData(t.at("a"), "2"),
    subOps.create(t.at("b")),
    subOps.create(t.at("c")),
    subOps.delete(t.at("a")),
  ]);
  expect(await t.events()).toEqual(["data /a", "created /b", "children ."]);
});

conform("an unreadable znode's event is withheld, and the one-shot watch is spent", async (t) => {
  const watcher = await t.open();
  await t.c.create(t.at("a"));
  await watcher.getData(t.at("a"), true);
  await t.c.setACL(t.at("a"), unreadable);
  await t.c.setData(t.at("a"), "1");
  expect(await t.events(watcher)).toEqual([]);
  await t.c.setACL(t.at("a"), openAcl);
  await t.c.setData(t.at("a"), "2");
  expect(await t.events(watcher)).toEqual([]);
});

conform("the deletion of an unreadable znode is withheld, the parent's children event is not", async (t) => {
  const watcher = await t.open();
  await watcher.exists(t.at("a"), true);
  await watcher.getChildren(t.root, true);
  await t.c.create(t.at("a"), { acl: unreadable });
  expect(await t.events(watcher)).toEqual(["children ."]);
  await watcher.setWatches({ relativeZxid: 0x7fffffffffffffffn, data: [t.at("a")] });
  await watcher.getChildren(t.root, true);
  await t.c.delete(t.at("a"));
  expect(await t.events(watcher)).toEqual(["children ."]);
});

conform(
  "a watch set through the empty path, an alias of / for reads, is kept under that name and never fires",
  async (t) => {
    const sibling = `${t.root}-sibling`;
    await t.c.getChildren("", true);
    await t.c.getData("", true);
    await t.c.exists("", true);
    // 3.8 finds no watch by the empty path, though it holds one.
    if (flavor !== "apache-3.8") expect(await name(t.c.checkWatches("", 3))).toBe("OK");
    expect(await name(t.c.checkWatches("/", 3))).toBe("NOWATCHER");
    await t.c.create(sibling);
    await t.c.delete(sibling);
    await t.c.setData("/", "");
    expect(await t.events()).toEqual([]);
  },
);

conform("watches die with their connection, not with the session alone", async (t) => {
  const watcher = await t.open();
  await watcher.getData(t.root, true);
  await watcher.vanish();
  const again = await t.open(watcher.ticket);
  await t.c.setData(t.root, "x");
  expect(await t.events(again)).toEqual([]);
});

conform("ephemerals fire as ordinary deletions when their session ends", async (t) => {
  const owner = await t.open();
  await owner.create(t.at("a"), { flags: createFlags.ephemeral });
  await owner.create(t.at("b"), { flags: createFlags.ephemeral });
  await t.c.getData(t.at("a"), true);
  await t.c.exists(t.at("b"), true);
  await t.c.getChildren(t.root, true);
  await owner.close();
  expect((await t.events()).sort()).toEqual(["children .", "deleted /a", "deleted /b"]);
});

conform("two writers and one watcher: events come in the order of their zxids", async (t) => {
  const other = await t.open();
  const watcher = await t.open();
  await watcher.addWatch(t.root, 1);
  await Promise.all(Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? t.c : other).create(t.at(`n${i}`))));
  await watcher.ping();
  const events = watcher.takeArrivedEvents();
  expect(events.length).toBe(100);
  const zxids = events.map((event) => event.zxid);
  expect(zxids).toEqual([...zxids].sort((a, b) => a < b ? -1 : a > b ? 1 : 0));
  const order = (await Promise.all(events.map((event) => t.c.exists(event.path)))).map((reply) =>
    reply.body.stat.czxid
  );
  expect(order).toEqual([...order].sort((a, b) => a < b ? -1 : a > b ? 1 : 0));
});
