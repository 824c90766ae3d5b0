import { statSync } from "node:fs";
import { sep } from "node:path";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import { replaceFile } from "../../lib/kit/files/replace_file.ts";
import { isOpenAcl } from "../../lib/kit/text/acl_text.ts";
import { formatCount } from "../../lib/kit/text/quantities.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { findQuotas } from "../../lib/subtrees/find_quotas.ts";
import {
  formatShortList,
  formatStep,
  stepsToJson,
  summarizeSteps,
} from "../../lib/subtrees/plans/plan_text.ts";
import { findNumberedParents } from "../../lib/subtrees/sequence_counters.ts";
import { isHidden, joinSubtreePath, type ZnodeContent } from "../../lib/subtrees/subtree.ts";
import { dropEphemerals } from "../../lib/subtrees/subtree_copy.ts";
import {
  describeHiddenAcl,
  describeSkippedEphemerals,
  describeSkippedQuotas,
} from "../../lib/subtrees/transfer.ts";
import type { Call, FlagTable } from "../call/command_syntax.ts";
import { type Answer, defineCommand, type Shell } from "../session/shell_command.ts";
import { compressedFormats } from "./compressed_files.ts";
import { readWithProgress } from "./copy.ts";
import { loadPlanId, printDryRunNotice, reportChanges, reviewFlags } from "./plan_report.ts";

const flags = {
  delete: { about: "Delete files in the directory that are not in the subtree" },
  ...reviewFlags,
} as const satisfies FlagTable;

/** Not in Apache's shell. */
export const exportCommand = defineCommand({
  name: "export",
  family: "znodes",
  usage: "[--delete] [--dry-run] [--plan id] path [file | directory/]",
  about: "Write a subtree as JSON, or as a directory of files",
  flags,
  operands: [
    { name: "path", kind: "path" },
    { name: "file", kind: "text", optional: true },
  ],
  details:
    "Without a file the JSON goes to standard output. If the name ends in / or is a directory, each znode becomes a file " +
    "in Solr's layout; ACLs and names that begin with a dot are skipped. Ephemeral znodes and quotas are left out. " +
    "As a safeguard, --delete fails if the exported znode has no children, " +
    "and needs --plan if the directory would lose most of its top-level names. " +
    "Apache's servers do not report which znodes are containers or have a TTL, so exports from those servers lack this information.",
  examples: [
    "export /app app.json",
    "export /configs/books conf/",
    "export --delete --dry-run /configs/books conf/",
  ],
  check(call) {
    const flag = (["delete", "dry-run", "plan"] as const).find((name) =>
      (call.flags[name] ?? false) !== false
    );
    if (flag !== undefined && !isDirectoryOperand(call.text(1))) {
      throw wrongUsage(`--${flag} applies only when exporting to a directory; end the directory name with /`);
    }
  },
  dryRun(call, shell) {
    if (!["", "-"].includes(call.text(1)) && !call.flags["dry-run"]) shell.willWrite(call.text(1));
  },
  async run(call, shell): Promise<Answer> {
    const [path, file] = [call.text(0), call.text(1)];
    const { client } = shell;
    if (call.flags["dry-run"]) printDryRunNotice(shell);
    const all = await readWithProgress(client, path, shell);
    // Sorted, so that two exports can be compared line by line.
    const nodes = dropEphemerals(all).sort((one, other) => one.relativePath < other.relativePath ? -1 : 1);
    if (nodes.length === 0) throw failure(`${path} is ephemeral and cannot be exported`, { path });
    for (const warning of describeSkippedEphemerals(all.length - nodes.length)) shell.warn(warning);
    for (const warning of describeSkippedQuotas(client, path, await findQuotas(client, path))) {
      shell.warn(warning);
    }
    if (isDirectoryOperand(file)) return await exportDirectory(call, nodes, shell);
    // Imported lazily, because its schemas would slow down the start of every command.
    const { subtreeToJson } = await import("../../lib/subtrees/subtree_json.ts");
    const text = subtreeToJson(path, nodes, client.chroot);
    const incomplete = describeHiddenAcl(path, nodes) ?? undefined;
    if (file === "" || file === "-") return { text, json: () => JSON.parse(text), incomplete };
    try {
      // An ACL holds hashes of passwords, and data may be secret.
      replaceFile(file, `${text}\n`, 0o600);
    } catch (error) {
      throw failure(`Cannot write ${file}: ${describeFileError(error)}`);
    }
    warnOfCompressedName(path, file, shell);
    return { text: null, json: () => ({ path, file, exported: nodes.length }), incomplete };
  },
});

function warnOfCompressedName(path: string, file: string, shell: Shell): void {
  const format = compressedFormats.find(({ suffix }) => suffix.test(file));
  if (format === undefined) return;
  shell.warn(
    `${file} holds plain JSON, since export does not compress. For a compressed file, export into a pipe: ` +
      `zoon shell … export ${quoteForShell(path)} | ${format.pack} > ${quoteForShell(file)}`,
  );
}

/** True if an operand ends in a slash, or is a directory. */
export function isDirectoryOperand(file: string): boolean {
  if (file.endsWith("/") || file.endsWith(sep)) return true;
  try {
    return file !== "-" && statSync(file).isDirectory();
  } catch {
    // The error is reported later, when the path is read or written as a file.
    return false;
  }
}

async function exportDirectory(
  call: Call<typeof flags>,
  nodes: readonly ZnodeContent[],
  shell: Shell,
): Promise<Answer> {
  const { identifyDirectoryPlan, planDirectory, writeDirectory } = await import(
    "../../lib/subtrees/export_directory.ts"
  );
  const { formatPlanId, requireMatchingPlanId: requireReviewed } = await loadPlanId();
  const [path, file] = [call.text(0), call.text(1)];
  const visible = nodes.filter(({ relativePath }) => !isHidden(relativePath));
  const progress = shell.progress();
  const makeOptions = (done: string) => ({
    signal: shell.signal,
    onProgress: (count: number) => progress.update(() => `${formatCount(count, "file")} ${done}`),
  });
  const plan = await planDirectory(file, path, visible, {
    ...makeOptions("compared"),
    deleteOthers: call.flags.delete,
    isReviewed: call.flags["dry-run"] || call.flags.plan !== undefined,
  });
  requireReviewed(call.flags.plan, () => identifyDirectoryPlan(plan));
  warnOfLosses(path, nodes, visible, shell);
  const json = () => ({ path, file, exported: visible.length, changes: stepsToJson(plan.changes).changes });
  if (!call.flags["dry-run"]) {
    await reportChanges(
      shell,
      (report) =>
        writeDirectory(plan, { ...makeOptions("written"), onDone: (changes) => report.add(changes) }),
    );
    return { text: null, json };
  }
  const id = identifyDirectoryPlan(plan);
  if (!call.json) await shell.printAll(plan.changes.map((change) => `${formatStep(change, "planned")}\n`));
  return {
    text: `${formatPlanId(id)}\n${summarizeSteps(plan.changes, "planned")}`,
    json: () => ({ ...json(), dryRun: true, plan: id }),
  };
}

/** Warns about everything that an export to a directory loses. */
function warnOfLosses(
  root: string,
  nodes: readonly ZnodeContent[],
  visible: readonly ZnodeContent[],
  shell: Shell,
): void {
  const listPaths = (some: readonly ZnodeContent[]) =>
    formatShortList(some.map(({ relativePath }) => joinSubtreePath(root, relativePath)));
  const note = (what: string, lost: readonly ZnodeContent[]) => {
    if (lost.length > 0) {
      shell.warn(`Only JSON keeps ${what}. The directory omits them for ${listPaths(lost)}`);
    }
  };
  const numbered = findNumberedParents(visible);
  const hidden = nodes.filter(({ relativePath }) => isHidden(relativePath));
  if (hidden.length > 0) {
    shell.warn(`Only JSON keeps names that begin with a dot. Left out: ${listPaths(hidden)}`);
  }
  note("ACLs", visible.filter(({ acl }) => !isOpenAcl(acl)));
  note("containers and TTLs", visible.filter(({ kind = "persistent" }) => kind !== "persistent"));
  note("sequence counters", visible.filter(({ relativePath }) => numbered.has(relativePath)));
  const folded = Map.groupBy(visible, ({ relativePath }) => relativePath.normalize().toLowerCase());
  const alike = [...folded.values()].filter(({ length }) => length > 1).flat();
  if (alike.length > 0) shell.warn(`On macOS or Windows these names would collide: ${listPaths(alike)}`);
}
