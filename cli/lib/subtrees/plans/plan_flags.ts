/** The flags of the commands that plan their changes before writing. */
import { type FlagRows, type FlagValues, text } from "../../kit/command_line/flag_rows.ts";

export const planFlagRows = {
  plan: { value: text("id"), about: "write nothing unless the plan has this id (printed by --dry-run)" },
  "show-data": { about: "also print data that is not world-readable, and the hashes in ACLs" },
} satisfies FlagRows;

/** Each command has its own words for `--dry-run` and `--json`. */
export type PlanFlags = FlagValues<typeof planFlagRows> & { readonly dryRun?: true; readonly json?: true };
