import { type Answer, defineCommand } from "../session/shell_command.ts";
import { statToJson } from "../output/stat_text.ts";

/** Not in Apache's shell. */
export const existsCommand = defineCommand({
  name: "exists",
  family: "znodes",
  usage: "path",
  about: "Check whether a znode exists",
  operands: [{ name: "path", kind: "path" }],
  details: "The exit code is 0 if it does, 1 if it does not, and 3 if the server could not be reached.",
  examples: ["exists /a"],
  isQuestion: true,
  keeps: "path",
  sendsAtOnce: () => true,
  async run(call, { client }): Promise<Answer> {
    const path = call.text(0);
    const stat = await client.exists(path);
    return stat === null
      ? { text: null, json: () => ({ path, exists: false }), incomplete: `${path} does not exist` }
      : {
        text: `${path} exists`,
        json: () => ({ path, exists: true, stat: statToJson(stat) }),
        value: { data: path, stat },
      };
  },
});
