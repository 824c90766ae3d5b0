import { describe, expect, test } from "bun:test";
import { closeSync, openSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { HistoryFile, historyLinesMax, historyPath } from "../../../../../cli/shell/prompt/history_file.ts";
import { runProcessSync } from "../../../../kit/processes/process.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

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
