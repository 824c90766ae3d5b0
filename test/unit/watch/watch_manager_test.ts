import { describe, expect, test } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { EventType } from "../../../src/protocol/watch_event.ts";
import { type Watcher, type WatcherPaths, WatchManager } from "../../../src/watch/watch_manager.ts";
import { ServerMetrics } from "../../../src/metrics/server_metrics.ts";
import { countCases } from "../../kit/runner/quick_run.ts";

class RecordingWatcher implements Watcher {
  watches: WatcherPaths | null = null;
  readonly name: string;
  readonly #log: string[];
  constructor(name: string, log: string[]) {
    this.name = name;
    this.#log = log;
  }
  onWatch(type: EventType, path: string, aclKey: number, zxid: number): void {
    this.#log.push(`${this.name} ${type} ${path} acl=${aclKey} zxid=${zxid}`);
  }
}

const nodeAcl = 11;
const parentAcl = 22;

/** @returns The path amid other bytes, with its start and length. */
function bytesOf(path: string): [Uint8Array, number, number] {
  const bytes = new TextEncoder().encode(`/x${path}/y`);
  return [bytes, 2, bytes.length - 4];
}

class World {
  readonly manager = new WatchManager(new ServerMetrics());
  readonly log: string[] = [];
  zxid = 0;

  watcher(name = "w"): RecordingWatcher {
    return new RecordingWatcher(name, this.log);
  }
  /** Like the tree, these three report a change only if it may be watched. */
  create(path: string): string[] {
    this.zxid++;
    if (this.manager.mayWatchExistence(...bytesOf(path))) {
      this.manager.onCreated(path, nodeAcl, parentPath(path), parentAcl, this.zxid);
    }
    return this.taken();
  }
  delete(path: string): string[] {
    this.zxid++;
    if (this.manager.mayWatchExistence(...bytesOf(path))) {
      this.manager.onDeleted(path, nodeAcl, parentPath(path), parentAcl, this.zxid);
    }
    return this.taken();
  }
  set(path: string): string[] {
    this.zxid++;
    if (this.manager.mayWatchData(...bytesOf(path))) this.manager.onDataChanged(path, nodeAcl, this.zxid);
    return this.taken();
  }
  taken(): string[] {
    return this.log.splice(0);
  }
}

test("withheld events count as the watcher's memory until they are taken, or it disconnects", () => {
  const world = new World();
  const { manager } = world;
  const watcher = world.watcher();
  const aclOf = (id: string) => [{ perms: 1, scheme: "digest", id }];
  const [a, b] = ["/a", "/b"].map((path) => ({ type: EventType.nodeCreated, path }));
  manager.withhold(watcher, a, 1, aclOf("ann"));
  expect(manager.bytes).toBe(0);

  manager.startWithholding(watcher);
  manager.withhold(watcher, a, 1, aclOf("ann"));
  const bytes = manager.bytes;
  expect(bytes).toBeGreaterThan(0);
  manager.withhold(watcher, b, 2, aclOf("bob"));
  expect(manager.takeWithheld(watcher, (acl) => acl[0].id === "bob")).toEqual([b]);
  expect([manager.bytes, watcher.watches!.bytes]).toEqual([bytes, bytes]);
  manager.removeAll(watcher);
  expect(manager.bytes).toBe(0);
});

describe("a watcher that is removed", () => {
  test("a disconnected client leaves no watches", () => {
    const world = new World();
    const [one, other] = [world.watcher("one"), world.watcher("other")];
    for (const path of ["/a", "/a/b", "/c"]) {
      world.manager.add(one, "data", path);
      world.manager.add(one, "child", path);
      world.manager.addPersistent(one, path);
      world.manager.addRecursive(one, path);
    }
    world.manager.add(other, "data", "/a");
    world.manager.removeAll(one);
    expect(one.watches).toBeNull();
    expect(world.manager.watchCount).toBe(1);
    expect([...world.manager.byWatcher()]).toEqual([[other, ["/a"]]]);
    world.manager.removeAll(other);
    world.manager.removeAll(other);
    expect(world.manager.idle).toBe(true);
    expect(world.manager.dataPathCount).toBe(0);
    expect([...world.manager.byPath("data")]).toEqual([]);
  });

  test("a disconnected client with many watches gets no events and is not counted while they are removed in steps", () => {
    const world = new World();
    const { manager } = world;
    const [one, other] = [world.watcher("one"), world.watcher("other")];
    const path = (index: number) => `/n/${index}`;
    for (let index = 0; index < 1000; index++) {
      if (index % 3 === 0) manager.add(one, "data", path(index));
      if (index % 3 === 1) manager.addPersistent(one, path(index));
      if (index % 3 === 2) manager.addRecursive(one, path(index));
      if (index % 2 === 0) manager.add(other, "data", path(index));
    }
    manager.removeAll(one);
    expect(one.watches).toBeNull();
    expect(manager.needsSweep).toBe(true);
    expect(manager.watchCount).toBe(500);
    expect(manager.dataWatcherCount).toBe(1);
    expect([...manager.byWatcher()].map(([watcher]) => watcher)).toEqual([other]);
    expect(
      [...manager.byPath("data")].every(([, watchers]) => watchers.length === 1 && watchers[0] === other),
    )
      .toBe(true);
    // It comes back, as one that was never here, and another takes its place at a path.
    manager.add(one, "data", path(1));
    manager.add(other, "data", path(3));
    for (let index = 0; index < 4; index++) world.set(path(index)).forEach((line) => world.log.push(line));
    expect(world.taken().map((line) => line.slice(0, -7).trim())).toEqual([
      "other 3 /n/0 acl=11",
      "one 3 /n/1 acl=11",
      "other 3 /n/2 acl=11",
      "other 3 /n/3 acl=11",
    ]);
    manager.add(one, "data", path(4));
    let sweeps = 0;
    for (; manager.needsSweep; sweeps++) manager.sweep(150);
    expect(sweeps).toBeGreaterThan(5);
    expect(world.set(path(4)).length).toBe(2);
    manager.removeAll(one);
    manager.removeAll(other);
    while (manager.needsSweep) manager.sweep(Infinity);
    expect(manager.idle).toBe(true);
    expect(manager.dataPathCount).toBe(0);
  });

  test("a watcher may remove itself or another during an event", () => {
    const manager = new WatchManager(new ServerMetrics());
    const told: number[] = [];
    const watchers: Watcher[] = [];
    for (let index = 0; index < 6; index++) {
      watchers.push({
        watches: null,
        onWatch() {
          told.push(index);
          manager.removeAll(watchers[index]);
          manager.removeAll(watchers[index ^ 1]);
        },
      });
      manager.addPersistent(watchers[index], "/a");
      manager.addRecursive(watchers[index], "/");
    }
    manager.onDeleted("/a", 0, "/", 0, 1);
    expect(told).toEqual([0, 2, 4]);
    expect(manager.idle).toBe(true);
  });
});

describe("counts", () => {
  test("wchs counts data watches, mntr all watches", () => {
    const world = new World();
    const [one, other, third] = [world.watcher(), world.watcher(), world.watcher()];
    world.manager.add(one, "data", "/a");
    world.manager.addRecursive(one, "/a");
    world.manager.addPersistent(one, "/b");
    world.manager.add(other, "data", "/a");
    world.manager.add(third, "child", "/c");
    const { dataWatchCount, dataPathCount, dataWatcherCount, watchCount, idle } = world.manager;
    expect({ dataWatchCount, dataPathCount, dataWatcherCount, watchCount, idle }).toEqual({
      dataWatchCount: 3,
      dataPathCount: 2,
      dataWatcherCount: 2,
      watchCount: 5,
      idle: false,
    });
    expect([...world.manager.byWatcher()]).toEqual([[one, ["/a", "/b"]], [other, ["/a"]]]);
    expect([...world.manager.byPath("data")]).toEqual([["/a", [one, other]], ["/b", [one]]]);
  });
});

/** What the manager must do, in the plainest form: a list of watches that every trigger walks through. */
class PlainWatches {
  entries: {
    watcher: string;
    table: "data" | "child";
    mode: "standard" | "persistent" | "recursive";
    path: string;
  }[] = [];

  add(entry: PlainWatches["entries"][number]): void {
    const { watcher, table, mode, path } = entry;
    if (
      !this.entries.some((one) =>
        one.watcher === watcher && one.table === table && one.mode === mode && one.path === path
      )
    ) this.entries.push(entry);
  }

  trigger(table: "data" | "child", path: string, suppressed: Set<string>): Set<string> {
    const told = new Set<string>();
    this.entries = this.entries.filter((one) => {
      if (one.table !== table) return true;
      const below = path !== one.path && (one.path === "/" || path.startsWith(`${one.path}/`));
      if (one.path === path || (one.mode === "recursive" && below)) told.add(one.watcher);
      return one.path !== path || one.mode !== "standard";
    });
    return new Set([...told].filter((name) => !suppressed.has(name)));
  }
}

test("wchc lists a watcher until its last watch has fired", () => {
  const world = new World();
  const watcher = world.watcher();
  for (const path of ["/a", "/b"]) world.manager.add(watcher, "data", path);
  world.set("/a");
  expect([...world.manager.byWatcher()]).toEqual([[watcher, ["/b"]]]);
  world.set("/b");
  expect([...world.manager.byWatcher()]).toEqual([]);
});

test("under random use the events are those of a simple list of watches", () => {
  const paths = ["/", "/a", "/a/b", "/a/b/c", "/a/bb", "/ab", "/c", "/ä", "/ö", "/ä/日本", "/ä/日本/c"];
  const none = new Set<string>();
  for (let seed = 1; seed <= countCases(40); seed++) {
    const random = seededRandom(seed);
    const pick = <T>(items: readonly T[]): T => items[randomBelow(random, items.length)];
    const world = new World();
    const plain = new PlainWatches();
    const watchers = ["p", "q", "r"].map((name) => world.watcher(name));
    for (let step = 0; step < 300; step++) {
      const watcher = pick(watchers);
      const path = pick(paths);
      const base = { watcher: watcher.name, path };
      switch (randomBelow(random, 8)) {
        case 0: {
          const table = pick(["data", "child"] as const);
          world.manager.add(watcher, table, path);
          plain.add({ ...base, table, mode: "standard" });
          break;
        }
        case 1:
          world.manager.addPersistent(watcher, path);
          plain.add({ ...base, table: "data", mode: "persistent" });
          plain.add({ ...base, table: "child", mode: "persistent" });
          break;
        case 2:
          world.manager.addRecursive(watcher, path);
          plain.add({ ...base, table: "data", mode: "recursive" });
          break;
        case 3: {
          const type = pick([1, 2, 3, 4, 5] as const);
          const before = plain.entries.length;
          plain.entries = plain.entries.filter((one) =>
            one.watcher !== watcher.name || one.path !== path ||
            !(type === 3 || (type === 1 && one.table === "child" && one.mode === "standard") ||
              (type === 2 && one.table === "data" && one.mode === "standard") ||
              (type === 4 && one.mode === "persistent") || (type === 5 && one.mode === "recursive"))
          );
          const had = plain.entries.length < before;
          expect(world.manager.has(watcher, path, type)).toBe(had);
          expect(world.manager.remove(watcher, path, type)).toBe(had);
          break;
        }
        case 4:
          if (randomBelow(random, 4) !== 0) break;
          world.manager.removeAll(watcher);
          plain.entries = plain.entries.filter((one) => one.watcher !== watcher.name);
          break;
        default: {
          const change = pick(["create", "delete", "set"] as const);
          if (path === "/" && change !== "set") break;
          const expected: string[] = [];
          const zxid = world.zxid + 1;
          const expectTold = (names: Set<string>, type: number, about: string, aclKey = nodeAcl) => {
            for (const name of names) expected.push(`${name} ${type} ${about} acl=${aclKey} zxid=${zxid}`);
          };
          if (change === "set") expectTold(plain.trigger("data", path, none), 3, path);
          else {
            const told = plain.trigger("data", path, none);
            expectTold(told, change === "create" ? 1 : 2, path);
            if (change === "delete") expectTold(plain.trigger("child", path, told), 2, path);
            expectTold(plain.trigger("child", parentPath(path), none), 4, parentPath(path), parentAcl);
          }
          expect(world[change](path).sort()).toEqual(expected.sort());
        }
      }
      const distinct = (table: string) =>
        new Set(plain.entries.filter((one) => one.table === table).map((one) => `${one.watcher} ${one.path}`))
          .size;
      expect(world.manager.watchCount).toBe(distinct("data") + distinct("child"));
      expect(world.manager.dataWatchCount).toBe(distinct("data"));
    }
    for (const watcher of watchers) world.manager.removeAll(watcher);
    expect(world.manager.idle).toBe(true);
    expect(world.manager.dataWatcherCount).toBe(0);
  }
});

test("changes of other znodes are not reported, nor those of a znode that is no longer watched", () => {
  const { manager } = new World();
  const watcher = new RecordingWatcher("w", []);
  manager.add(watcher, "data", "/a/data");
  manager.addPersistent(watcher, "/a/data");
  manager.add(watcher, "child", "/a/list");
  manager.addRecursive(watcher, "/a/tree");
  const paths = [
    "/a",
    "/a/data",
    "/a/other",
    "/a/list",
    "/a/list/b",
    "/a/list/b/c",
    "/a/tree/b/c",
    "/a/trees",
  ];
  const watched = () => [
    paths.filter((path) => manager.mayWatchData(...bytesOf(path))),
    paths.filter((path) => manager.mayWatchExistence(...bytesOf(path))),
  ];
  expect(watched()).toEqual([["/a/data", "/a/tree/b/c"], ["/a/data", "/a/list", "/a/list/b", "/a/tree/b/c"]]);
  manager.removeAll(watcher);
  expect(watched()).toEqual([[], []]);
});

test("watches fire however many of their paths have the same hash", () => {
  const world = new World();
  const watcher = world.watcher();
  // They differ only outside ASCII.
  const paths = Array.from({ length: 600 }, (_, at) => `/${String.fromCharCode(0x4e00 + at)}`);
  for (const path of paths) world.manager.add(watcher, "data", path);
  expect(paths.flatMap((path) => world.set(path)).length).toBe(paths.length);
});

test("each change that fires watches is counted in the metric of its kind", () => {
  const metrics = new ServerMetrics();
  const manager = new WatchManager(metrics);
  const [one, other] = [1, 2].map((): Watcher => ({ watches: null, onWatch() {} }));
  manager.addPersistent(one, "/a");
  manager.addRecursive(other, "/");
  manager.add(other, "child", "/");
  manager.onCreated("/a", 0, "/", 0, 1);
  manager.onDataChanged("/b", 0, 2);
  // No watch on the parent's children is left.
  manager.onDeleted("/a", 0, "/", 0, 3);
  expect(metrics).toMatchObject({
    nodeCreatedWatches: { count: 1, sum: 2 },
    nodeChildrenWatches: { count: 1, sum: 1 },
    nodeChangedWatches: { count: 1, sum: 1 },
    nodeDeletedWatches: { count: 1, sum: 2 },
  });
});
