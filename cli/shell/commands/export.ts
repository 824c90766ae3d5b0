import { statSync } from "node:fs";
import { sep } from "node:path";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { fileReason } from "../../lib/kit/files/file_reason.ts";
import { replaceFile } from "../../lib/kit/files/replace_file.ts";
import { isOpenAcl } from "../../lib/kit/text/acl_text.ts";
import { counted, grouped } from "../../lib/kit/text/quantities.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { findQuotas } from "../../lib/subtrees/find_quotas.ts";
import { countChildren, isHidden, placeIn, type ZnodeContent } from "../../lib/subtrees/subtree.ts";
import { lastingZnodes } from "../../lib/subtrees/subtree_copy.ts";
import { type Answer, defineCommand, type Shell } from "../shell_command.ts";
import { hiddenAclText, noteEphemerals, noteQuotas, readWithProgress } from "./copy.ts";

/** Names that a note lists. */
const namedMax = 3;

/** Not in Apache's shell. */
export const exportCommand = defineCommand({
  name: "export",
  family: "znodes",
  usage: "[--delete] path [file | directory/]",
  about: "Write a subtree as JSON, or as a directory of files",
  flags: { delete: { about: "Delete the files of the directory that the subtree lacks" } },
  operands: [
    { name: "path", kind: "path" },
    { name: "file", kind: "text", optional: true },
  ],
  details:
    "Without a file the JSON goes to standard output. A name that ends in / or is a directory gets a file for each znode, " +
    "in Solr's layout, without ACLs and names that begin with a dot. Ephemeral znodes and quotas are left out. " +
    "Apache's servers do not report which znodes are containers or have a TTL, so that is missing in exports from them.",
  examples: ["export /app app.json", "export /configs/books conf/"],
  check(call) {
    if (call.flags.delete && !namesDirectory(call.text(1))) {
      throw wrongUsage("--delete is for an export to a directory; end its name with /");
    }
  },
  dryRun(call, shell) {
    if (!["", "-"].includes(call.text(1))) shell.willWrite(call.text(1));
  },
  async run(call, shell): Promise<Answer> {
    const [path, file] = [call.text(0), call.text(1)];
    const { client } = shell;
    const all = await readWithProgress(client, path, shell);
    // Sorted, so that two exports can be compared line by line.
    const nodes = lastingZnodes(all).sort((one, other) => one.relativePath < other.relativePath ? -1 : 1);
    if (nodes.length === 0) throw failure(`${path} is ephemeral and cannot be exported`, { path });
    noteEphemerals(all.length - nodes.length, shell);
    noteQuotas(path, await findQuotas(client, path), shell);
    if (namesDirectory(file)) {
      const exported = await exportDirectory(path, nodes, file, call.flags.delete, shell);
      return { text: null, json: () => ({ path, file, exported }) };
    }
    // Loaded at the first use, as its schemas make the start of every command slower.
    const text = (await import("../../lib/subtrees/subtree_json.ts")).subtreeToJson(path, nodes);
    const incomplete = hiddenAclText(path, nodes) ?? undefined;
    if (file === "" || file === "-") return { text, json: () => JSON.parse(text), incomplete };
    try {
      // An ACL holds hashes of passwords, and data may be secret.
      replaceFile(file, `${text}\n`, 0o600);
    } catch (error) {
      throw failure(`Cannot write ${file}: ${fileReason(error)}`);
    }
    return { text: null, json: () => ({ path, file, exported: nodes.length }), incomplete };
  },
});

/** True if an operand ends in a slash, or is a directory. */
export function namesDirectory(file: string): boolean {
  if (file.endsWith("/") || file.endsWith(sep)) return true;
  try {
    return file !== "-" && statSync(file).isDirectory();
  } catch {
    // Reading or writing it as a file reports the problem.
    return false;
  }
}

/** @returns Such as `a, b, c and 2 more`. */
export function listSome(names: readonly string[]): string {
  const more = names.length - namedMax;
  return names.slice(0, namedMax).map(showText).join(", ") + (more > 0 ? ` and ${grouped(more)} more` : "");
}

/** Writes the files, and says what they lack. @returns The number of znodes in the directory. */
async function exportDirectory(
  root: string,
  nodes: readonly ZnodeContent[],
  directory: string,
  deleteOthers: boolean,
  shell: Shell,
): Promise<number> {
  const { writeDirectory } = await import("../../lib/subtrees/subtree_directory.ts");
  const visible = nodes.filter(({ relativePath }) => !isHidden(relativePath));
  const progress = shell.progress();
  const onProgress = (count: number) => progress.update(() => `${counted(count, "file")} written`);
  await writeDirectory(directory, root, visible, { deleteOthers, signal: shell.signal, onProgress });
  const listPaths = (some: readonly ZnodeContent[]) =>
    listSome(some.map(({ relativePath }) => placeIn(root, relativePath)));
  const note = (what: string, lost: readonly ZnodeContent[]) => {
    if (lost.length > 0) {
      shell.warn(`Only JSON keeps ${what}. The directory lacks those of ${listPaths(lost)}`);
    }
  };
  const children = countChildren(visible);
  const numbered = countChildren(visible.filter(({ relativePath }) => /\d{10}$/.test(relativePath)));
  const mayBeQueue = ({ relativePath: path }: ZnodeContent) => numbered.has(path) || !children.has(path);
  const hidden = nodes.filter(({ relativePath }) => isHidden(relativePath));
  if (hidden.length > 0) {
    shell.warn(`Only JSON keeps names that begin with a dot. Left out: ${listPaths(hidden)}`);
  }
  note("ACLs", visible.filter(({ acl }) => !isOpenAcl(acl)));
  note("containers and TTLs", visible.filter(({ kind = "persistent" }) => kind !== "persistent"));
  note("sequence counters", visible.filter((node) => node.sequence !== undefined && mayBeQueue(node)));
  const folded = Map.groupBy(visible, ({ relativePath }) => relativePath.normalize().toLowerCase());
  const alike = [...folded.values()].filter(({ length }) => length > 1).flat();
  if (alike.length > 0) shell.warn(`On macOS or Windows these names would collide: ${listPaths(alike)}`);
  return visible.length;
}
