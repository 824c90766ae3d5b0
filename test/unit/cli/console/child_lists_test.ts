import { describe, expect, test } from "bun:test";
import type { WatchEvent, WatchListener, WatchOption, ZooKeeper } from "../../../../mod.ts";
import { ChildLists } from "../../../../cli/console/child_lists.ts";

/** One parent, `/p`, and a client that has watches on it. */
class Parent {
  readonly children: string[];
  reads = 0;
  #once: WatchListener[] = [];
  #recursive: WatchListener[] = [];

  constructor(count: number) {
    this.children = Array.from({ length: count }, (_, i) => `c${String(i).padStart(4, "0")}`);
  }

  get client(): ZooKeeper {
    return {
      exists: (_path: string, options?: WatchOption) => {
        // As in Apache before 3.9, a one-shot watch ends the recursive one.
        if (options?.watch !== undefined) this.#recursive = [];
        return Promise.resolve({ numChildren: this.children.length });
      },
      getChildren: (_path: string, options?: WatchOption) => {
        this.reads++;
        if (options?.watch !== undefined) this.#once.push(options.watch);
        return Promise.resolve({ children: this.children.toReversed() });
      },
      addWatch: (_path: string, _mode: string, listener: WatchListener) => {
        this.#recursive.push(listener);
        return Promise.resolve();
      },
    } as unknown as ZooKeeper;
  }

  create(name: string): void {
    this.children.push(name);
    this.#tell("NodeCreated", name);
  }

  delete(name: string): void {
    this.children.splice(this.children.indexOf(name), 1);
    this.#tell("NodeDeleted", name);
  }

  setData(): void {
    for (const listener of this.#recursive) listener(eventOf("NodeDataChanged", "/p"));
  }

  /** The connection was lost for a while. */
  reconnect(): void {
    for (const listener of this.#recursive) listener(eventOf("None", "/p"));
  }

  #tell(type: WatchEvent["type"], name: string): void {
    for (const listener of this.#recursive) listener(eventOf(type, `/p/${name}`));
    const fired = this.#once;
    this.#once = [];
    for (const listener of fired) listener(eventOf("NodeChildrenChanged", "/p"));
  }
}

function eventOf(type: WatchEvent["type"], path: string): WatchEvent {
  return { type, path, state: "connected", zxid: 1 };
}

describe.each([["short", 3], ["long", 1500]])("a %s list of children", (_length, count) => {
  test("is sorted and follows what happens", async () => {
    const parent = new Parent(count);
    let changes = 0;
    const lists = new ChildLists(parent.client, () => changes++);
    const expectSame = async () =>
      expect([...await lists.listChildren("/p")]).toEqual(parent.children.toSorted());
    await expectSame();
    parent.create("c0001-new");
    expect(changes).toBe(1);
    await expectSame();
    parent.delete("c0000");
    expect(changes).toBe(2);
    await expectSame();
    await expectSame();
  });
});

test("a long list is read once, and again after a reconnect", async () => {
  const parent = new Parent(1500);
  const lists = new ChildLists(parent.client, () => {});
  await lists.listChildren("/p");
  parent.create("d");
  await lists.listChildren("/p");
  expect(parent.reads).toBe(1);
  parent.children.push("missed");
  parent.reconnect();
  expect(await lists.listChildren("/p")).toContain("missed");
  expect(parent.reads).toBe(2);
});

test("watching the znode itself does not end the watch of its long list", async () => {
  const parent = new Parent(1500);
  let changes = 0;
  const lists = new ChildLists(parent.client, () => {}, () => changes++);
  await lists.listChildren("/p");
  await lists.watchZnode("/p");
  parent.create("new");
  expect([(await lists.listChildren("/p")).at(-1), changes]).toEqual(["new", 0]);
  parent.setData();
  parent.setData();
  expect(changes).toBe(1);
});
