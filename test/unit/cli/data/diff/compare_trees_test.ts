/** Differences of two trees, compared with those of two maps. */
import { expect, test } from "bun:test";
import { compareTrees } from "../../../../../cli/data/diff/compare_trees.ts";
import { randomBelow, seededRandom } from "../../../../../src/base/random.ts";
import { noZnode } from "../../../../../src/tree/znode_store.ts";
import { Applier, create, makeTree, pick, remove, setData } from "../../../../kit/storage/txns.ts";
import { countCases } from "../../../../kit/runner/quick_run.ts";

const names = ["a", "b", "a-b", "é"];
const paths = names.flatMap((one) => [`/${one}`, ...names.map((two) => `/${one}/${two}`)]);

test("every created, changed and deleted znode is found, in order", () => {
  const random = seededRandom(11);
  for (let round = 0; round < countCases(60); round++) {
    const [before, after] = [0, 1].map(() => {
      const applier = new Applier(makeTree());
      for (let count = randomBelow(random, 40); count > 0; count--) {
        const path = pick(random, paths);
        const isThere = applier.tree.store.findPath(path) !== noZnode;
        if (!isThere) applier.apply(create(path, { data: Uint8Array.of(randomBelow(random, 2)) }));
        else if (randomBelow(random, 4) === 0) applier.apply(remove(path));
        else applier.apply(setData(path, pick(random, ["x", "", null]), 1));
      }
      return applier.tree;
    });
    const dataOf = (tree: typeof before, path: string) => {
      const ref = tree.store.findPath(path);
      return ref === noZnode ? null : String(tree.store.copyDataOf(ref));
    };
    const top = round % 2 === 0 ? "/" : pick(random, paths);
    const isBelow = (path: string) => top === "/" || path === top || path.startsWith(`${top}/`);
    const differences = [...compareTrees(before, after, top)];
    expect(differences.map(({ path }) => path)).toEqual(
      paths.filter((path) => isBelow(path) && dataOf(before, path) !== dataOf(after, path))
        .sort((one, other) => one.replaceAll("/", "\0") < other.replaceAll("/", "\0") ? -1 : 1),
    );
    for (const difference of differences) {
      const [old, now] = [difference.before, difference.after].map((state) => state && String(state.data));
      expect([old, now]).toEqual([dataOf(before, difference.path), dataOf(after, difference.path)]);
    }
  }
});
