/**
 * Reads the declarations that the compiler makes for the npm package. They have the exact signatures and the
 * comments, and a fixed layout: each statement begins a line, and members are indented by four blanks.
 */
import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, readdirSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { root, tsc } from "../packaging/repository.ts";

/** A statement or a member. */
export interface Declaration {
  /** Without the marks of a comment. */
  readonly comment: string;
  readonly code: string;
  /** Path of its source, from the root. */
  readonly file: string;
}

/** The statements of each source file, by its path from the root. */
export type Modules = ReadonlyMap<string, readonly Declaration[]>;

/** @throws {Error} If the compiler fails. */
export function readModules(): Modules {
  using temporary = mkdtempDisposableSync(join(tmpdir(), "zoon-declarations-"));
  const out = temporary.path;
  const flags = ["--declaration", "--emitDeclarationOnly", "--noCheck", "--outDir", out];
  const run = spawnSync(process.execPath, [tsc, "--project", join(root, "packaging", "npm"), ...flags]);
  if (run.status !== 0) throw new Error(`tsc failed: ${run.error?.message ?? run.stdout}`);
  const names = readdirSync(out, { recursive: true, encoding: "utf8" }).filter((name) =>
    name.endsWith(".d.ts")
  );
  return new Map(names.map((name) => {
    const file = name.replace(/\.d\.ts$/, ".ts");
    return [file, split(readFileSync(join(out, name), "utf8"), file)];
  }));
}

const docComment = /\/\*\*((?:(?!\*\/)[^])*)\*\/\n/.source;
/** A class or an interface ends at its closing brace. */
const withMembers = /[a-z ]*\b(?:class|interface) [^]*?^\}$/.source;
/** Anything else ends at the first semicolon outside of indented lines and comments. */
const withSemicolon = /(?:.*\n)*?(?! [ *]|\/\*).*;$/.source;
const statement = new RegExp(`^(?:${docComment})?(?=[^\\s/])(${withMembers}|${withSemicolon})`, "gm");

function split(text: string, file: string): Declaration[] {
  return [...text.matchAll(statement)].map(([, comment = "", code]) => ({
    comment: comment.replace(/^ \* ?/gm, "").trim(),
    code: code.replace(
      /^(?:export )?(?:declare )?(?=(?:abstract )?(?:class|interface|function|const|type) \w)/,
      "",
    ),
    file,
  }));
}

/** @returns Undefined for an import or a list of exports. */
export function nameOf({ code }: Declaration): string | undefined {
  return /^(?:abstract )?(?:class|interface|function|const|type) (\w+)/.exec(code)?.[1];
}

/** @returns The members of a class or an interface; null for anything else. */
export function membersOf({ code, file }: Declaration): Declaration[] | null {
  if (!/^(?:abstract )?(?:class|interface) /.test(code)) return null;
  return split(code.split("\n").slice(1, -1).join("\n").replace(/^ {4}/gm, ""), file);
}

/** @returns All that a module exports, in its order. */
export function exportsOf(modules: Modules, file: string): Declaration[] {
  return modules.get(file)!.flatMap((each) => {
    if (nameOf(each) !== undefined) return [each];
    const link = each.code.startsWith("export") ? linkOf(each) : null;
    if (link === null) return [];
    return link.names?.flatMap((name) => lookUp(modules, link.file, name)) ?? exportsOf(modules, link.file);
  });
}

/** @returns What a name means in a module. Nothing if it comes from the runtime, as `Promise` does. */
export function lookUp(modules: Modules, file: string, name: string): Declaration[] {
  const statements = modules.get(file)!;
  const own = statements.filter((each) => nameOf(each) === name);
  const link = statements.map(linkOf).find((each) => each?.names?.includes(name));
  return own.length > 0 || !link ? own : lookUp(modules, link.file, name);
}

/** @returns The source and the names of an import or an export; no names for `*`. */
function linkOf({ code, file }: Declaration): { file: string; names: string[] | undefined } | null {
  const match = /^(?:import|export) (?:type )?(?:\{(.*)\}|\*) from "(\..*)"/.exec(code);
  if (match === null) return null;
  return { file: join(dirname(file), match[2]), names: match[1]?.match(/\b(?!type\b)\w+/g) ?? undefined };
}
