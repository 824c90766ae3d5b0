import { defineCommand } from "../shell_command.ts";
import { noNode } from "../../kit/error_text.ts";
import { statJson, statText } from "../stat_text.ts";
import { oldWatchOperand, setsWatch, watchOf } from "./old_watch.ts";

/** @see Apache's StatCommand */
export const statCommand = defineCommand({
  name: "stat",
  family: "znodes",
  usage: "[-w] path",
  about: "Print a znode's Stat",
  flags: {
    watch: { short: "w", about: "Report its next creation, change or deletion" },
  },
  operands: [{ name: "path", kind: "path", here: true }, oldWatchOperand("stat")],
  examples: ["stat /a", "stat -w /not/yet"],
  keeps: "path",
  sendsAtOnce: (call) => !setsWatch(call),
  async run(call, shell) {
    const path = call.text(0);
    const stat = await shell.client.exists(path, { watch: watchOf(call, shell) });
    if (stat === null) throw noNode(path);
    return {
      text: statText(stat),
      json: () => ({ path, stat: statJson(stat) }),
      value: { data: path, stat },
    };
  },
});
