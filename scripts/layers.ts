#!/usr/bin/env bun
/**
 * Checks rules that keep the state machines pure and the files readable one by one:
 * - Imports point to a lower layer or stay in their folder. So there is no cycle between folders.
 * - A command imports nothing from another command: what two of them need lies in a module below them.
 * - The folders of cli/shell/ are layers, too.
 * - No layer below src/io/ imports modules of the runtime. scripts/lint_plugin.ts checks the globals.
 *
 * The lint finds import cycles within a folder. It allows those that `import type` forms.
 */
import { execFileSync } from "node:child_process";
import { mkdtempDisposableSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { bin, root } from "../packaging/repository.ts";

/** Folder → layer. A file may import from its own folder and from layers below. */
export const layers: Readonly<Record<string, number>> = {
  base: 1,
  metrics: 1,
  jute: 2,
  quorum: 2,
  tls: 3,
  protocol: 3,
  config: 3,
  tree: 4,
  watch: 4,
  session: 4,
  auth: 4,
  consensus: 4,
  client: 4,
  admin: 4,
  pipeline: 5,
  storage: 5,
  serving: 6,
  recipes: 6,
  replication: 7,
  server: 8,
  workers: 9,
  io: 10,
  library: 11,
  local_ensemble: 12,
  "mod.ts": 13,
  "recipes.ts": 13,
  "testing.ts": 13,
  cli: 14,
};

/** Modules of cli/lib/ → their layer. The commands are above all of them. */
const sharedModules: Readonly<Record<string, number>> = {
  "lib/kit": 1,
  "lib/connect": 2,
  "lib/certificates": 3,
  "lib/local_ensemble": 3,
  "lib/server_config": 3,
  "lib/user_command": 3,
  "lib/server_data": 4,
  "lib/server_start": 5,
  "lib/status": 5,
  "lib/subtrees": 5,
  "lib/checks": 6,
  "lib/current_data": 6,
};

/** Folders of cli/shell/ → their layer. The files directly in cli/shell/ are above all of them. */
const shellFolders: Readonly<Record<string, number>> = {
  words: 1,
  output: 1,
  call: 2,
  session: 3,
  commands: 4,
  script: 4,
  zkcli: 5,
  prompt: 6,
};

/** Folders of cli/ that hold several commands or modules. */
const cliGroups = ["coordinate", "monitor", "data", "setup", "lib"];

/** A broken rule. */
export interface Violation {
  /** Path from the repository root, with slashes. */
  file: string;
  line: number;
  message: string;
}

/** The folder that decides a file's layer; undefined for files outside the layers. */
function folderOf(file: string): string | undefined {
  const parts = file.split("/");
  if (parts.length === 1 || parts[0] === "cli") return parts[0];
  return parts[0] === "src" && parts.length > 2 ? parts[1] : undefined;
}

/** The modules of the npm package that programs import. */
export const entryPoints: readonly string[] = ["mod.ts", "recipes.ts", "testing.ts"];

/** An import in whatever form: import, import type, export from, import(). */
export interface Import {
  /** As the file has it. */
  readonly specifier: string;
  /**
   * Path of the imported file from the repository root; undefined for a package, or if there is no such file.
   */
  readonly target: string | undefined;
  readonly line: number;
}

/** Files by their path from the repository root → their imports. */
export type Imports = ReadonlyMap<string, readonly Import[]>;

/** @returns All broken rules. */
export function checkImports(imports: Imports): Violation[] {
  const found: Violation[] = [];
  for (const [file, its] of imports) {
    const folder = folderOf(file);
    if (folder === undefined || !(folder in layers)) {
      const message = `${folder ?? "src"}/ has no layer; known: ${Object.keys(layers).join(" ")}`;
      found.push({ file, line: 1, message });
      continue;
    }
    for (const { specifier, target, line } of its) {
      const message = specifier.startsWith(".")
        ? checkRelative(file, folder, specifier, target)
        : layers[folder] < layers.io && /^(?:node:|bun(?::|$))/.test(specifier)
        ? `imports "${specifier}": inside src/ only io/ touches the runtime`
        : undefined;
      if (message !== undefined) found.push({ file, line, message });
    }
  }
  return found;
}

function checkRelative(
  file: string,
  folder: string,
  specifier: string,
  target: string | undefined,
): string | undefined {
  if (target === undefined) return `imports "${specifier}", which does not exist`;
  // It holds the version.
  if (target === "package.json") return undefined;
  const other = folderOf(target);
  if (other === undefined || !(other in layers)) return `imports "${specifier}", which is in no layer`;
  if (other === folder) return folder === "cli" ? checkCommandImport(file, target) : undefined;
  if (posix.basename(target).startsWith("_")) return `imports "${specifier}", which is private to ${other}/`;
  if (layers[other] < layers[folder]) return undefined;
  const place = (name: string) => `${name} (layer ${layers[name]})`;
  return `${place(folder)} imports ${place(other)}: imports point down`;
}

/** The command or shared module that a file of cli/ belongs to, such as "shell" or "monitor/top". */
function cliModuleOf(file: string): string {
  const [, first, second] = file.split("/");
  return cliGroups.includes(first) ? `${first}/${second}` : first;
}

/** Checks an import inside cli/. Files directly in cli/ may import every command. */
function checkCommandImport(file: string, target: string): string | undefined {
  const [from, to] = [file, target].map(cliModuleOf);
  const layerOf = (module: string) => sharedModules[module] ?? Infinity;
  if (from === "shell" && to === "shell") return checkShellImport(file, target);
  if (posix.dirname(file) === "cli" || from === to || layerOf(to) < layerOf(from)) return undefined;
  // `zoon at` is the shell, run on the data of an earlier time.
  if (from === "data/at" && to === "shell") return undefined;
  return `cli/${from} imports cli/${to}: move what both need into a module of cli/lib/ below them`;
}

/** Checks an import inside cli/shell/. */
function checkShellImport(file: string, target: string): string | undefined {
  const [from, to] = [file, target].map((path) => posix.dirname(path).split("/").at(2));
  const unknown = [from, to].find((folder) => folder !== undefined && !(folder in shellFolders));
  if (unknown !== undefined) {
    return `cli/shell/${unknown}/ has no layer; known: ${Object.keys(shellFolders).join(" ")}`;
  }
  const layerOf = (folder?: string) => folder === undefined ? Infinity : shellFolders[folder];
  if (from === to || layerOf(to) < layerOf(from)) return undefined;
  const place = (folder: string) => `cli/shell/${folder} (layer ${shellFolders[folder]})`;
  return `${place(from!)} imports ${to === undefined ? target : place(to)}: imports point down`;
}

/** What `deno info --json` prints. */
interface ModuleGraph {
  readonly modules: readonly {
    readonly specifier: string;
    readonly dependencies?: readonly {
      readonly specifier: string;
      readonly code?: ResolvedImport;
      readonly type?: ResolvedImport;
    }[];
  }[];
}

interface ResolvedImport {
  readonly specifier?: string;
  readonly span: { readonly start: { readonly line: number } };
}

/** Reads the imports of all files that have a layer. */
function readImports(): Imports {
  const files = ["src", "cli"].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((name) => /\.tsx?$/.test(name)).map((name) => posix.join(folder, name.replaceAll("\\", "/")))
  ).concat(entryPoints);
  const home = `${pathToFileURL(root).href}/`;
  const urlOf = (file: string) => home + encodeURI(file);
  using temporary = mkdtempDisposableSync(join(tmpdir(), "zoon-layers-"));
  const all = join(temporary.path, "all.ts");
  writeFileSync(all, files.map((file) => `import "${urlOf(file)}";\n`).join(""));
  const text = execFileSync(bin("deno"), ["info", "--json", all], {
    cwd: root,
    encoding: "utf8",
    maxBuffer: 2 ** 28,
  });
  const { modules } = JSON.parse(text) as ModuleGraph;
  const known = new Map(modules.map((module) => [module.specifier, module]));
  const pathOf = (url: string | undefined) =>
    url?.startsWith(home) && known.has(url) ? decodeURI(url.slice(home.length)) : undefined;
  return new Map(files.map((file) => [
    file,
    (known.get(urlOf(file))?.dependencies ?? []).map(({ specifier, code, type }) => {
      const found = (code ?? type)!;
      return { specifier, target: pathOf(found.specifier), line: found.span.start.line + 1 };
    }),
  ]));
}

if (import.meta.main) {
  const { values } = parseArgs({ options: { help: { type: "boolean", short: "h", default: false } } });
  if (values.help) {
    const byLayer = Map.groupBy(Object.keys(layers), (folder) => layers[folder]);
    const list = [...byLayer].map(([layer, folders]) => `  ${layer}  ${folders.join("  ")}`).reverse();
    console.log(`Usage: bun scripts/layers.ts

Checks that imports in src/, cli/ and the package's entry points point to a lower layer or stay in their folder,
also between the folders of cli/shell/, that commands import nothing from each other, and that no layer below
src/io/ imports modules of the runtime. Prints FILE:LINE: what is wrong.

${list.join("\n")}

Exit code: 0 no violations, 1 violations.
Example: bun scripts/layers.ts`);
    process.exit(0);
  }
  const imports = readImports();
  const violations = checkImports(imports);
  for (const { file, line, message } of violations) console.error(`${file}:${line}: ${message}`);
  console.log(`${imports.size} files, ${violations.length} violations`);
  process.exit(violations.length === 0 ? 0 : 1);
}
