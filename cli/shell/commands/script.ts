/** Commands for scripts. Apache's shell has none of them. */
import { MultiError, NoNodeError } from "../../../mod.ts";
import { showData } from "../../lib/kit/text/show.ts";
import type { Call } from "../call/command_syntax.ts";
import { dataFlags, encodeDataForJson, makeIntegerParser, parseWaitMs } from "../call/operands.ts";
import { repeatRead } from "../session/repeat_reads.ts";
import { type Answer, defineCommand } from "../session/shell_command.ts";
import { compareData } from "./compare_data.ts";

export const beginCommand = defineCommand({
  name: "begin",
  family: "scripts",
  about: "Begin a transaction",
  details:
    "The create, set, delete, check and import lines up to commit are sent as one multi: all succeed, or none. " +
    "If one of them has a mistake, commit writes nothing.",
  examples: ["begin"],
});

export const commitCommand = defineCommand({
  name: "commit",
  family: "scripts",
  about: "Commit the open transaction atomically",
  details: "The commit prints each line's result and sets its variable. An error names the line that failed.",
  examples: ["commit"],
  inTransaction: "runs",
});

export const rollbackCommand = defineCommand({
  name: "rollback",
  aliases: ["abort"],
  family: "scripts",
  about: "Discard the open transaction",
  examples: ["rollback"],
  inTransaction: "runs",
});

const readVersion = makeIntegerParser("version");
const versionOf = ({ operands }: Call) => operands.length > 1 ? readVersion(operands[1]) : -1;
const checked = (call: Call): Answer => ({ text: null, json: () => ({ path: call.text(0) }) });

export const checkCommand = defineCommand({
  name: "check",
  family: "scripts",
  usage: "path [version]",
  about: "Fail a transaction unless a znode has this version",
  operands: [
    { name: "path", kind: "path" },
    { name: "version", kind: [], optional: true, check: readVersion },
  ],
  details: "Without a version the znode only has to exist.",
  examples: ["check /config 3"],
  async run(call, { client }) {
    const multi = client.multi().check(call.text(0), versionOf(call));
    await repeatRead(client, () => multi.commit()).catch((error: unknown) => {
      throw error instanceof MultiError ? error.cause : error;
    });
    return checked(call);
  },
  inTransaction: { add: (call, multi) => void multi.check(call.text(0), versionOf(call)), answer: checked },
});

export const expectCommand = defineCommand({
  name: "expect",
  family: "scripts",
  usage: "path data [-b] [-f file]",
  about: "Fail unless a znode has exactly this data",
  flags: dataFlags,
  operands: [
    { name: "path", kind: "path" },
    { name: "data", kind: "data" },
  ],
  details:
    "The exit code is 0 if it does, 1 if it has other data or does not exist, and 3 if the server could not be reached. " +
    'A znode without data has the data "". If data is not world-readable, or comes from a variable or a file, ' +
    "a failure shows only its size.",
  examples: ["expect /config green", "expect /app/config -f config.json"],
  isQuestion: true,
  sendsAtOnce: () => true,
  async run(call, { client }): Promise<Answer> {
    const path = call.text(0);
    try {
      const isTyped = call.flags.file === undefined && !call.operands[1].hasValue;
      const { found, isOpen, difference } = await compareData(client, path, { data: call.data, isTyped });
      return {
        text: null,
        json: () => ({
          path,
          matches: difference === null,
          ...isOpen ? encodeDataForJson(found) : { protected: true },
        }),
        incomplete: difference === null ? undefined : `${path} ${difference}`,
      };
    } catch (error) {
      if (!(error instanceof NoNodeError)) throw error;
      return {
        text: null,
        json: () => ({ path, matches: false, exists: false }),
        incomplete: `Node does not exist: ${path}`,
      };
    }
  },
});

export const sleepCommand = defineCommand({
  name: "sleep",
  family: "scripts",
  usage: "time",
  about: "Pause, keeping the session alive",
  operands: [{ name: "time", kind: "time", check: parseWaitMs }],
  details: "Write a time like 500ms, 5s or 2m. A number alone means seconds.",
  examples: ["sleep 5s"],
  needsSession: false,
  dryRun: (_call, shell) => shell.willWait(),
  async run({ operands }, shell) {
    const ms = parseWaitMs(operands[0]);
    await Bun.sleep(ms);
    shell.checkEphemerals();
    return { text: null, json: () => ({ sleptMs: ms }) };
  },
});

export const echoCommand = defineCommand({
  name: "echo",
  family: "scripts",
  usage: "[text…]",
  about: "Print text",
  operands: [{ name: "text", kind: "text", optional: true, repeats: true }],
  details: "It has no flags. In a pipe, values are written unescaped. name = echo TEXT sets a variable.",
  examples: ['echo "I am $me"'],
  needsSession: false,
  literal: true,
  keeps: "text",
  dryRun: "runs",
  inTransaction: "runs",
  sendsAtOnce: () => true,
  run({ operands }, { screen }) {
    const blank = Buffer.from(" ");
    const data = Buffer.concat(operands.flatMap((word) => [blank, word.data ?? new Uint8Array()]).slice(1));
    return {
      text: screen === null ? data : showData(data),
      json: () => encodeDataForJson(data),
      value: { data },
    };
  },
});
