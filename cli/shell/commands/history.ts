import { defineCommand } from "../session/shell_command.ts";
import { redactLine } from "../call/redact_line.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";

/** Number of lines that `history` prints, including the `history` command itself. */
const shownLines = 11;

/** @see Apache's ZooKeeperMain.processZKCmd */
export const historyCommand = defineCommand({
  name: "history",
  family: "shell",
  about: "Print the last lines typed, with their numbers",
  examples: ["history"],
  needsSession: false,
  inTransaction: "runs",
  run(_call, shell) {
    const lines = shell.history.listNewest(shownLines).map(({ number, line }) => ({
      number,
      line: redactLine(shell.commands, line, shell.isZkCli ? "logins" : "passwords"),
    }));
    return ({
      text: lines.map(({ number, line }) => `${number} - ${line}`).join("\n"),
      json: () => lines,
    });
  },
});

/** @see Apache's ZooKeeperMain.processZKCmd */
export const redoCommand = defineCommand({
  name: "redo",
  family: "shell",
  usage: "cmdno",
  about: "Run a line of the history again",
  operands: [{ name: "cmdno", kind: "text" }],
  examples: ["redo 3"],
  needsSession: false,
  check(call) {
    const text = call.text(0);
    if (!/^\d+$/.test(text)) throw wrongUsage(`redo takes a line number from the history, not ${text}`);
  },
});
