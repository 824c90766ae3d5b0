import { beforeEach, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  previewServerZooCfg,
  serverPaths,
  wipeEnsemble,
  writeEnsemble,
} from "../../../../../cli/lib/local_ensemble/ensemble_directory.ts";
import { readLayout } from "../../../../../cli/lib/local_ensemble/read_layout.ts";
import { readPid } from "../../../../../cli/lib/connect/which_server/running_ensemble.ts";
import { planLayout, withBasePort } from "../../../../../cli/lib/local_ensemble/layout.ts";
import { makeTempDir } from "../../../../kit/processes/temporary.ts";

const two = planLayout({ voters: 2, observers: 0, basePort: 2181 });
let scratch = "";
let directory = "";

beforeEach(() => {
  scratch = makeTempDir();
  directory = join(scratch, "ensemble");
});

const textOf = (path: string) => readFileSync(path, "latin1");
const write = () => {
  mkdirSync(directory);
  writeEnsemble(directory, two, []);
};

describe("readLayout()", () => {
  test("finds no ensemble in a directory that is missing or empty, or has only the files of a killed launcher", () => {
    expect(readLayout(directory)).toBeUndefined();
    mkdirSync(directory);
    expect(readLayout(directory)).toBeUndefined();
    for (const name of [".zoon.lock", "zoon.pid", "control.sock"]) writeFileSync(join(directory, name), "1");
    expect(readLayout(directory)).toBeUndefined();
  });

  test("reads back what was written", () => {
    write();
    expect(readLayout(directory)).toEqual(two);
  });

  test("refuses a directory with other files, a file, and a damaged ensemble.json", () => {
    mkdirSync(directory);
    writeFileSync(join(directory, "thesis.tex"), "");
    expect(() => readLayout(directory)).toThrow(
      `${directory} is not an ensemble directory, and is not empty (thesis.tex): choose another --data-dir`,
    );
    expect(() => readLayout(join(directory, "thesis.tex"))).toThrow("it is not a directory");
    for (
      const [text, problem] of [["{", "it is not a JSON object"], ['{"zoonEnsemble":2}', "zoonEnsemble: "]]
    ) {
      writeFileSync(join(directory, "ensemble.json"), text);
      expect(() => readLayout(directory)).toThrow(problem);
    }
  });
});

describe("writeEnsemble()", () => {
  test("gives each server its zoo.cfg and myid, with absolute paths", () => {
    write();
    expect(readdirSync(directory).sort()).toEqual(["1", "2", "ensemble.json"]);
    const { config, data } = serverPaths(directory, 2);
    expect(textOf(join(data, "myid"))).toBe("2\n");
    expect(textOf(config)).toContain(`\ndataDir=${data}\n`);
  });

  test("stores the layout in the format of version 1", () => {
    write();
    expect(JSON.parse(textOf(join(directory, "ensemble.json"))))
      .toEqual({ zoonEnsemble: 1, basePort: two.basePort, nodes: two.servers });
  });

  test("does not change existing files, edits by hand included", () => {
    write();
    const { config, data } = serverPaths(directory, 1);
    const edited = `${textOf(config)}snapCount=77\n`;
    writeFileSync(config, edited);
    writeFileSync(join(data, "kept"), "");
    rmSync(serverPaths(directory, 2).home, { recursive: true });
    writeEnsemble(directory, two, []);
    expect(textOf(config)).toBe(edited);
    expect(existsSync(join(data, "kept"))).toBe(true);
    expect(existsSync(serverPaths(directory, 2).config)).toBe(true);
  });

  test("changes keys in existing files, to the text that previewServerZooCfg() gives", () => {
    write();
    const planned = previewServerZooCfg(directory, two, two.servers[0], [["tickTime", "100"]], two);
    writeEnsemble(directory, two, [["tickTime", "100"]]);
    expect(textOf(serverPaths(directory, 1).config)).toBe(planned);
    expect(planned).toMatch(/^tickTime=100$/m);
  });

  test("moves ports in zoo.cfg and in the dynamic files that reconfigurations left", () => {
    write();
    const { home, config } = serverPaths(directory, 1);
    const dynamic = join(home, "zoo.cfg.dynamic.100000000");
    writeFileSync(dynamic, "server.1=127.0.0.1:2281:2381:participant;127.0.0.1:2181\n");
    const moved = withBasePort(two, 4000);
    writeEnsemble(directory, moved, [], two);
    expect(textOf(dynamic)).toBe("server.1=127.0.0.1:4100:4200:participant;127.0.0.1:4000\n");
    expect(textOf(config)).toContain("server.2=127.0.0.1:4101:4201:participant;127.0.0.1:4001\n");
    expect(readLayout(directory)).toEqual(moved);
  });

  test("changes the paths if the directory was moved", () => {
    write();
    const before = serverPaths(directory, 1);
    const dynamic = join(before.home, "zoo.cfg.dynamic.0");
    writeFileSync(dynamic, "");
    writeFileSync(before.config, `${textOf(before.config)}dynamicConfigFile=${dynamic}\n`);
    const elsewhere = join(scratch, "elsewhere");
    renameSync(directory, elsewhere);
    writeEnsemble(elsewhere, two, []);
    const after = serverPaths(elsewhere, 1);
    expect(textOf(after.config)).toContain(`\ndataDir=${after.data}\n`);
    expect(textOf(after.config)).toContain(`\ndynamicConfigFile=${join(after.home, "zoo.cfg.dynamic.0")}\n`);
  });
});

test("wipeEnsemble() deletes the ensemble's files and no others", () => {
  write();
  writeFileSync(join(directory, "notes.txt"), "mine");
  wipeEnsemble(directory, two);
  expect(readdirSync(directory)).toEqual(["notes.txt"]);
});

test("readPid() accepts only a process id", () => {
  const path = join(scratch, "pid");
  expect(readPid(path)).toBeUndefined();
  for (
    const [text, pid] of [["123\n", 123], ["0", undefined], ["-1", undefined], ["1 2", undefined]] as const
  ) {
    writeFileSync(path, text);
    expect(readPid(path)).toBe(pid);
  }
});
