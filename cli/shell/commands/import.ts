import { errorName, MultiError, NodeExistsError, ZkError } from "../../../mod.ts";
import { decodeText } from "../../../src/base/text.ts";
import { withChroot } from "../../../src/client/connection_string.ts";
import { failureOf, isFateUnknown, zkErrorSentence } from "../../lib/kit/error_text.ts";
import { CliError, ExitCode, failure, wrongUsage } from "../../lib/kit/errors.ts";
import { explainRefusal, isServersOwn } from "../../lib/kit/explain_refusal.ts";
import { counted, grouped } from "../../lib/kit/text/quantities.ts";
import { showText } from "../../lib/kit/text/show.ts";
import type { Style } from "../../lib/kit/text/style.ts";
import {
  ApplyError,
  applyPlan,
  finishPlan,
  joinTransaction,
  splitPlan,
} from "../../lib/subtrees/apply_plan.ts";
import { type Change, isWrite, type Plan, planChanges, type PlanOptions } from "../../lib/subtrees/plan.ts";
import { describeRace, formatChange, summarizeChanges } from "../../lib/subtrees/plan_text.ts";
import type { ZnodeContent } from "../../lib/subtrees/subtree.ts";
import { ifDifferentFlag } from "../operands.ts";
import { type Answer, type Call, defineCommand, type FlagTable, type Shell } from "../shell_command.ts";
import { listSome, namesDirectory } from "./export.ts";

/** Loaded at the first use, as they make the start of every command slower. */
const loadJson = () => import("../../lib/subtrees/subtree_json.ts");
const loadDirectory = () => import("../../lib/subtrees/subtree_directory.ts");
const loadDiff = () => import("../../lib/subtrees/text_diff.ts");

const flags = {
  force: { short: "f", about: "Replace the data of znodes that exist" },
  ...ifDifferentFlag,
  delete: { about: "Also delete the znodes that the source lacks" },
  "dry-run": { short: "n", about: "Only print what would be created, changed and deleted" },
  "exit-code": { about: "With --dry-run: exit with 1 if anything differs, and with 3 if it cannot tell" },
} as const satisfies FlagTable;

type ImportCall = Call<typeof flags>;

interface Source {
  /** Parents before their children. */
  readonly znodes: readonly ZnodeContent[];
  readonly isDirectory: boolean;
}

/** Not in Apache's shell. */
export const importCommand = defineCommand({
  name: "import",
  family: "znodes",
  usage: "[-f [--if-different] [--delete]] [--dry-run [--exit-code]] path [file | directory/]",
  about: "Write a subtree from JSON or a directory, as export makes them",
  flags,
  operands: [
    { name: "path", kind: "path" },
    { name: "file", kind: "text", optional: true },
  ],
  details:
    "Without a file it reads standard input. Without -f the path must not exist; with -f what exists keeps its ACL. " +
    "Up to 1 MB of changes are one transaction, which writes nothing if another client changes a znode meanwhile. " +
    "--delete spares ephemeral znodes and /zookeeper. Of a directory, hidden files are passed over, and new znodes get " +
    "the ACL of their parent.",
  examples: [
    "import /app app.json",
    "import -f --delete --dry-run /configs/books conf/",
    "import -f --delete --if-different /configs/books conf/",
  ],
  check({ flags }) {
    if (flags["if-different"] && !flags.force) {
      throw wrongUsage("--if-different needs -f, since only that replaces data");
    }
    if (flags.delete && !flags.force) {
      throw wrongUsage("--delete needs -f, since only that changes what exists");
    }
    if (flags["exit-code"] && !flags["dry-run"]) throw wrongUsage("--exit-code needs --dry-run");
  },
  // It connects after it has read the source, which may take long.
  needsSession: false,
  async dryRun(call, shell) {
    const file = call.text(1) || "-";
    if (namesDirectory(file)) {
      if (shell.isSettled(file)) await (await loadDirectory()).readDirectory(file, { signal: shell.signal });
      return;
    }
    const bytes = await shell.peekInput(file);
    if (bytes !== null) (await loadJson()).subtreeFromJson(decodeText(bytes));
  },
  async run(call, shell): Promise<Answer> {
    const source = await readSource(call, shell);
    if (call.flags["dry-run"]) return await showPlan(call, source, shell);
    await shell.connect();
    return answer(call, await writePlan(call, source, shell), shell);
  },
  inTransaction: {
    without: ["dry-run"],
    async join(call, pending, shell) {
      const plan = await makePlan(call, await readSource(call, shell), shell, { pending });
      await joinTransaction(shell.client, plan, pending);
      return async () => {
        try {
          await finishPlan(shell.client, plan, { signal: shell.signal, onLoss: (loss) => shell.warn(loss) });
        } catch (error) {
          throw error instanceof ApplyError
            ? await explainStop(call, error, plan, plan.changes, shell)
            : error;
        }
        return answer(call, plan.changes, shell);
      };
    },
  },
});

async function readSource(call: ImportCall, shell: Shell): Promise<Source> {
  const file = call.text(1) || "-";
  if (!namesDirectory(file)) {
    const { znodes } = (await loadJson()).subtreeFromJson(decodeText(await shell.readInput(file)));
    return { znodes, isDirectory: false };
  }
  const progress = shell.progress();
  const onProgress = (count: number) => progress.update(() => `${counted(count, "file")} read`);
  const { znodes, hidden } = await (await loadDirectory()).readDirectory(file, {
    signal: shell.signal,
    onProgress,
  });
  if (hidden.length > 0) shell.warn(`Hidden files were passed over: ${listSome(hidden)}`);
  return { znodes, isDirectory: true };
}

/** Plans the import, and says what it will not do. @throws {CliError} @throws {ZkError} */
async function makePlan(
  call: ImportCall,
  source: Source,
  shell: Shell,
  more: Partial<PlanOptions> = {},
): Promise<Plan> {
  const path = call.text(0);
  if (call.flags.delete && isServersOwn(withChroot(shell.client.chroot, path))) {
    throw wrongUsage(`${path} belongs to the servers, and --delete never touches it`);
  }
  const plan = await compare(call, source, shell, more).catch((error: unknown) => {
    throw error instanceof NodeExistsError ? alreadyExists(path) : error;
  });
  if (call.flags.delete && source.znodes.length === 1) {
    // An empty export of a znode without children is no mistake, as long as it changes nothing.
    const isLoss = source.znodes[0].data?.length ? ({ action }: Change) => action === "delete" : differs;
    if (plan.changes.some(isLoss)) {
      throw wrongUsage(
        "The source is empty: it has no znode below its root, so --delete refuses it. Nothing was written; " +
          `deleteall deletes all of ${path}`,
      );
    }
  }
  for (const [reason, text] of Object.entries(keptTexts)) {
    const kept = plan.changes.filter((change) => change.action === "keep" && change.reason === reason);
    if (kept.length > 0) shell.warn(`${text}: ${listSome(kept.map((change) => change.path))}`);
  }
  return plan;
}

const keptTexts = {
  ephemeral: "Not written, as they are ephemeral",
  above: "Not deleted, as ephemeral or hidden znodes are below them",
};

function compare(call: ImportCall, source: Source, shell: Shell, more: Partial<PlanOptions>): Promise<Plan> {
  const { force, "if-different": ifDifferent } = call.flags;
  const progress = shell.progress();
  return planChanges(shell.client, call.text(0), source.znodes, {
    existing: !force ? "refuse" : ifDifferent ? "update" : "rewrite",
    deleteOthers: call.flags.delete,
    isDirectory: source.isDirectory,
    signal: shell.signal,
    onCompared: (count) => progress.update(() => `${counted(count, "znode")} compared`),
    ...more,
  });
}

function differs(change: Change): boolean {
  return isWrite(change) && change.action !== "rewrite";
}

function alreadyExists(path: string): CliError {
  return failure(`${path} already exists`, { code: "NODEEXISTS", path });
}

/** @returns The changes that were written. @throws {CliError} Says what was written. */
async function writePlan(call: ImportCall, source: Source, shell: Shell): Promise<readonly Change[]> {
  const { client, signal } = shell;
  const options = { signal, onLoss: (loss: string) => shell.warn(loss) };
  let plan = await makePlan(call, source, shell);
  let batches = splitPlan(client, plan);
  warnIfNotAtomic(batches.length, shell);
  let written: readonly Change[] = [];
  for (;;) {
    const progress = shell.progress();
    let done = 0;
    try {
      for await (const batch of applyPlan(client, plan, options, batches)) {
        done += batch.length;
        progress.update(() => `${grouped(done)} of ${grouped(plan.changes.length)} znodes written`);
      }
      return written.concat(plan.changes);
    } catch (error) {
      if (!(error instanceof ApplyError)) throw error;
      written = written.concat(plan.changes.slice(0, error.done));
      const rest = await planRest(call, source, plan, error, shell);
      if (rest === null) throw await explainStop(call, error, plan, written, shell);
      plan = rest;
      batches = splitPlan(client, plan);
    }
  }
}

/**
 * A refused write does not matter if its znode is as the source has it: another client may import the same
 * source at the same time, or an earlier import has made the znode read-only.
 *
 * @returns The rest of the plan; null if the write matters, or anything else has changed meanwhile.
 */
async function planRest(
  call: ImportCall,
  source: Source,
  plan: Plan,
  { cause, done, refusal }: ApplyError,
  shell: Shell,
): Promise<Plan | null> {
  if (!call.flags.force || !(cause instanceof MultiError)) return null;
  const identify = (change: Change) =>
    `${change.action} ${"version" in change && change.version} ${change.path}`;
  const unwritten = plan.changes.slice(done).filter(isWrite);
  const allowed = new Set(unwritten.filter(({ path }) => path !== refusal.path).map(identify));
  if (allowed.size === unwritten.length) return null;
  // If this fails, the refusal is the better message.
  const rest = await compare(call, source, shell, { existing: "update" }).catch(() => null);
  return rest?.changes.filter(isWrite).every((change) => allowed.has(identify(change))) ? rest : null;
}

function warnIfNotAtomic(transactions: number, shell: Shell): void {
  if (transactions === 1) return;
  shell.warn(
    `This import is not atomic: it exceeds 1 MB and takes ${grouped(transactions)} transactions. ` +
      "If it stops halfway, import -f completes it",
  );
}

/** @returns The error of an import that has stopped: why, what is written, and what to do. */
async function explainStop(
  call: ImportCall,
  { refusal, cause, done }: ApplyError,
  plan: Plan,
  written: readonly Change[],
  shell: Shell,
): Promise<CliError> {
  const path = refusal.path ?? call.text(0);
  const writes = written.filter(isWrite);
  if (!call.flags.force && refusal instanceof NodeExistsError && path === call.text(0)) {
    return alreadyExists(path);
  }
  const race = describeRace(refusal);
  const explained = race === null ? await explainRefusal(refusal, shell.session.ready) : null;
  const reason = explained instanceof CliError
    ? explained.message
    : `${showText(path)}: ${race ?? refusal.reason}`;
  const again = `Run the import again${call.flags.force ? "" : " with -f"} to complete it`;
  let state = "Nothing was written";
  if (done === plan.changes.length) {
    state = `All znodes are written, but sequence counters and ACLs may not be final. ${again}`;
  } else if (writes.length > 0) {
    const last = showText(writes.at(-1)!.path);
    state = `A part was written, in the order of --dry-run up to ${last}: ${
      summarizeChanges(writes, "done")
    }. ${again}`;
  } else if (isFateUnknown(cause)) {
    state = again;
  }
  return failure(`${reason}\n${state}`, {
    code: writes.length > 0 && !call.flags.force && cause instanceof MultiError
      ? "PARTIAL"
      : errorName(refusal.code),
    path,
    sentence: zkErrorSentence(refusal),
    cause,
  });
}

function answer(call: ImportCall, changes: readonly Change[], { screen }: Shell): Answer {
  return {
    text: screen === null ? null : summarizeChanges(changes.filter(isWrite), "done"),
    json: () => countChanges(call, changes),
  };
}

function countChanges(call: ImportCall, changes: readonly Change[]) {
  const count = (...actions: Change["action"][]) =>
    changes.filter(({ action }) => actions.includes(action)).length;
  return {
    path: call.text(0),
    created: count("create"),
    replaced: count("setData", "rewrite"),
    ...(call.flags.delete ? { deleted: count("delete") } : {}),
  };
}

const diffStyles: Readonly<Record<string, Style | undefined>> = { "-": "red", "+": "green", "@": "cyan" };

/** The dry run. */
async function showPlan(call: ImportCall, source: Source, shell: Shell): Promise<Answer> {
  const isQuestion = call.flags["exit-code"];
  const plan = await shell.connect().then(() => makePlan(call, source, shell, { keepsOldData: true }))
    .catch(async (error: unknown) => {
      throw isQuestion ? asUnanswered(await explainRefusal(error, shell.session.ready)) : error;
    });
  warnIfNotAtomic(splitPlan(shell.client, plan).length, shell);
  const { diffData, excerptData } = await loadDiff();
  const differences = plan.changes.filter(differs);
  const listDiff = (change: Change) => {
    if (change.action !== "setData") return [];
    return change.oldData === undefined
      ? ["(no permission to read it)"]
      : diffData(change.oldData, change.znode.data);
  };
  const paint = (line: string) => {
    const style = diffStyles[line[0]];
    return style === undefined ? line : shell.screen?.paint(style, line) ?? line;
  };
  function* listLines() {
    for (const change of differences) {
      const data = change.action === "create"
        ? change.znode.data
        : change.action === "delete"
        ? change.oldData
        : null;
      yield `${formatChange(change, "planned")}${excerptData(data)}\n`;
      for (const line of listDiff(change)) yield `${paint(line)}\n`;
    }
  }
  if (!call.json) await shell.printAll(listLines());
  return {
    text: summarizeChanges(plan.changes.filter(isWrite), "planned"),
    json: () => ({
      ...countChanges(call, plan.changes),
      dryRun: true,
      changes: differences.map((change) => ({
        action: change.action,
        path: change.path,
        ...(change.action === "setData" ? { diff: listDiff(change).join("\n") } : {}),
      })),
    }),
    incomplete: isQuestion && differences.length > 0 ? `${call.text(0)} differs from the source` : undefined,
  };
}

/** With `--exit-code`, 1 means a difference. So a failure needs another code. */
function asUnanswered(error: unknown): unknown {
  const { exitCode, json: { code, path, message: sentence } } = failureOf(error);
  if (exitCode !== ExitCode.failed || !(error instanceof CliError || error instanceof ZkError)) return error;
  const message = error instanceof CliError ? error.message : sentence;
  return new CliError(ExitCode.unknown, message, { code, path: path ?? undefined, sentence });
}
