import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { planDirectory, writeDirectory } from "../../../../../cli/lib/subtrees/export_directory.ts";
import { readDirectory } from "../../../../../cli/lib/subtrees/subtree_directory.ts";
import { expectFailure } from "../../../../kit/failure.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const top = makeTempDir();
const { signal } = new AbortController();

/** @returns A path for an export, and a directory beside it with the file `secret`. */
function makePlaces() {
  const outside = makeTempDir(top);
  writeFileSync(join(outside, "secret"), "secret");
  return { conf: join(outside, "conf"), outside };
}

async function write(directory: string, texts: Readonly<Record<string, string>>, deleteOthers = false) {
  const znodes = Object.entries({ "": "", ...texts })
    .map(([relativePath, text]) => ({ relativePath, data: Buffer.from(text), acl: [] }));
  const plan = await planDirectory(directory, "/app", znodes, { signal, deleteOthers });
  await writeDirectory(plan, { signal, onDone() {} });
}

async function read(directory: string) {
  const { znodes } = await readDirectory(directory, { signal });
  return Object.fromEntries(znodes.map(({ relativePath, data }) => [relativePath, data && String(data)]));
}

const list = (directory: string) => readdirSync(directory, { recursive: true }).sort();

test("a second export replaces files, keeps their modes, and follows znodes that get or lose children", async () => {
  const { conf } = makePlaces();
  await write(conf, { "": "root", "/a": "1", "/b": "2", "/b/c": "", "/run": "3" });
  expect(list(conf)).toEqual(["a", "b", "b/c", "b/zknode.data", "run", "zknode.data"]);
  chmodSync(join(conf, "run"), 0o755);
  writeFileSync(join(conf, ".gitignore"), "");
  const next = { "/a": "1", "/a/d": "4", "/b": "2", "/run": "5" };
  await expectFailure(write(conf, next), "b/c is not in /app");
  expect((await read(conf))["/run"]).toBe("3");
  await write(conf, next, true);
  expect(await read(conf)).toEqual({ "": null, ...next });
  expect([statSync(join(conf, "run")).mode & 0o777, existsSync(join(conf, ".gitignore"))]).toEqual([
    0o755,
    true,
  ]);
});

test("a second export works on a share that refuses every change of a mode", async () => {
  const { conf } = makePlaces();
  using _chmod = spyOn(fs, "chmodSync").mockImplementation(() => {
    throw new Error("EPERM");
  });
  for (const text of ["first", "second"]) await write(conf, { "/a": text });
  expect((await read(conf))["/a"]).toBe("second");
});

test("a directory that exists stays one", async () => {
  const { conf } = makePlaces();
  mkdirSync(join(conf, "lang"), { recursive: true });
  writeFileSync(join(conf, "lang/.gitkeep"), "");
  await write(conf, { "/lang": "own" });
  expect(list(conf)).toEqual(["lang", "lang/.gitkeep", "lang/zknode.data"]);
  await write(conf, { "/lang": "" });
  expect(list(conf)).toEqual(["lang", "lang/.gitkeep"]);
});

test("the Finder's file goes with its directory, and is no znode", async () => {
  const { conf } = makePlaces();
  await write(conf, { "/a": "1", "/old": "", "/old/b": "2" });
  for (const place of ["", "old"]) writeFileSync(join(conf, place, ".DS_Store"), "view");
  expect(Object.keys(await read(conf))).toEqual(["", "/a", "/old", "/old/b"]);
  await write(conf, { "/a": "1" }, true);
  expect(list(conf)).toEqual([".DS_Store", "a"]);
});

test("the advice to use --delete names what that deletes, and an empty subtree deletes nothing", async () => {
  const { conf } = makePlaces();
  await write(conf, { "/a": "1", "/b": "1", "/notes": "2", "/src": "", "/src/main": "3" });
  await expectFailure(
    write(conf, { "/a": "1", "/b": "1" }),
    /notes, .*src. are not in \/app.*--delete would/,
  );
  await expectFailure(write(conf, { "/a": "1" }), /name an empty directory$/);
  await expectFailure(write(conf, { "/a": "1" }, true), "lacks most top-level names");
  await expectFailure(write(conf, { "": "root" }), /name an empty directory$/);
  await expectFailure(write(conf, { "": "root" }, true), "The source is empty");
  expect(list(conf)).toEqual(["a", "b", "notes", "src", "src/main"]);
});

test("an export deletes no hidden file", async () => {
  const { conf } = makePlaces();
  mkdirSync(join(conf, "module/.git"), { recursive: true });
  await expectFailure(write(conf, { "/a": "1" }, true), "does not delete the hidden file .git");
  expect(list(conf)).toEqual(["module", "module/.git"]);
});

test.each([["zknode.data", "the parent's data"], ["x".repeat(300), "too long"]])(
  "a name that cannot be a file is refused, and nothing is written (%#)",
  async (name, reason) => {
    const { conf } = makePlaces();
    await expectFailure(write(conf, { "/a": "1", [`/${name}`]: "2" }), reason);
    expect(existsSync(conf)).toBe(false);
  },
);

test("an export replaces links, and never writes through them", async () => {
  const { conf, outside } = makePlaces();
  mkdirSync(conf);
  symlinkSync("../secret", join(conf, "a"));
  symlinkSync("../secret", join(conf, "zknode.data"));
  symlinkSync("..", join(conf, "b"));
  const texts = { "": "root", "/a": "1", "/b": "2", "/b/secret": "3" };
  await write(conf, texts);
  expect(await read(conf)).toEqual(texts);
  expect([readdirSync(outside).sort(), readFileSync(join(outside, "secret"), "utf8")])
    .toEqual([["conf", "secret"], "secret"]);
});

test.each([
  ["a", "../secret", "leads out of the directory"],
  ["zknode.data", "../secret", "leads out of the directory"],
  ["a", "..", "leads out of the directory"],
  ["a", ".", "to a directory above it"],
  ["a", ".env", "to a hidden file"],
  ["a", "nowhere", "Cannot read"],
  ["\u{1f600}", ".env", "a znode cannot have this name"],
])("an import refuses the link %s -> %s", async (name, target, reason) => {
  const { conf } = makePlaces();
  mkdirSync(conf);
  writeFileSync(join(conf, ".env"), "secret");
  symlinkSync(target, join(conf, name));
  await expectFailure(read(conf), reason);
});

test("an import follows the links of a mounted ConfigMap", async () => {
  const { conf } = makePlaces();
  mkdirSync(join(conf, "..2026_01_01"), { recursive: true });
  writeFileSync(join(conf, "..2026_01_01/port"), "80");
  symlinkSync("..2026_01_01", join(conf, "..data"));
  symlinkSync("..data/port", join(conf, "port"));
  expect(await read(conf)).toEqual({ "": null, "/port": "80" });
});

test("an export pauses for the session's pings once for each 500 files", async () => {
  const znodes = Array.from(
    { length: 600 },
    (_, index) => ({ relativePath: index === 0 ? "" : `/${index}`, data: null, acl: [] }),
  );
  const plan = await planDirectory(makePlaces().conf, "/app", znodes, { signal, deleteOthers: false });
  const pauses: number[] = [];
  await writeDirectory(plan, { signal, onDone() {}, onProgress: (count) => pauses.push(count) });
  expect(pauses).toEqual([500]);
});
