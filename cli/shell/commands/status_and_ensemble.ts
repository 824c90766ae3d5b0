/** `status` and `ensemble`, which are also commands of `zoon`. Their code is loaded when they run. */
import { fsyncDelayMs } from "../../../src/local_ensemble/fsync_delay.ts";
import { parseDuration } from "../../lib/kit/command_line/flags.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import {
  delayHelp,
  runningDataDirHelp,
  serverActionNames,
  serverActions,
  undoneStates,
} from "../../lib/local_ensemble/server_actions.ts";
import type { FlagTable } from "../call/command_syntax.ts";
import { defineCommand } from "../session/shell_command.ts";
import type { Word } from "../words/words.ts";

export const statusCommand = defineCommand({
  name: "status",
  family: "ensemble",
  about: "Show the leader and each server's load",
  flags: {
    server: { short: "s", value: "hosts", about: "Servers to query (default: this shell's servers)" },
    timeout: {
      value: "time",
      kind: "time",
      read: makeDurationParser(600_000),
      about: "Time limit for each server (default: 2s)",
    },
  },
  details: "It fails unless exactly one server leads, or all of them follow a leader that was not asked.",
  examples: ["status", "status -s zk1:2181,zk2:2181,zk3:2181"],
  needsSession: false,
  async run({ flags: { server, timeout = 2_000 }, json }, shell) {
    const { runStatus } = await import("./status_and_ensemble_run.ts");
    return await runStatus(server ?? shell.session.servers, timeout, json, shell);
  },
});

const actions = [...serverActionNames, "status", "down"];

export const ensembleFlags = {
  delay: {
    value: "time",
    kind: "time",
    read: makeDurationParser(fsyncDelayMs.max),
    about: `For slow: ${delayHelp}`,
  },
  "data-dir": { value: "dir", kind: "file", about: `The ${runningDataDirHelp}` },
} as const satisfies FlagTable;

export const ensembleCommand = defineCommand({
  name: "ensemble",
  family: "ensemble",
  usage: `${actions.join("|")} [id…]`,
  about: "Cause or undo a fault in the local ensemble",
  flags: ensembleFlags,
  operands: [
    { name: "action", kind: actions },
    { name: "id", kind: ["leader"], optional: true, repeats: true },
  ],
  details: [
    ...Object.entries(serverActions).map(([name, { about }]) => `  ${name.padEnd(8)}${about}`),
    "  status  Show the state of each server",
    "  down    Stop the whole ensemble",
    "",
    "An id is a number, or the word leader. Without an id, start, resume, heal and fast undo their fault on all " +
    "servers. The next line runs once the election is over.",
  ].join("\n"),
  examples: ["ensemble kill leader", "ensemble start", "ensemble slow 1 2 --delay 300ms"],
  needsSession: false,
  check(call) {
    const action = call.text(0);
    if (!actions.includes(action)) {
      throw wrongUsage(
        `ensemble has no action ${JSON.stringify(action)}; its actions are ${actions.join(", ")}`,
      );
    }
    const takesIds = Object.hasOwn(serverActions, action);
    if (takesIds !== call.operands.length > 1 && !Object.hasOwn(undoneStates, action)) {
      throw wrongUsage(
        `ensemble ${action} ${takesIds ? "needs the id of a server, or leader" : "takes no id"}`,
      );
    }
    const wrong = call.operands.slice(1).find(({ text }) => !/^(?:\d+|leader)$/.test(text));
    if (wrong !== undefined) {
      throw wrongUsage(`${JSON.stringify(wrong.text)} is not a server id or the word leader`);
    }
    if (call.flags.delay !== undefined && action !== "slow") {
      throw wrongUsage("--delay applies only to ensemble slow");
    }
  },
  async run(call, shell) {
    const { runEnsembleAction } = await import("./status_and_ensemble_run.ts");
    return await runEnsembleAction(call, shell);
  },
});

/** @returns A parser of durations. A bare number means milliseconds, as outside the shell. */
function makeDurationParser(maxMs: number): (word: Word) => number {
  return ({ text }) => {
    const ms = parseDuration(text, "ms");
    if (ms !== null && ms >= 1 && ms <= maxMs) return ms;
    throw wrongUsage(`${JSON.stringify(text)} is not a time from 1ms to ${maxMs / 1000}s`);
  };
}
