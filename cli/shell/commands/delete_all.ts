import { NoAuthError, NoNodeError } from "../../../mod.ts";
import { childPath } from "../../../src/protocol/path.ts";
import { type CliError, failure, interrupted, wrongUsage } from "../../lib/kit/errors.ts";
import { formatZkError, isOutcomeUnknown, noNodeError } from "../../lib/kit/error_text.ts";
import { quoteForShell } from "../../lib/kit/text/shell_word.ts";
import { showText } from "../../lib/kit/text/show.ts";
import { deleteSubtree } from "../../lib/subtrees/subtree_delete.ts";
import { walk } from "../../lib/subtrees/walk.ts";
import { ifExistsFlag, makeIntegerParser } from "../call/operands.ts";
import { describeOperator } from "../words/word_mistakes.ts";
import { type Answer, defineCommand, type Shell } from "../session/shell_command.ts";
import type { Word } from "../words/words.ts";
import { printDryRunNotice } from "./plan_report.ts";
import { formatCount, groupDigits } from "../../lib/kit/text/quantities.ts";
import { dropNestedPaths } from "../../lib/subtrees/nested_paths.ts";

/** @see Apache's DeleteAllCommand, ZKUtil.deleteRecursive */
export const deleteAllCommand = defineCommand({
  name: "deleteall",
  aliases: ["rmr"],
  family: "znodes",
  usage: "path [-b batch size] [--if-exists]",
  about: "Delete znodes and their subtrees",
  flags: {
    batch: {
      short: "b",
      value: "batch size",
      read: makeIntegerParser("-b"),
      about: "Znodes per transaction; 0 deletes one by one",
    },
    "dry-run": { short: "n", about: "Only list what would be deleted; with --json, only count it" },
    ...ifExistsFlag,
  },
  operands: [{ name: "path", kind: "path", repeats: true }],
  details: "Without -b, each transaction deletes up to 1000 znodes. " +
    "If one of several paths does not exist, the exit code is 1. A script deletes the others; " +
    "at the prompt, nothing is deleted.",
  examples: ["deleteall /a", "deleteall --dry-run /a /b", "deleteall --if-exists /a"],
  check: ({ operands }, typed) => refuseMisreadPaths(operands, typed),
  async run(call, shell): Promise<Answer> {
    const paths = call.operands.map(({ text }) => text);
    const isDry = call.flags["dry-run"];
    if (paths.includes("/") && shell.client.chroot === "") throw rootDeletionError();
    if (shell.isPrompt && paths.length > 1 && !call.flags["if-exists"]) await requireAll(paths, shell);
    if (isDry) printDryRunNotice(shell);
    const done: { path: string; deleted: number }[] = [];
    const missing: string[] = [];
    const { signal } = shell;
    const undo = shell.screen === null || isDry ? null : await prepareUndo(shell);
    for (const path of dropNestedPaths(paths)) {
      if (signal.aborted) throw interrupted();
      try {
        const deleted =
          await (isDry
            ? printSubtreePaths(path, call.json, shell)
            : deleteOneSubtree(path, call.flags.batch, shell, undo));
        undo?.paths.add(path);
        done.push({ path, deleted });
      } catch (error) {
        if (!(error instanceof NoNodeError)) throw error;
        if (call.flags["if-exists"]) {
          shell.onMissing(path);
          done.push({ path, deleted: 0 });
        } else if (paths.length === 1) throw error;
        else missing.push(formatZkError(error));
      }
    }
    const deleted = done.reduce((sum, each) => sum + each.deleted, 0);
    return {
      text: shell.screen === null || deleted === 0
        ? null
        : undo?.formatSummary(deleted) ?? `${formatCount(deleted, "znode")} would be deleted`,
      json: () => ({
        ...(paths.length === 1 ? done[0] : { paths: done, deleted }),
        ...(isDry ? { dryRun: true } : {}),
      }),
      incomplete: missing.length === 0 ? undefined : missing.join("\n"),
    };
  },
});

/**
 * After a `cd`, every word is a valid path. So what was meant as a second command, as a flag or as the end of
 * a path would name more subtrees. @throws {CliError}
 */
function refuseMisreadPaths(operands: readonly Word[], typed: readonly Word[]): void {
  if (typed.length === 1) return;
  const refuse = (problem: string) =>
    wrongUsage(
      `${problem}\nNothing was deleted. If these are the names of znodes, put them in single quotes`,
    );
  for (const [at, { bare, source: { unquoted } }] of typed.entries()) {
    const operator = /[;|&<>]/.exec(unquoted)?.[0];
    if (operator !== undefined) throw refuse(describeOperator(operator));
    if (/^[\u2010-\u2015\u2212]/.test(bare)) {
      throw refuse(`${showText(bare)} is not a flag, since it begins with a long dash; type - or --`);
    }
    const [parent, path] = [operands[at - 1]?.text, operands[at].text];
    if (typed[at - 1]?.source.unquoted.endsWith("/") && path === childPath(parent, bare.replace(/\/$/, ""))) {
      throw refuse(`The space before ${showText(bare)} would delete all of ${showText(parent)}`);
    }
  }
}

/** A missing path is the sign of a mistyped line, whose other paths may be wrong, too. @throws {CliError} */
async function requireAll(paths: readonly string[], { client }: Shell): Promise<void> {
  // A znode that may not be read can still be deleted.
  const stats = await Promise.all(paths.map((path) =>
    client.exists(path).catch((error: unknown) => {
      if (!(error instanceof NoAuthError)) throw error;
    })
  ));
  const missing = paths.filter((_, at) => stats[at] === null);
  if (missing.length === 0) return;
  const others = paths.filter((path) => !missing.includes(path)).map(showText).join(", ");
  const advice = others === "" ? "To ignore missing paths" : `To delete all of ${others} anyway`;
  const sentence = missing.map((path) => noNodeError(path).message).join("\n");
  throw failure(`${sentence}\nNothing was deleted. ${advice}, add --if-exists`, {
    code: "NONODE",
    path: missing[0],
    sentence,
  });
}

/** @returns The number of deleted znodes. */
async function deleteOneSubtree(
  path: string,
  batch: number | undefined,
  shell: Shell,
  undo: Undo | null,
): Promise<number> {
  const { client, signal } = shell;
  const progress = shell.progress();
  // If nothing was sent, `undelete` would find an older deletion of the path.
  let uncertain: string[] = [];
  // An interruption does not wait for this command, and deletes may be in flight.
  const onInterrupt = () => undo?.adviseAfterStop(uncertain);
  signal.addEventListener("abort", onInterrupt);
  try {
    return await deleteSubtree(client, path, {
      batch,
      signal,
      onFound: (count) => progress.update(() => `${groupDigits(count)} znodes found`),
      onSend: () => uncertain = [path],
      onDeleted(count, of) {
        undo?.paths.add(path);
        progress.update(() => `${groupDigits(count)} of ${groupDigits(of)} znodes deleted`);
      },
    });
  } catch (error) {
    if (undo === null || signal.aborted || error instanceof NoNodeError) throw error;
    // The transactions behind the refused one may still succeed.
    const isKnown = !isOutcomeUnknown(error) && await client.sync("/").then(() => true, () => false);
    undo.adviseAfterStop(isKnown ? [] : uncertain);
    throw error;
  } finally {
    signal.removeEventListener("abort", onInterrupt);
  }
}

/** Prints the paths of a subtree, unless the result is JSON. @returns The number of paths. */
async function printSubtreePaths(root: string, isJson: boolean, shell: Shell): Promise<number> {
  let count = 0;
  await shell.printAll(async function* () {
    for await (const batch of walk(shell.client, root, { signal: shell.signal })) {
      count += batch.length;
      if (!isJson) yield batch.map(({ path }) => `${path}\n`).join("");
    }
  }());
  return count;
}

type Undo = Awaited<ReturnType<typeof prepareUndo>>;

/** Gathers what the advice to undo the deletion needs. */
async function prepareUndo(shell: Shell) {
  const { servers } = shell.session;
  // Another terminal has neither this one's directory nor its variables. Unreadable files give no advice,
  // and no error either.
  const { findDataOfServers } = await import("../../lib/server_data/look_back/target_data.ts");
  const dataDir = await findDataOfServers(servers).catch(() => undefined);
  const dataDirFlag = dataDir === undefined ? "" : ` --data-dir ${quoteForShell(dataDir)}`;
  /** The subtrees that have lost a znode. */
  const paths = new Set<string>();
  const advise = (them: string) =>
    `To get ${them} back, run this on a machine that has a server's data:` +
    [...paths].map((path) =>
      `\n  zoon undelete ${quoteForShell(path)} -s ${quoteForShell(servers)}${dataDirFlag}`
    ).join("");
  return {
    paths,
    formatSummary: (count: number) =>
      `Deleted ${formatCount(count, "znode")}. ${advise(count === 1 ? "it" : "them")}`,
    adviseAfterStop(uncertain: readonly string[]) {
      for (const path of uncertain) paths.add(path);
      if (paths.size > 0) shell.warn(`Some znodes may be deleted. ${advise("them")}`);
    },
  };
}

function rootDeletionError(): CliError {
  return failure("/ cannot be deleted, only what is below it", {
    code: "BADARGUMENTS",
    path: "/",
    sentence: "Arguments are not valid : / (the root cannot be deleted)",
  });
}
