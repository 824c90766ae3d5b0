import { expect, test } from "bun:test";
import { randomBelow, seededRandom } from "../../../src/base/random.ts";
import { WatcherPaths } from "../../../src/watch/watcher_paths.ts";

test("under random use a watcher has the paths of a plain map, and no spent one", () => {
  const random = seededRandom(1);
  const names = ["/a", "/b", "/c", `/${"long".repeat(100)}`];
  const paths = new WatcherPaths({ watches: null, onWatch() {} });
  const model = new Map<string, number>();
  for (let step = 0; step < 2000; step++) {
    const [path, modes] = [names[randomBelow(random, names.length)], Math.max(0, randomBelow(random, 4) - 1)];
    paths.put(path, modes);
    if (modes === 0) model.delete(path);
    else model.set(path, modes);
    expect([paths.size, new Map(paths.entries()), names.map((name) => paths.modesAt(name))])
      .toEqual([model.size, model, names.map((name) => model.get(name) ?? 0)]);
  }
});
