import { describe, expect, test } from "bun:test";
import { posix } from "node:path";
import { checkImports } from "../layers.ts";

/** Checks files that each import some others. */
function found(files: Record<string, readonly string[]>): string[] {
  const imports = new Map(
    Object.entries(files).map(([file, specifiers]) => [
      file,
      specifiers.map((specifier, index) => ({
        specifier,
        target: specifier.startsWith(".") ? posix.join(posix.dirname(file), specifier) : undefined,
        line: index + 1,
      })),
    ]),
  );
  return checkImports(imports).map(({ file, line, message }) => `${file}:${line} ${message}`);
}
const refused = (file: string, specifier: string) =>
  found({ [file]: [specifier] }).map((line) => line.slice(`${file}:1 `.length));

describe("imports", () => {
  test("point to lower layers or stay in their folder", () => {
    expect(found({ "src/pipeline/prepare.ts": ["../base/a.ts", "./ops/b.ts"] })).toEqual([]);
    expect(refused("src/pipeline/ops/b.ts", "../prepare.ts")).toEqual([]);
    expect(refused("src/jute/a.ts", "../tree/x.ts")).toEqual([
      "jute (layer 2) imports tree (layer 4): imports point down",
    ]);
    expect(refused("src/watch/a.ts", "../tree/x.ts")).toEqual([
      "watch (layer 4) imports tree (layer 4): imports point down",
    ]);
  });

  test("of a command lead to the shared modules of cli/, and to no other command", () => {
    const refusal = (from: string, to: string) => [
      `cli/${from} imports cli/${to}: move what both need into a module of cli/lib/ below them`,
    ];
    const top = "cli/monitor/top/run.ts";
    expect(found({ [top]: ["../../lib/status/a.ts", "./load.ts"] })).toEqual([]);
    expect(refused("cli/main.ts", "./monitor/top/command.ts")).toEqual([]);
    expect(refused(top, "../status/run.ts")).toEqual(refusal("monitor/top", "monitor/status"));
    expect(refused(top, "../../shell/session/batch.ts")).toEqual(refusal("monitor/top", "shell"));
    expect(refused("cli/data/at/run.ts", "../../shell/session/batch.ts")).toEqual([]);
    expect(refused("cli/shell/commands/ls.ts", "../../bench/run.ts")).toEqual(refusal("shell", "bench"));
    expect(refused("cli/lib/subtrees/a.ts", "../server_data/a.ts")).toEqual([]);
    expect(refused("cli/lib/subtrees/a.ts", "../../bench/run.ts")).toEqual(refusal("lib/subtrees", "bench"));
    expect(refused("cli/lib/kit/a.ts", "../status/a.ts")).toEqual(refusal("lib/kit", "lib/status"));
  });

  test("between the folders of the shell point down, and a folder without a layer is named", () => {
    const parser = "cli/shell/call/parse_call.ts";
    expect(found({ [parser]: ["../words/words.ts", "./usage_text.ts", "../../lib/kit/errors.ts"] })).toEqual(
      [],
    );
    expect(found({ "cli/shell/run.ts": ["./prompt/interactive.ts", "./apache_flags.ts"] })).toEqual([]);
    expect(refused(parser, "../script/statement.ts")).toEqual([
      "cli/shell/call (layer 2) imports cli/shell/script (layer 4): imports point down",
    ]);
    expect(refused("cli/shell/commands/ls.ts", "../script/variables.ts")).toEqual([
      "cli/shell/commands (layer 4) imports cli/shell/script (layer 4): imports point down",
    ]);
    expect(refused("cli/shell/prompt/interactive.ts", "../run.ts")).toEqual([
      "cli/shell/prompt (layer 6) imports cli/shell/run.ts: imports point down",
    ]);
    expect(refused("cli/shell/run.ts", "./misc/a.ts")[0]).toStartWith("cli/shell/misc/ has no layer");
  });

  test("of src/ lead neither to tests nor to scripts, and a file outside any layer is named", () => {
    expect(refused("src/tree/a.ts", "../../test/wire/codes.ts")).toEqual([
      `imports "../../test/wire/codes.ts", which is in no layer`,
    ]);
    expect(found({ "src/misc/a.ts": [] })[0]).toStartWith("src/misc/a.ts:1 misc/ has no layer");
    expect(found({ "src/a.ts": [] })[0]).toStartWith("src/a.ts:1 src/ has no layer");
  });

  test("of another folder's private file are refused", () => {
    expect(refused("src/pipeline/a.ts", "../tree/_x.ts")).toEqual([
      `imports "../tree/_x.ts", which is private to tree/`,
    ]);
  });

  test("of the runtime's modules are for io/, cli/ and the entry points only", () => {
    expect(refused("src/storage/a.ts", "node:fs")).toHaveLength(1);
    expect(refused("src/client/a.ts", "bun:ffi")).toHaveLength(1);
    for (const file of ["src/io/a.ts", "cli/main.ts", "mod.ts"]) expect(refused(file, "node:fs")).toEqual([]);
    expect(refused("src/config/a.ts", "zod")).toEqual([]);
  });
});
