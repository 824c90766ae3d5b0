import { Command } from "@commander-js/extra-typings";
import {
  argument,
  type FlagRows,
  type FlagValues,
  text,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
For an ensemble that is down because most of its servers are lost for good. One surviving server
continues alone, and the lost ones are removed from the ensemble.

Stop the surviving servers. Name the zoo.cfg of the one that will continue. If this machine can
read the data of other survivors, name their data directories, too: the newest data is used.

It first shows what data is there, what may be lost, and what will change, and then asks for
confirmation. It refuses to run while another member is reachable: running servers need no recovery,
or must be stopped first. Old data and the old zoo.cfg are kept.

Exit code: 0 done, 1 refused or failed, 2 wrong usage.

Examples:
  $ zoon recover-quorum /etc/zookeeper/conf/zoo.cfg
  $ zoon recover-quorum /etc/zookeeper/conf/zoo.cfg /mnt/disk-of-zk2/zookeeper`;

const flagRows = {
  lost: {
    value: text("ids"),
    about: "ids of servers to treat as lost even if their ports answer, such as 2,3",
  },
  yes: { short: "y", about: "do not ask for confirmation" },
} satisfies FlagRows;

export type RecoverQuorumFlags = FlagValues<typeof flagRows>;

/** `zoon recover-quorum`: lets one server continue alone after most of its ensemble was lost. */
export function defineRecoverQuorumCommand() {
  return withFlags(new Command("recover-quorum"), flagRows)
    .description("Continue with one server after most are lost for good.")
    .addArgument(argument("<zoo.cfg>", "file", "the surviving server; it must be stopped"))
    .addArgument(argument("[data...]", "file", "data directory or zoo.cfg of other surviving servers"))
    .addHelpText("after", more)
    .action(async (zooCfg, data, flags) => {
      const { recoverQuorum } = await import("./run.ts");
      process.exitCode = await recoverQuorum(zooCfg, data, flags);
    });
}
