import { existsSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "bun:test";
import { loadCommands } from "../../../cli/command_table.ts";
import { runProcess } from "../../kit/processes/process.ts";
import { slowTest } from "../../kit/runner/quick_run.ts";
import { startServer } from "../../kit/processes/server.ts";
import { makeTempDir } from "../../kit/processes/temporary.ts";

const root = join(import.meta.dir, "../../..");

/** @returns The files that `file` imports: at once, or by `import()`. */
async function importsOf(file: string, kind: "import-statement" | "dynamic-import"): Promise<string[]> {
  const source = (await Bun.file(join(root, file)).text()).replace(/^#!.*/, "");
  const imports = new Bun.Transpiler({ loader: "ts" }).scanImports(source);
  return imports.filter((each) => each.kind === kind && /^\..*\.ts$/.test(each.path))
    .map((each) => join(dirname(file), each.path));
}

/** @returns The files that are loaded together with `file`, as paths from the repository's root. */
async function loadedWith(file: string, found = new Set<string>()): Promise<Set<string>> {
  if (found.has(file)) return found;
  found.add(file);
  for (const each of await importsOf(file, "import-statement")) await loadedWith(each, found);
  return found;
}

const namesOf = async (first?: string) => {
  const { groups, hidden } = await loadCommands(first);
  return [...Object.values(groups).flat(), ...hidden].map((command) => command.name());
};

slowTest("a start loads only the command that it runs; help and completion load all", async () => {
  const all = await namesOf("--help");
  expect(all).toContain("lock");
  for (const name of all) expect(await namesOf(name)).toEqual(name === "complete" ? all : [name]);
  for (const first of [undefined, "help", "lokc"]) expect(await namesOf(first)).toEqual(all);
  expect(await namesOf("--version")).toEqual([]);
  const loaded = [...await loadedWith("cli/main.ts")];
  expect(loaded.filter((file) => file.endsWith("/command.ts"))).toEqual([]);
});

test("a command loads the client, TLS and the server only when it runs", async () => {
  const definitions = await importsOf("cli/command_table.ts", "dynamic-import");
  expect(definitions).toContain("cli/coordinate/lock/command.ts");
  const loaded = new Set<string>();
  for (const file of definitions) await loadedWith(file, loaded);
  const folders = ["client", "tls", "server", "storage", "serving", "replication"].map((name) =>
    `src/${name}/`
  );
  const late = ["mod.ts", ...folders, "src/io/kerberos/gssapi.ts"];
  expect(late.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  expect([...loaded].filter((file) => late.some((path) => file.startsWith(path)))).toEqual([]);
});

slowTest("a plain client command loads neither zod nor the keys of zoo.cfg", async () => {
  const main = join(root, "cli/main.ts");
  await using server = await startServer({ cfg: null, zoon: [process.execPath, main] });
  const late = ["node_modules/zod/", "src/config/keys.ts", "src/config/key_rows/"];
  expect(late.filter((path) => !existsSync(join(root, path)))).toEqual([]);
  const cwd = makeTempDir();
  writeFileSync(
    join(cwd, "list.js"),
    'process.on("exit", () => require("node:fs").writeFileSync("loaded", Object.keys(require.cache).join("\\n")));',
  );
  for (
    const words of [["shell", "get", "/"], ["lock", "/a", "--", process.execPath, "--version"], ["health"]]
  ) {
    const command = [process.execPath, "--preload", "./list.js", main, ...words];
    expect(await runProcess(command, { cwd, env: { ZOON_SERVER: server.address } })).toMatchObject({
      code: 0,
    });
    const loaded = (await Bun.file(join(cwd, "loaded")).text()).replaceAll("\\", "/").split("\n");
    expect(loaded).toContainEqual(expect.stringContaining(`/${words[0]}/run.ts`));
    expect(loaded.filter((file) => late.some((path) => file.includes(`/${path}`)))).toEqual([]);
  }
});
