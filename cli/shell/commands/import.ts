import { BadArgumentsError, InvalidAclError, MultiError, NodeExistsError, ZkError } from "../../../mod.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { inputBytesMax } from "../../../src/io/disk/read_input.ts";
import { parentPath } from "../../../src/protocol/path.ts";
import { explainRefusal } from "../../lib/connect/explain_refusal.ts";
import { describeFailure } from "../../lib/kit/error_text.ts";
import { CliError, ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import type { Interruption } from "../../lib/kit/process/interruption.ts";
import { isReservedPath } from "../../lib/kit/reserved_paths.ts";
import { formatCount, groupDigits } from "../../lib/kit/text/quantities.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { explainRejectedAcl } from "../../lib/subtrees/inherited_acl.ts";
import { ApplyError, applyPlan, joinTransaction } from "../../lib/subtrees/plans/apply_plan.ts";
import { explainApply } from "../../lib/subtrees/plans/explain_apply.ts";
import { type Change, checkPlan, isDrift, isWrite, type Plan } from "../../lib/subtrees/plans/plan.ts";
import { planChanges, type PlanOptions } from "../../lib/subtrees/plans/plan_changes.ts";
import {
  type ApplyReport,
  formatShortList,
  type Step,
  stepsToJson,
  summarizeSteps,
} from "../../lib/subtrees/plans/plan_text.ts";
import { describeLowQueues } from "../../lib/subtrees/sequence_counters.ts";
import type { ZnodeContent } from "../../lib/subtrees/subtree.ts";
import type { Call, FlagTable } from "../call/command_syntax.ts";
import { ifDifferentFlag, isStreamName } from "../call/operands.ts";
import { type Answer, defineCommand, type Shell } from "../session/shell_command.ts";
import { compressedFormats } from "./compressed_files.ts";
import { isDirectoryOperand } from "./export.ts";
import {
  loadPlanId,
  makeApplyOptions,
  printDryRunNotice,
  reportChanges,
  reviewFlags,
} from "./plan_report.ts";

/** These modules are imported lazily, because they would slow down the start of every command. */
const loadJson = () => import("../../lib/subtrees/subtree_json.ts");
const loadDirectory = () => import("../../lib/subtrees/subtree_directory.ts");
const loadPlanText = () => import("../../lib/subtrees/plans/show_plan.ts");

const flags = {
  force: { short: "f", about: "Replace the data of znodes that exist" },
  ...ifDifferentFlag,
  delete: { about: "Also delete znodes that are not in the source" },
  acls: { about: "Also replace the ACLs that differ from the JSON" },
  "no-acls": { about: "Do not compare ACLs (for ACLs that are managed elsewhere)" },
  ...reviewFlags,
  "show-data": { about: "With --dry-run: also print data that is not world-readable" },
  "exit-code": { about: "With --dry-run: exit with 1 if anything differs, and with 3 if it cannot tell" },
} as const satisfies FlagTable;

type ImportCall = Call<typeof flags>;

interface Source {
  /** The znodes, with parents before their children. */
  readonly znodes: readonly ZnodeContent[];
  /** The path that was exported. A directory has none. */
  readonly path?: string;
  readonly chroot?: string;
  readonly isDirectory: boolean;
}

/** Not in Apache's shell. */
export const importCommand = defineCommand({
  name: "import",
  family: "znodes",
  usage:
    "[-f [--if-different] [--delete] [--acls]] [--no-acls] [--dry-run [--exit-code] [--show-data]] [--plan id] path [file | directory/]",
  about: "Import a subtree from an exported JSON file or directory",
  flags,
  operands: [
    { name: "path", kind: "path" },
    { name: "file", kind: "text", optional: true },
  ],
  details:
    "Without a file it reads standard input. Without -f the path must not exist. With -f, existing znodes keep their ACLs, " +
    "and an ACL that differs from the JSON counts as a difference. " +
    "Up to 1 MB of changes are sent as one transaction, which writes nothing if another client changes a znode meanwhile. " +
    "--delete spares ephemeral znodes and /zookeeper, and refuses an empty source. At / it deletes top-level znodes only for a copy of /. " +
    "Without --acls or --no-acls, it refuses to make data readable that the JSON or an existing parent protects. Hidden files are skipped. " +
    "From a directory, and with --no-acls, a new znode without an ACL in the source gets its parent's ACL.",
  examples: [
    "import /app app.json",
    "import -f --delete --dry-run /configs/books conf/",
    "import -f --delete --plan 3f9a61c07be2 /configs/books conf/",
  ],
  check({ flags }) {
    if (flags["if-different"] && !flags.force) {
      throw wrongUsage("--if-different needs -f, which allows replacing data");
    }
    if (flags.delete && !flags.force) {
      throw wrongUsage("--delete needs -f, which allows changing existing znodes");
    }
    if (flags.acls && !flags.force) {
      throw wrongUsage("--acls needs -f, which allows changing existing znodes");
    }
    if (flags.acls && flags["no-acls"]) throw wrongUsage("--acls and --no-acls cannot be combined");
    for (const flag of ["exit-code", "show-data"] as const) {
      if (flags[flag] && !flags["dry-run"]) throw wrongUsage(`--${flag} needs --dry-run`);
    }
  },
  // Reading the source may take a long time, so the command connects only afterwards.
  needsSession: false,
  async dryRun(call, shell) {
    const file = call.text(1) || "-";
    if (isDirectoryOperand(file)) {
      if (shell.isSettled(file)) await (await loadDirectory()).readDirectory(file, { signal: shell.signal });
      return;
    }
    const bytes = await shell.peekInput(file, inputBytesMax.export);
    if (bytes !== null) await parseExport(file, bytes);
  },
  async run(call, shell): Promise<Answer> {
    const { interruption } = shell;
    const source = await readSource(call, shell);
    if (call.flags["dry-run"]) return await showPlan(call, source, shell);
    await shell.connect();
    return await applyAndReport(
      call,
      shell,
      (report) => writePlan(call, source, report, shell, interruption),
    );
  },
  inTransaction: {
    without: ["dry-run", "acls"],
    async join(call, pending, shell) {
      const { interruption } = shell;
      const plan = await makePlan(call, await readSource(call, shell), shell, { pending });
      const finish = await joinTransaction(shell.client, plan, pending);
      interruption.deferInterrupt();
      return () =>
        applyAndReport(
          call,
          shell,
          (report) =>
            finish(makeApplyOptions(report, plan.changes.filter(isWrite).length, shell, interruption))
              .catch(async (error: unknown) => {
                throw error instanceof ApplyError
                  ? await explainStoppedImport(call, error, [], shell)
                  : error;
              }),
        );
    },
  },
});

/** @throws {CliError} If the bytes are not the JSON of an export. */
async function parseExport(file: string, bytes: Uint8Array): Promise<Source> {
  const start = bytes.subarray(0, 6).toHex();
  const unpack = compressedFormats.find(({ firstBytesHex }) => start.startsWith(firstBytesHex))?.unpack;
  if (unpack === undefined) return { ...(await loadJson()).subtreeFromJson(bytes), isDirectory: false };
  const [source, name] = isStreamName(file) ? ["The input", "FILE"] : [file, quoteForShell(file)];
  throw wrongUsage(
    `${source} is compressed. Unpack it into a pipe, and write - as the file: ` +
      `${unpack} ${name} | zoon shell … import … -`,
  );
}

async function readSource(call: ImportCall, shell: Shell): Promise<Source> {
  const file = call.text(1) || "-";
  if (!isDirectoryOperand(file)) {
    return await parseExport(file, await shell.readInput(file, inputBytesMax.export));
  }
  if (call.flags.acls) throw wrongUsage("--acls needs JSON, since a directory has no ACLs");
  const progress = shell.progress();
  const onProgress = (count: number) => progress.update(() => `${formatCount(count, "file")} read`);
  const { znodes, hidden } = await (await loadDirectory()).readDirectory(file, {
    signal: shell.signal,
    onProgress,
  });
  if (hidden.length > 0) shell.warn(`Hidden files were skipped: ${formatShortList(hidden)}`);
  return { znodes, isDirectory: true };
}

/** Plans the import, and warns of what it skips. @throws {CliError} @throws {ZkError} */
async function makePlan(
  call: ImportCall,
  source: Source,
  shell: Shell,
  more: Partial<PlanOptions> = {},
): Promise<Plan> {
  const path = call.text(0);
  if (call.flags.delete && isReservedPath(withChroot(shell.client.chroot, path))) {
    throw wrongUsage(`${path} belongs to the servers, and --delete never touches it`);
  }
  const plan = await planAgainstTarget(call, source, shell, more).catch((error: unknown) => {
    throw error instanceof NodeExistsError ? alreadyExistsError(path) : error;
  });
  const reviewed = call.flags.plan;
  if (reviewed !== undefined) {
    const { requireMatchingPlanId: requireReviewed, identifyPlan } = await loadPlanId();
    requireReviewed(reviewed, () => identifyPlan(plan));
  }
  for (const warning of plan.warnings) shell.warn(warning);
  return plan;
}

function planAgainstTarget(
  call: ImportCall,
  source: Source,
  shell: Shell,
  more: Partial<PlanOptions>,
): Promise<Plan> {
  const { force, "if-different": ifDifferent, acls, "no-acls": noAcls } = call.flags;
  const progress = shell.progress();
  return planChanges(shell.client, call.text(0), source.znodes, {
    existing: !force ? "refuse" : ifDifferent ? "update" : "rewrite",
    acls: source.isDirectory || noAcls ? "inherit" : acls ? "replace" : "compare",
    deleteOthers: call.flags.delete,
    isDirectory: source.isDirectory,
    sourcePath: source.path && withChroot(source.chroot ?? "", source.path),
    refusesLockout: true,
    signal: shell.signal,
    onCompared: (count) => progress.update(() => `${formatCount(count, "znode")} compared`),
    ...more,
  });
}

function alreadyExistsError(path: string): CliError {
  return failure("import -f writes into it, and --dry-run shows what that would change", {
    code: "NODEEXISTS",
    path,
    sentence: `${path} already exists`,
  });
}

/** @throws {CliError} If the import stops. The message says what was already written. */
async function writePlan(
  call: ImportCall,
  source: Source,
  report: ApplyReport,
  shell: Shell,
  interruption: Interruption,
): Promise<void> {
  let plan = await makePlan(call, source, shell);
  warnIfNotAtomic(call, plan, shell);
  for (;;) {
    const earlier = [...report.steps];
    const writes = earlier.length + plan.changes.filter(isWrite).length;
    try {
      return await applyPlan(shell.client, plan, makeApplyOptions(report, writes, shell, interruption));
    } catch (error) {
      if (!(error instanceof ApplyError)) throw error;
      const rest = await planRemainingChanges(call, source, error, shell);
      if (rest === null) throw await explainStoppedImport(call, error, earlier, shell);
      plan = rest;
    }
  }
}

/**
 * A refused write does not matter if its znode is as the source has it: another client may import the same
 * source at the same time, or an earlier import has made the znode read-only.
 *
 * @returns The rest of the plan; null if the write matters, or anything else has changed meanwhile.
 */
async function planRemainingChanges(
  call: ImportCall,
  source: Source,
  { cause, plan, state }: ApplyError,
  shell: Shell,
): Promise<Plan | null> {
  if (!call.flags.force || !(cause instanceof MultiError)) return null;
  const identify = (change: Change) =>
    `${change.action} ${"old" in change && change.old.mzxid} ${change.path}`;
  const unwritten = plan.changes.slice(state.done).filter(isWrite);
  const allowed = new Set(unwritten.filter(({ path }) => path !== cause.cause.path).map(identify));
  if (allowed.size === unwritten.length) return null;
  // If this comparison fails, the original error is the more useful one to report.
  const rest = await planAgainstTarget(call, source, shell, { existing: "update" }).catch(() => null);
  return rest?.changes.filter(isWrite).every((change) => allowed.has(identify(change))) ? rest : null;
}

function warnIfNotAtomic(call: ImportCall, plan: Plan, shell: Shell): void {
  const { batches: { length: transactions }, refusal } = plan;
  if (transactions === 1 || refusal !== undefined) return;
  shell.warn(
    `This import is not atomic: it exceeds 1 MB and takes ${groupDigits(transactions)} transactions. ` +
      `If it stops halfway, ${adviseOnCompletion(call, plan).summary}`,
  );
}

/** Once a protected parent exists, an import needs `--acls` to create open znodes below it. */
function adviseOnCompletion({ flags }: ImportCall, { exposed, changes }: Plan) {
  const isRefused = !flags.acls && exposed?.values().some((kind) => kind === "noAcl");
  // `--acls` would also replace the ACLs that this import keeps.
  const keepsAcls = isRefused && changes.some(({ action }) => action === "keepAcl");
  const acls = isRefused && !keepsAcls ? " --acls" : "";
  const added = `${flags.force ? "" : " -f"}${acls}`;
  const edit = keepsAcls ? ', once the open znodes have "acl": ["world:anyone:cdrwa"] in the JSON' : "";
  return {
    summary: `import -f${acls} completes it${edit}`,
    remedy: `Run the import again${added && ` with${added}`} to complete it${edit}`,
  };
}

function explainStoppedImport(
  call: ImportCall,
  error: ApplyError,
  earlier: readonly Step[],
  shell: Shell,
): Promise<CliError> | CliError {
  const { flags: { force, plan }, operands: [{ text: path }] } = call;
  if (!force && error.refusal instanceof NodeExistsError && error.refusal.path === path) {
    return alreadyExistsError(path);
  }
  if (
    error.refusal instanceof InvalidAclError && error.state.done === 0 && isDirectoryOperand(call.text(1))
  ) {
    const refused = error.refusal.path ?? path;
    return explainRejectedAcl(parentPath(refused), refused, "import JSON that names ACLs");
  }
  return explainApply(shell.client, error, {
    remedy: adviseOnCompletion(call, error.plan).remedy,
    wasReviewed: plan !== undefined,
    earlier,
    path: error.refusal === null ? undefined : error.refusal.path ?? path,
    code: !force && error.state.done > 0 && error.cause instanceof MultiError ? "PARTIAL" : undefined,
  });
}

/** Applies a plan and reports the changes. On a terminal, the command's result is a summary. */
async function applyAndReport(
  call: ImportCall,
  shell: Shell,
  apply: (report: ApplyReport) => Promise<void>,
): Promise<Answer> {
  const hasText = shell.screen !== null && !call.json;
  const { steps, lowQueues } = await reportChanges(shell, apply, !hasText);
  return {
    text: hasText ? summarizeSteps(steps, "done") : null,
    json: () => describeSteps(call, steps),
    incomplete: describeLowQueues(lowQueues),
  };
}

function describeSteps(call: ImportCall, steps: readonly Step[]) {
  const count = (...actions: Step["action"][]) =>
    steps.filter(({ action }) => actions.includes(action)).length;
  return {
    path: call.text(0),
    created: count("create"),
    replaced: count("setData", "rewrite"),
    ...(call.flags.delete ? { deleted: count("delete") } : {}),
    ...stepsToJson(steps),
  };
}

/** Shows the plan, for a dry run. */
async function showPlan(call: ImportCall, source: Source, shell: Shell): Promise<Answer> {
  const { "exit-code": isQuestion, "show-data": showsData } = call.flags;
  const fail = async (error: unknown): Promise<never> => {
    throw isQuestion ? withUnknownExitCode(await explainRefusal(error, shell.session.ready)) : error;
  };
  await shell.connect().catch(fail);
  printDryRunNotice(shell);
  const plan = await makePlan(call, source, shell, { isShown: true }).catch(fail);
  const refused = await findRefusal(plan, shell).catch(fail);
  if (refused === undefined) warnIfNotAtomic(call, plan, shell);
  const { exposesData, showDiff, showSteps } = await loadPlanText();
  const { formatPlanId, identifyPlan } = await loadPlanId();
  const id = identifyPlan(plan);
  const options = { showsData, exposed: plan.exposed, paint: shell.screen?.paint };
  const drift = plan.changes.filter(isDrift);
  const steps = [...plan.changes.filter((change) => isWrite(change) || isDrift(change)), ...plan.counters];
  if (!call.json) {
    await shell.printAll(
      showSteps([...drift, ...plan.counters], options),
    );
  }
  if (isQuestion && refused !== undefined) shell.warn(refused);
  const difference = drift.length > 0 ? `${call.text(0)} differs from the source` : undefined;
  return {
    text: `${formatPlanId(id)}\n${summarizeSteps(steps, "planned")}`,
    json: () => ({
      ...describeSteps(call, steps),
      dryRun: true,
      plan: id,
      changes: drift.map((change) => ({
        action: change.action,
        path: change.path,
        ...(change.action === "setData" ? { diff: showDiff(change, options).join("\n") } : {}),
        ...(exposesData(change, plan.exposed) ? { readableByAll: true } : {}),
      })),
      ...(refused === undefined ? {} : { refused }),
    }),
    incomplete: isQuestion ? difference : refused,
  };
}

/** @returns Why applying the plan would be refused; undefined if it would not. */
async function findRefusal(plan: Plan, shell: Shell): Promise<string | undefined> {
  try {
    await checkPlan(shell.client, plan);
  } catch (error) {
    if (error instanceof BadArgumentsError) return `${showText(error.path!)}: ${error.reason}`;
    if (error instanceof CliError) return error.message;
    throw error;
  }
}

/** With `--exit-code`, 1 means that something differs, so a failure needs another exit code. */
function withUnknownExitCode(error: unknown): unknown {
  const { exitCode, json: { code, path, message: sentence } } = describeFailure(error);
  if (exitCode !== ExitCode.failed || !(error instanceof CliError || error instanceof ZkError)) return error;
  const message = error instanceof CliError ? error.message : sentence;
  return new CliError(ExitCode.unknown, message, { code, path: path ?? undefined, sentence });
}
