/** Asks the type checker which fields of `ServerConfig` are read. A search by name finds their namesakes. */
import { join } from "node:path";
import * as ts from "typescript/ast";
import { API, type Checker, type Symbol, type Type } from "typescript/async";
import { root } from "../../../packaging/repository.ts";

export interface ConfigField {
  /** Such as `storage.purge.intervalMs`. */
  readonly path: string;
  /** True if code outside of `src/config/` reads it. */
  readonly isRead: boolean;
}

/** Parts of the configuration that are also read as a type of another file. */
const passedTo: Readonly<Record<string, string>> = {
  "limits.multiRead": "src/pipeline/op.ts",
  "ensemble": "src/consensus/election_host.ts",
  "ensemble.sasl.kerberos": "src/io/kerberos/gssapi.ts",
};

const isProduct = (file: string) => /^(?:src|cli)\//.test(file.slice(root.length + 1));
const isConfig = (file: string) => file.slice(root.length + 1).startsWith("src/config/");
const listDeclarations = (symbol?: Symbol) =>
  symbol?.declarations.map(({ path, index }) => `${path}:${index}`) ?? [];

export async function listConfigFields(): Promise<ConfigField[]> {
  await using api = new API({ cwd: root });
  const snapshot = await api.createSnapshot({ openProjects: [join(root, "tsconfig.json")] });
  const [{ program, checker }] = snapshot.getProjects();
  const module = await checker.getSymbolAtLocation(
    (await program.getSourceFile(join(root, "src/config/server_config.ts")))!,
  );
  const config = await checker.getMemberInModuleExports(module!, "ServerConfig");
  const fields = await listFields(checker, await checker.getDeclaredTypeOfSymbol(config!), "");
  const names = new Set(fields.map(([, { name }]) => name));
  const reads = new Set<string>();
  for (const file of await program.getSourceFileNames()) {
    if (!isProduct(file) || isConfig(file)) continue;
    for (const [owner, name] of findReads((await program.getSourceFile(file))!, names, [])) {
      const type = await checker.getNonNullableType((await checker.getTypeAtLocation(owner))!);
      const field = await checker.getPropertyOfType(type!, name);
      for (const each of listDeclarations(field)) reads.add(each);
      for (const { path } of field?.declarations ?? []) reads.add(`${path.slice(root.length + 1)}:${name}`);
    }
  }
  return fields.map(([path, field]) => ({
    path,
    isRead: [...listDeclarations(field), `${passedTo[path.replace(/\.\w+$/, "")]}:${field.name}`]
      .some((each) => reads.has(each)),
  }));
}

/** @returns The fields that `src/config/` declares for a type, and for the types of these fields. */
async function listFields(checker: Checker, type: Type, prefix: string): Promise<[string, Symbol][]> {
  const fields: [string, Symbol][] = [];
  for (const field of await checker.getPropertiesOfType((await checker.getNonNullableType(type))!)) {
    if (!field.declarations.some(({ path }) => isConfig(path))) continue;
    const path = `${prefix}${field.name}`;
    fields.push(
      [path, field],
      ...await listFields(checker, (await checker.getTypeOfSymbol(field))!, `${path}.`),
    );
  }
  return fields;
}

type Read = readonly [owner: ts.Node, name: string];

/** Finds `owner.name` and `{ name } = owner`. */
function findReads(node: ts.Node, names: ReadonlySet<string>, reads: Read[]): Read[] {
  const add = (owner: ts.Node, name?: ts.Node) => {
    if (name !== undefined && ts.isIdentifier(name) && names.has(name.text)) reads.push([owner, name.text]);
  };
  if (ts.isPropertyAccessExpression(node)) add(node.expression, node.name);
  if (ts.isObjectBindingPattern(node)) {
    for (const each of node.elements) add(node, each.propertyName ?? each.name);
  }
  node.forEachChild((child) => void findReads(child, names, reads));
  return reads;
}
