/** Help for the flags that the commands with a plan share. */

export const planHelp = "write nothing unless the plan has this id, as --dry-run printed it";

export const showDataHelp = "also print data that is not world-readable, and the hashes in ACLs";
