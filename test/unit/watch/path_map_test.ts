import { expect, spyOn, test } from "bun:test";
import { PathMap } from "../../../src/watch/path_map.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";

slowTest("it behaves as a Map, also when the first map is full or has room again", () => {
  const [map, model] = [new PathMap<number>(), new Map<string, number>()];
  const paths = Array.from({ length: 50_000 }, (_, at) => `/services/${at}/leader`);
  const set = (path: string, value: number) => [map, model].forEach((one) => one.set(path, value));
  paths.forEach(set);
  const deleted = [...paths.filter((_, at) => at % 3 === 0), paths[0], "/other"];
  expect(deleted.map((path) => map.delete(path))).toEqual(deleted.map((path) => model.delete(path)));
  paths.filter((_, at) => at % 2 === 0).forEach((path) => set(path, -1));
  expect(paths.map((path) => map.get(path))).toEqual(paths.map((path) => model.get(path)));
  expect([...map].sort()).toEqual([...model].sort());
  expect(map.size).toBe(model.size);
});

test("no Map in it gets so large that rebuilding it would pause the server", () => {
  const paths = new PathMap<number>();
  for (let index = 0; index < 40_000; index++) paths.set(`/${index}`, index);
  const set = spyOn(Map.prototype, "set");
  paths.set("/last", 0);
  const [grown] = set.mock.contexts as Map<string, number>[];
  set.mockRestore();
  expect(grown.size).toBeLessThan(1000);
});
