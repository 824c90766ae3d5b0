import { Command } from "@commander-js/extra-typings";
import { withValueRules } from "../../lib/kit/command_line/flag_checks.ts";
import { createWholeNumberParser } from "../../lib/kit/command_line/flags.ts";
import { scriptNames } from "./names.ts";

const linksHelp = `
Each script sources zookeeper-env.sh and java.env, and does what ZooKeeper's script of that name does.
A system without a shell gets links to zoon instead. The names are:
  ${scriptNames.join(", ")}

If the directory is named "bin" and is not a system directory, it also writes ../conf/zoo_sample.cfg.
Run it again for a moved or copied directory: a script that dash sources cannot see its own path.

Examples:
  $ sudo zoon install-links /usr/local/bin
  $ zoon install-links bin
  $ sed "s,^dataDir=.*,dataDir=$PWD/data," conf/zoo_sample.cfg > conf/zoo.cfg
  $ bin/zkServer.sh start`;

/** `zoon install-links DIR`: installs replacements for ZooKeeper's scripts under their usual names. */
export function defineInstallLinksCommand() {
  return new Command("install-links")
    .description("Install replacements for zkServer.sh, zkCli.sh and others.")
    .argument("<dir>", "directory for the scripts")
    .addHelpText("after", linksHelp)
    .action(async (directory) => {
      const { installLinks } = await import("./install_links.ts");
      installLinks(directory);
    });
}

/** `zkServer.sh`; hidden in the help of `zoon`. */
export function defineZkServerCommand() {
  return withValueRules(new Command("zk-server"), { mayBeEmpty: ["action", "zoo_cfg"] })
    .description("Do what zkServer.sh does.")
    .argument("[action]", "start, start-foreground, stop, restart, status, version or print-cmd")
    .argument("[zoo_cfg]", "name of the file in the configuration directory, or a path")
    .addHelpText("after", "\n--config DIR sets the configuration directory (default: $ZOOCFGDIR).")
    .action(async (action, file) => {
      const { runZkServer } = await import("./zk_server.ts");
      process.exitCode = await runZkServer(action, file);
    });
}

/** `zkServer-initialize.sh`; hidden in the help of `zoon`. */
export function defineInitializeCommand() {
  return new Command("zk-server-initialize")
    .description("Create the data directories of a new server, as zkServer-initialize.sh does.")
    .option("--configfile <file>", "the server's zoo.cfg")
    .option("--myid <n>", "the server's id in the ensemble", createWholeNumberParser(0, 1e15 - 1))
    .option("--force", "delete existing data")
    .action(async (flags) => (await import("./initialize.ts")).initialize(flags));
}
