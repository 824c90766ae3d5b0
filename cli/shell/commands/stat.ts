import { defineCommand } from "../session/shell_command.ts";
import { noNodeError } from "../../lib/kit/error_text.ts";
import { formatStat, statToJson } from "../output/stat_text.ts";
import { defineOldWatchOperand, makeWatchListener, setsWatch } from "./old_watch.ts";

/** @see Apache's StatCommand */
export const statCommand = defineCommand({
  name: "stat",
  family: "znodes",
  usage: "[-w] path",
  about: "Print a znode's Stat",
  flags: {
    watch: { short: "w", about: "Report its next creation, change or deletion" },
  },
  operands: [{ name: "path", kind: "path", here: true }, defineOldWatchOperand("stat")],
  details: [
    "cZxid, ctime    The write that created the znode: its zxid and time",
    "mZxid, mtime    The last write that set its data",
    "pZxid           The last write that created or deleted a child",
    "cversion        How many times a child was created or deleted",
    "dataVersion     How many times the data was set; set -v and delete -v check it",
    "aclVersion      How many times the ACL was set; setAcl -v checks it",
    "ephemeralOwner  The session that owns an ephemeral znode, otherwise 0x0",
    "dataLength      The size of the data, in bytes",
    "numChildren     The number of children",
    "",
    "A zxid is the number of a write: the leader's epoch in the upper 32 bits, and a counter in the lower.",
  ].join("\n"),
  examples: ["stat /a", "stat -w /not/yet"],
  keeps: "path",
  sendsAtOnce: (call) => !setsWatch(call),
  async run(call, shell) {
    const path = call.text(0);
    const stat = await shell.client.exists(path, { watch: makeWatchListener(call, shell) });
    if (stat === null) throw noNodeError(path);
    return {
      text: formatStat(stat),
      json: () => ({ path, stat: statToJson(stat) }),
      value: { data: path, stat },
    };
  },
});
