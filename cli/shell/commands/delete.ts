import { NoAuthError, NoNodeError } from "../../../mod.ts";
import type { Call, FlagTable } from "../call/command_syntax.ts";
import { defineVersionFlag, ifExistsFlag, makeIntegerParser } from "../call/operands.ts";
import { type Answer, defineCommand } from "../session/shell_command.ts";

const flags = { version: defineVersionFlag("its data"), ...ifExistsFlag } as const satisfies FlagTable;

type DeleteCall = Call<typeof flags>;

export const oldVersionWarning =
  "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.";

const readVersion = makeIntegerParser("version");

/** @see Apache's DeleteCommand */
export const deleteCommand = defineCommand({
  name: "delete",
  family: "znodes",
  usage: "[-v version] path [--if-exists]",
  about: "Delete a znode that has no children",
  flags,
  operands: [
    { name: "path", kind: "path" },
    { name: "version", kind: [], optional: true, check: readVersion, warning: () => oldVersionWarning },
  ],
  examples: ["delete /a", "delete -v 3 /a", "delete --if-exists /a"],
  sendsAtOnce: (call, isPipeline) => isPipeline || readExpectedVersion(call) === -1,
  writes: true,
  async run(call, shell) {
    const { client } = shell;
    const path = call.text(0);
    const deleting = client.delete(path, readExpectedVersion(call));
    const found = call.flags["if-exists"] ? client.exists(path).catch(() => undefined) : undefined;
    try {
      await deleting;
      return buildAnswer(call, true);
    } catch (error) {
      // The server checks the permission before it looks for the znode.
      const isMissing = error instanceof NoNodeError ||
        (error instanceof NoAuthError && await found === null);
      if (found === undefined || !isMissing) throw error;
      shell.onMissing(path);
      return buildAnswer(call, false);
    }
  },
  inTransaction: {
    without: ["if-exists"],
    add: (call, multi) => void multi.delete(call.text(0), readExpectedVersion(call)),
    answer: (call) => buildAnswer(call, true),
  },
});

function buildAnswer(call: DeleteCall, deleted: boolean): Answer {
  return {
    text: null,
    json: () => ({ path: call.text(0), ...(call.flags["if-exists"] ? { deleted } : {}) }),
  };
}

/** Reads the version from `-v`, or from the last operand, where ZooKeeper 3.4 expects it. */
function readExpectedVersion({ flags, operands }: DeleteCall): number {
  return flags.version ?? (operands.length === 1 ? -1 : readVersion(operands[1]));
}
