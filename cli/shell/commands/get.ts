import { isTerminal } from "../../../src/io/process/is_terminal.ts";
import { type Answer, defineCommand } from "../session/shell_command.ts";
import { encodeDataForJson } from "../call/operands.ts";
import { hexDump, showData, showDataOffTerminal } from "../../lib/kit/text/show.ts";
import { formatStat, statToJson } from "../output/stat_text.ts";
import { defineOldWatchOperand, makeWatchListener, setsWatch } from "./old_watch.ts";

/** @see Apache's GetCommand */
export const getCommand = defineCommand({
  name: "get",
  family: "znodes",
  usage: "[-s] [-w] [-b] [-x] path",
  about: "Print a znode's data",
  flags: {
    stat: { short: "s", about: "Print its Stat too" },
    watch: { short: "w", about: "Report the next change of its data, or its deletion" },
    base64: { short: "b", about: "Print the data in base64" },
    hex: { short: "x", about: "Print the data as a hex dump" },
    raw: { about: "Print exactly the data: no escapes, no line feed at the end" },
  },
  operands: [{ name: "path", kind: "path", here: true }, defineOldWatchOperand("get")],
  details:
    "Data that is not printable UTF-8 is shown with escapes such as \\x00, which can be typed between " +
    "double quotes. -b, -x, --raw and --json print it exactly. A znode without data prints null.",
  examples: ["get /a", "get -s -w /a", "get -x /a", "get --raw /tls/cert"],
  keeps: "data",
  // The JSON and a variable include the Stat.
  overrides: {
    json: ["raw", "base64", "hex"],
    variable: ["base64", "hex"],
    raw: ["stat", "base64", "hex"],
    hex: ["base64"],
  },
  sendsAtOnce: (call) => !setsWatch(call),
  async run(call, shell): Promise<Answer> {
    const path = call.text(0);
    const { data, stat } = await shell.client.getData(path, { watch: makeWatchListener(call, shell) });
    const showPlain = isTerminal(1) ? showData : showDataOffTerminal;
    const show = call.flags.hex
      ? hexDump
      : call.flags.base64
      ? (data: Uint8Array) => data.toBase64()
      : showPlain;
    // For null data, -b and -x encode the word "null", as Apache's shell does.
    const text = show(data ?? new TextEncoder().encode("null"));
    return {
      text: call.flags.raw ? data ?? "" : call.flags.stat ? `${text}\n${formatStat(stat)}` : text,
      isExact: call.flags.raw,
      value: { data, stat },
      json: () => ({ path, ...encodeDataForJson(data), stat: statToJson(stat) }),
    };
  },
});
