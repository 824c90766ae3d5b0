import { describe, expect, test } from "bun:test";
import { isWrongUsage } from "../../../../../cli/lib/kit/errors.ts";
import { checkPath } from "../../../../../cli/lib/kit/path_check.ts";

describe("checkPath()", () => {
  const sentences: Record<string, string> = {
    "": "Path length must be > 0",
    "a": "Path must start with / character",
    "/a/": "Path must not end with / character",
    "/a//b": 'Invalid path string "/a//b" caused by empty node name specified @3',
    "/a/../b": 'Invalid path string "/a/../b" caused by relative paths not allowed @4',
    "/a/./b": 'Invalid path string "/a/./b" caused by relative paths not allowed @3',
    "/a/.": 'Invalid path string "/a/." caused by relative paths not allowed @3',
    "/a\0": 'Invalid path string "/a\0" caused by null character not allowed @2',
    "/a\u0001": 'Invalid path string "/a\u0001" caused by invalid character @2',
  };

  const refusalOf = (path: string) => {
    try {
      checkPath(path);
    } catch (error) {
      if (isWrongUsage(error)) return error;
      throw error;
    }
    throw new Error(`${path} was accepted`);
  };

  test("refuses with Apache's sentences in JSON", () => {
    for (const [path, sentence] of Object.entries(sentences)) {
      expect(refusalOf(path).sentence).toBe(sentence);
    }
  });

  test("names a carriage return at the end", () => {
    expect(refusalOf("/a\r").message).toStartWith(
      '"/a\\r" ends with a carriage return; if it comes from a file',
    );
  });

  test.each([
    [
      "/a\r/b",
      '"/a\\r/b" contains a carriage return; if it comes from a file, save that with Unix line endings',
    ],
    [
      "a\r/b/",
      '"a\\r/b/" contains a carriage return; if it comes from a file, save that with Unix line endings',
    ],
    ["/a\n/b", '"/a\\n/b" contains U+000A, which no path may have'],
    ["/a\x7f", '"/a\\x7f" contains U+007F, which no path may have'],
    ["/\ufeffa/😀", '"/\ufeffa/😀" contains U+1F600, which no path may have'],
  ])("names the invalid character in %j", (path, message) => {
    expect(refusalOf(path).message).toBe(message);
  });

  test("suggests the path that was meant", () => {
    expect(refusalOf("a//b/").message).toBe('A path begins with "/"; did you mean /a/b?');
    expect(refusalOf("/a//b").message).toBe('"/a//b" has two slashes in a row; did you mean /a/b?');
    expect(refusalOf("/a/").message).toBe('"/a/" ends with a slash; did you mean /a?');
    expect(refusalOf("/a/../b").message).toContain('contains "." or ".."');
  });

  test("lets good paths pass, and a slash at the end when a number follows", () => {
    for (const path of ["/", "/a", "/a.b/..c/d..", "/ä ö"]) expect(checkPath(path)).toBe(path);
    expect(checkPath("/a/", true)).toBe("/a/");
  });
});
