import { describe, expect, test } from "bun:test";
import { closeSync, openSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { isWrongUsage } from "../../../../cli/lib/kit/errors.ts";
import { HistoryFile, historyLinesMax, historyPath } from "../../../../cli/shell/prompt/history_file.ts";
import { decodeLines } from "../../../../cli/lib/kit/text/lines.ts";
import { runProcessSync } from "../../../kit/processes/process.ts";
import { defineShellCommand } from "../../../../cli/shell/command.ts";
import { Output } from "../../../../cli/shell/output.ts";
import { checkPath } from "../../../../cli/lib/kit/path_check.ts";
import { Progress } from "../../../../cli/lib/kit/text/progress.ts";
import {
  dropUnknownFlags,
  findClientConfigProblem,
  fromApacheFlags,
} from "../../../../cli/shell/shell_options.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";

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

describe("history", () => {
  const withDirectory = (run: (directory: string) => void) => {
    const directory = makeTempDir();
    run(directory);
  };

  test("is kept where the environment says", () => {
    expect(historyPath({ HOME: "/h" })).toBe("/h/.zoon_history");
    expect(historyPath({ HOME: "/h", XDG_STATE_HOME: "/s" })).toBe("/s/zoon/history");
    expect(historyPath({ HOME: "/h", ZOON_HISTORY: "/x" })).toBe("/x");
    expect(historyPath({ HOME: "/h", ZOON_HISTORY: "" })).toBeNull();
  });

  test("is loaded in order, readable for its owner only, and has no blank or huge lines", () => {
    withDirectory((directory) => {
      const path = join(directory, "deep", "history");
      const history = new HistoryFile(path);
      for (const line of ["ls /", "  ", "x".repeat(10_000), "get /a"]) history.append(line);
      expect(new HistoryFile(path).load()).toEqual(["ls /", "get /a"]);
      expect(statSync(path).mode & 0o777).toBe(0o600);
    });
  });

  test("is cut to the newest lines when it has grown", () => {
    withDirectory((directory) => {
      const path = join(directory, "history");
      const lines = Array.from({ length: 2 * historyLinesMax + 1 }, (_, at) => `get /${at}`);
      writeFileSync(path, lines.join("\n"));
      expect(new HistoryFile(path).load()).toEqual(lines.slice(-historyLinesMax));
      expect(readFileSync(path, "utf8").split("\n").length).toBe(historyLinesMax + 1);
    });
  });

  test("leaves a pipe alone, also behind a link", () => {
    withDirectory((directory) => {
      const [pipe, link] = [join(directory, "pipe"), join(directory, "link")];
      runProcessSync(["mkfifo", "-m", "666", pipe], { mustSucceed: true });
      symlinkSync(pipe, link);
      // Without a reader, a write would block.
      const reader = openSync(pipe, "r+");
      for (const path of [pipe, link]) new HistoryFile(path).append("ls /");
      closeSync(reader);
      expect(statSync(pipe).mode & 0o777).toBe(0o666);
      expect(new HistoryFile(pipe).load()).toEqual([]);
    });
  });

  test("works without a file if it cannot be written", () => {
    const nowhere = new HistoryFile("/dev/null/history");
    nowhere.append("ls /");
    expect(nowhere.load()).toEqual([]);
    expect(new HistoryFile(null).load()).toEqual([]);
  });
});

describe("decodeLines()", () => {
  async function split(...chunks: string[]): Promise<string[]> {
    async function* bytes() {
      for (const chunk of chunks) yield await Promise.resolve(new TextEncoder().encode(chunk));
    }
    return await Array.fromAsync(decodeLines(bytes()));
  }

  test("joins lines over chunks, drops CR, and takes a last line without an end", async () => {
    expect(await split("ls", " /\r\nget", " /a\n\nquit")).toEqual(["ls /", "get /a", "", "quit"]);
    expect(await split()).toEqual([]);
    expect(await split("a\n")).toEqual(["a"]);
  });

  test("joins a character cut in two", async () => {
    const euro = new TextEncoder().encode("€\n");
    async function* bytes() {
      yield await Promise.resolve(euro.subarray(0, 1));
      yield euro.subarray(1);
    }
    expect(await Array.fromAsync(decodeLines(bytes()))).toEqual(["€"]);
  });
});

describe("Output", () => {
  test("keeps the order of results and warnings in one file", async () => {
    const directory = makeTempDir();
    const path = join(directory, "out");
    const [out, err] = [openSync(path, "a"), openSync(path, "a")];
    try {
      const output = new Output(out, err);
      output.print("one\n");
      output.warn("two\n");
      output.print(Buffer.from("x".repeat(100_000)));
      output.print("\nthree\n");
      await output.flush();
      expect(readFileSync(path, "utf8")).toBe(`one\ntwo\n${"x".repeat(100_000)}\nthree\n`);
    } finally {
      for (const descriptor of [out, err]) closeSync(descriptor);
    }
  });

  test("has one promise for all who wait for a full pipe, and keeps the order", async () => {
    const fifo = join(makeTempDir(), "fifo");
    runProcessSync(["mkfifo", fifo]);
    const pipe = openSync(fifo, "r+");
    const output = new Output(pipe, pipe);
    const lines = Array.from({ length: 1_000 }, (_, at) => `${at}\n`.padStart(200));
    const flushes = lines.map((line, at) => {
      output.print(at % 2 === 0 ? line : Buffer.from(line));
      return output.flush();
    });
    const read = readFile(fifo, "utf8");
    await flushes.at(-1);
    closeSync(pipe);
    expect([await read, new Set(flushes.slice(500)).size]).toEqual([lines.join(""), 1]);
  });

  test("tells why results could not be written", async () => {
    const readOnly = openSync(import.meta.path, "r");
    const output = new Output(readOnly, readOnly);
    output.print("x");
    await output.keepUp();
    closeSync(readOnly);
    expect([output.isLost, output.problem]).toEqual([
      true,
      expect.stringContaining("cannot write to standard"),
    ]);
  });
});

describe("Progress", () => {
  test("shows nothing for short work, then a line at most each 100 ms, and wipes it", () => {
    let now = 0;
    const written: string[] = [];
    const progress = new Progress((text) => written.push(text), () => now);
    progress.update(() => "early");
    now = 250;
    progress.update(() => "one");
    now = 300;
    progress.update(() => "two");
    now = 350;
    progress.update(() => "three");
    progress.clear();
    progress.clear();
    expect(written).toEqual(["\x1b[Kone\r", "\x1b[Kthree\r", "\x1b[K"]);
  });

  test("shows nothing more once it has ended", () => {
    let now = 0;
    const written: string[] = [];
    const progress = new Progress((text) => written.push(text), () => now);
    now = 250;
    progress.update(() => "one");
    progress.end();
    now = 500;
    progress.update(() => "two");
    progress.clear();
    expect(written).toEqual(["\x1b[Kone\r", "\x1b[K"]);
  });

  test("wipes nothing that was never shown", () => {
    const written: string[] = [];
    new Progress((text) => written.push(text), () => 0).clear();
    new Progress(null, () => 1e9).update(() => "x");
    expect(written).toEqual([]);
  });
});

const { options } = defineShellCommand();

describe("fromApacheFlags()", () => {
  test("turns zkCli's flags into ours up to the command", () => {
    expect(
      fromApacheFlags(
        ["-server", "h:1", "-timeout", "9", "-r", "-waitforconnection", "get", "-s", "/a"],
        options,
      ),
    )
      .toEqual(["--server", "h:1", "--timeout", "9", "-r", "--wait-for-connection", "get", "-s", "/a"]);
  });

  test("leaves the command's own words alone, and values that look like flags", () => {
    expect(fromApacheFlags(["get", "-server", "/a"], options)).toEqual(["get", "-server", "/a"]);
    expect(fromApacheFlags(["-s", "-server", "ls"], options)).toEqual(["-s", "-server", "ls"]);
    expect(fromApacheFlags(["--", "-server"], options)).toEqual(["--", "-server"]);
    expect(fromApacheFlags(["get", "/a", "--server", "h:1"], options)).toEqual([
      "--server",
      "h:1",
      "get",
      "/a",
    ]);
    expect(fromApacheFlags(["set", "/a", "--", "--server=h"], options)).toEqual([
      "set",
      "/a",
      "--",
      "--server=h",
    ]);
    expect(fromApacheFlags(["-server"], options)).toEqual(["--server"]);
  });
});

test.each([
  ["-server h:1 -cmd create /a -x", "-server h:1 create /a -x"],
  ["-force -e --verbose -Dx=y -r -waitforconnection ls /", "-r -waitforconnection ls /"],
  ["--auth -cmd --tls -sh:1 --timeout=5s ls /", "--auth -cmd --tls -sh:1 --timeout=5s ls /"],
  ["--chekc -f a.zk", "--chekc -f a.zk"],
  ["-cmd -server", "-server"],
])("zkCli.sh %s is read as %s", (given, kept) => {
  expect(dropUnknownFlags(given.split(" "), options).join(" ")).toBe(kept);
});

test("findClientConfigProblem() names protection that is asked for, however the line is written", () => {
  expect(findClientConfigProblem("zookeeper.client.secure yes\n")).toContain("must be true or false");
  expect(findClientConfigProblem("zookeeper.client.secure=false\nzookeeper.x=1\n")).toBeNull();
});
