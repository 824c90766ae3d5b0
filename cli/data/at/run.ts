import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { loadCheckedMoment } from "../../lib/current_data/log_end.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { writeErr } from "../../lib/kit/output.ts";
import { zxidToHex } from "../../../src/protocol/zxid.ts";
import { createBatchHost, runBatch } from "../../shell/session/batch.ts";
import { getAclCommand } from "../../shell/commands/acl.ts";
import { getAllChildrenNumberCommand } from "../../shell/commands/get_all_children_number.ts";
import { duCommand } from "../../shell/commands/du.ts";
import { existsCommand } from "../../shell/commands/exists.ts";
import { findCommand } from "../../shell/commands/find.ts";
import { getCommand } from "../../shell/commands/get.ts";
import { lsCommand } from "../../shell/commands/ls.ts";
import { statCommand } from "../../shell/commands/stat.ts";
import { exportCommand } from "../../shell/commands/export.ts";
import { treeCommand } from "../../shell/commands/tree.ts";
import { findCommand as commandNamed } from "../../shell/call/find_command.ts";
import { Interpreter } from "../../shell/script/interpreter.ts";
import { ShellState } from "../../shell/session/shell_state.ts";
import { makePastClient } from "./past_client.ts";

/** The shell's commands that only read znodes. */
const commands = [
  lsCommand,
  getCommand,
  statCommand,
  existsCommand,
  treeCommand,
  findCommand,
  duCommand,
  exportCommand,
  getAclCommand,
  getAllChildrenNumberCommand,
];

/**
 * @param words A time or zxid of one or more words, then a command of the shell.
 * @returns The exit code.
 * @throws {CliError}
 */
export async function runAt(
  words: readonly string[],
  { dataDir }: { readonly dataDir?: string },
): Promise<number> {
  const start = words.findIndex((word) => commandNamed(commands, word) !== null);
  if (start <= 0) {
    throw wrongUsage(
      start === 0
        ? `the time or zxid comes first: zoon at "2h ago" ${words.join(" ")}`
        : "the command is missing; " +
          `follow the time with one of ${commands.map(({ name }) => name).join(", ")}`,
    );
  }
  // The shell command's flags may also come before its name.
  const isFlag = (word: string) => word.startsWith("--");
  const before = words.slice(0, start);
  const moment = before.filter((word) => !isFlag(word)).join(" ");
  const tree = await loadCheckedMoment(dataDir, moment);
  if (isTerminal(2)) writeErr(`As of zxid 0x${zxidToHex(tree.lastProcessedZxid)}\n`);
  const client = makePastClient(tree);
  const session = {
    servers: "",
    closed: false,
    ready: null,
    client: () => Promise.resolve(client),
    connect: () => Promise.resolve(),
    close: () => Promise.resolve(),
    addAuth: () => Promise.resolve(),
  };
  const host = createBatchHost("words", false);
  const shell = new ShellState(commands, session, host);
  const command = [...words.slice(start), ...before.filter(isFlag)];
  return await runBatch(shell, host, () => new Interpreter(shell).runWords(command));
}
