/** Help texts of the flags shared by all commands that plan their changes before writing. */

export const planHelp = "write nothing unless the plan has this id (printed by --dry-run)";

export const showDataHelp = "also print data that is not world-readable, and the hashes in ACLs";
