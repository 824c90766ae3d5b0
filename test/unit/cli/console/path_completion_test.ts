import { expect, test } from "bun:test";
import { NoNodeError } from "../../../../mod.ts";
import { listPathsWithPrefix } from "../../../../cli/console/path_completion.ts";

const children: Record<string, readonly string[]> = { "/": ["app", "apple", "zoo"], "/app": ["config"] };
const lists = {
  listChildren: (path: string) =>
    path in children
      ? Promise.resolve(children[path])
      : Promise.reject(new NoNodeError(-101, { op: "getChildren", path })),
};

test("a path is completed by the names that begin with its last part", async () => {
  expect(await listPathsWithPrefix(lists, "/ap")).toEqual(["/app", "/apple"]);
  expect(await listPathsWithPrefix(lists, "/app/")).toEqual(["/app/config"]);
  expect(await listPathsWithPrefix(lists, "/b")).toEqual([]);
  for (const text of ["", "word", "/none/x", "//x", "/../x"]) {
    expect(await listPathsWithPrefix(lists, text)).toEqual([]);
  }
});
