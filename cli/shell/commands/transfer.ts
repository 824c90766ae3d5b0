import { decodeText } from "../../../src/base/text.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { type Answer, defineCommand } from "../shell_command.ts";
import { findQuotas } from "../../lib/subtrees/find_quotas.ts";
import { lastingZnodes } from "../../lib/subtrees/subtree_copy.ts";
import { mergeSubtree } from "../../lib/subtrees/subtree_merge.ts";
import { ifDifferentFlag } from "../operands.ts";
import { createWithProgress, hiddenAclText, noteEphemerals, noteQuotas, readWithProgress } from "./copy.ts";
import { replaceFile } from "../../lib/kit/files/replace_file.ts";
import { fileReason } from "../../lib/kit/files/file_reason.ts";

/** Loaded at the first use, as its schemas make the start of every command slower. */
const subtreeJson = () => import("../../lib/subtrees/subtree_json.ts");

/** Not in Apache's shell. */
export const exportCommand = defineCommand({
  name: "export",
  family: "znodes",
  usage: "path [file]",
  about: "Write a subtree as JSON",
  operands: [
    { name: "path", kind: "path" },
    { name: "file", kind: "text", optional: true },
  ],
  details:
    "Without a file it goes to standard output. Ephemeral znodes and quotas are left out. Apache's servers do not report " +
    "which znodes are containers or have a TTL, so that is missing in exports from them.",
  examples: ["export /app app.json"],
  dryRun(call, shell) {
    if (!["", "-"].includes(call.text(1))) shell.willWrite(call.text(1));
  },
  async run(call, shell): Promise<Answer> {
    const path = call.text(0);
    const { client } = shell;
    const all = await readWithProgress(client, path, shell);
    // Sorted, so that two exports can be compared line by line.
    const nodes = lastingZnodes(all)
      .sort((one, other) => one.relativePath < other.relativePath ? -1 : 1);
    if (nodes.length === 0) throw failure(`${path} is ephemeral and cannot be exported`, { path });
    const text = (await subtreeJson()).subtreeToJson(path, nodes);
    const file = call.text(1);
    noteEphemerals(all.length - nodes.length, shell);
    noteQuotas(path, await findQuotas(client, path), shell);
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

/** Not in Apache's shell. */
export const importCommand = defineCommand({
  name: "import",
  family: "znodes",
  usage: "[-f [--if-different]] path [file]",
  about: "Create a subtree from JSON that export wrote",
  flags: {
    force: { short: "f", about: "Replace the data of znodes that exist" },
    ...ifDifferentFlag,
  },
  operands: [
    { name: "path", kind: "path" },
    { name: "file", kind: "text", optional: true },
  ],
  details:
    "Without a file it reads standard input. Without -f the path must not exist; with -f what exists keeps its ACL, " +
    "and znodes that are not in the file stay.",
  examples: ["import /app app.json", "import -f --if-different /app app.json"],
  check({ flags }) {
    if (flags["if-different"] && !flags.force) {
      throw wrongUsage("--if-different needs -f, since only that replaces data");
    }
  },
  // It connects after it has read the file, which may take long.
  needsSession: false,
  async dryRun(call, shell) {
    const bytes = await shell.peekInput(call.text(1) || "-");
    if (bytes !== null) (await subtreeJson()).subtreeFromJson(decodeText(bytes));
  },
  async run(call, shell): Promise<Answer> {
    const path = call.text(0);
    const nodes = (await subtreeJson()).subtreeFromJson(
      decodeText(await shell.readInput(call.text(1) || "-")),
    );
    await shell.connect();
    const { client } = shell;
    if (!call.flags.force) {
      await createWithProgress(client, path, nodes, shell);
      return { text: null, json: () => ({ path, created: nodes.length, replaced: 0 }) };
    }
    const options = { ifDifferent: call.flags["if-different"], signal: shell.signal };
    const { created, replaced, losses } = await mergeSubtree(client, path, nodes, options);
    for (const loss of losses) shell.warn(loss);
    return { text: null, json: () => ({ path, created, replaced }) };
  },
});
