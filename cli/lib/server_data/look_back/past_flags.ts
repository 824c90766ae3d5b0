/** Flag and help text that `zoon at`, `diff`, `history` and `undelete` share. */
import { directory, type FlagRow } from "../../kit/command_line/flag_rows.ts";

/** The row of `--data-dir`. */
export const dataDirFlag = {
  value: directory,
  about:
    "data directory of a server, or its zoo.cfg (default: ./zoon-data, or that of the local ensemble or the installed server)",
} satisfies FlagRow;

/** The times that `readTime` accepts. */
export const timesHelp =
  `Examples of times: "2h ago", 30m, "yesterday 14:00", 2026-12-21, "2026-12-21 08:00" or
2026-12-21T08:00:00Z. Times without a zone, and all printed times, are local.`;
