import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import { chmodSync, chownSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { replaceFile, writeAtomically } from "../../../../../cli/lib/kit/files/replace_file.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

test("a file with a name of 255 characters is written and replaced", () => {
  const [directory, name] = [makeTempDir(), "a".repeat(255)];
  for (const text of ["first", "second"]) {
    writeAtomically(join(directory, name), text);
    expect(readFileSync(join(directory, name), "utf8")).toBe(text);
  }
  expect(readdirSync(directory)).toEqual([name]);
});

test("a write that fails leaves no temporary file", () => {
  const directory = makeTempDir();
  mkdirSync(join(directory, "taken"));
  expect(() => writeAtomically(join(directory, "taken"), "text")).toThrow();
  expect(readdirSync(directory)).toEqual(["taken"]);
});

test("a new file gets its mode less the umask", () => {
  const [path, other] = [join(makeTempDir(), "new"), join(makeTempDir(), "other")];
  writeAtomically(path, "text");
  writeFileSync(other, "text");
  expect(statSync(path).mode).toBe(statSync(other).mode);
});

test("a file is flushed and closed before it gets its name", () => {
  const path = join(makeTempDir(), "new");
  const wasNamed: boolean[] = [];
  using _flush = spyOn(fs, "fsyncSync").mockImplementation(() => void wasNamed.push(fs.existsSync(path)));
  using close = spyOn(fs, "closeSync");
  writeAtomically(path, "text");
  expect(wasNamed).toEqual([false]);
  expect(close).toHaveBeenCalledTimes(1);
});

test.each([
  ["need not stay readable", 0o600, false],
  ["all may read", 0o644, true],
])("a file that %s is written although its owner cannot be kept", (_, mode, mustStayReadable) => {
  const path = join(makeTempDir(), "new");
  using _chown = spyOn(fs, "fchownSync").mockImplementation(() => {
    throw new Error("EPERM");
  });
  writeAtomically(path, "text", { mode, mustStayReadable, owner: { uid: 1234, gid: 5678 } });
  expect(readFileSync(path, "utf8")).toBe("text");
});

test.skipIf(process.getuid?.() !== 0)("a file that root replaces keeps its owner and its mode", () => {
  const path = join(makeTempDir(), "export.json");
  writeFileSync(path, "old");
  chownSync(path, 1234, 5678);
  chmodSync(path, 0o660);
  replaceFile(path, "new", 0o600);
  expect(statSync(path)).toMatchObject({ uid: 1234, gid: 5678, mode: 0o100660, size: 3 });
});

test("a file is replaced on a share that refuses every change of a mode", () => {
  const path = join(makeTempDir(), "export.json");
  using _chmod = spyOn(fs, "fchmodSync").mockImplementation(() => {
    throw new Error("EPERM");
  });
  for (const text of ["first", "second"]) replaceFile(path, text, 0o600);
  expect(readFileSync(path, "utf8")).toBe("second");
});
