import { Command } from "@commander-js/extra-typings";

const more = `
For an ensemble that serves nobody, because most of its servers are lost for good. A server that is
left goes on alone, and the lost ones are removed from the ensemble.

Stop the servers that are left. Name the one that is to go on by its zoo.cfg. If this machine can
read the data of others that are left, name their data directories, too: the newest data is taken.

It first shows what data is there, what may be lost, and what will change, and then asks. It refuses
while a port of another member answers: servers that run need no recovery, or must be stopped first.
Old data and the old zoo.cfg are kept.

Exit code: 0 done, 1 refused or failed, 2 wrong usage.

Examples:
  $ zoon recover-quorum /etc/zookeeper/conf/zoo.cfg
  $ zoon recover-quorum /etc/zookeeper/conf/zoo.cfg /mnt/disk-of-zk2/zookeeper`;

/** `zoon recover-quorum`: lets a server go on alone after most servers of its ensemble were lost. */
export function defineRecoverQuorumCommand() {
  return new Command("recover-quorum")
    .description("Continue with one server after most are lost for good.")
    .argument("<zoo.cfg>", "the surviving server; it must be stopped")
    .argument("[data...]", "data directory or zoo.cfg of other servers that are left")
    .option("--lost <ids>", "these servers are lost, such as 2,3, whatever answers at their addresses")
    .option("-y, --yes", "do not ask")
    .addHelpText("after", more)
    .action(async (zooCfg, data, flags) => {
      const { recoverQuorum } = await import("./run.ts");
      process.exitCode = await recoverQuorum(zooCfg, data, flags);
    });
}
