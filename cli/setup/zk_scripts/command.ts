import { Command } from "@commander-js/extra-typings";
import { scriptNames } from "./names.ts";
import {
  argument,
  file,
  type FlagRows,
  type FlagValues,
  wholeNumber,
  withFlags,
} from "../../lib/kit/command_line/flag_rows.ts";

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
    .addArgument(argument("<dir>", "file", "directory for the scripts"))
    .addHelpText("after", linksHelp)
    .action(async (directory) => {
      const { installLinks } = await import("./install_links.ts");
      installLinks(directory);
    });
}

/** `zkServer.sh`; hidden in the help of `zoon`. */
export function defineZkServerCommand() {
  return new Command("zk-server")
    .description("Do what zkServer.sh does.")
    .addArgument(
      argument("[action]", "text", "start, start-foreground, stop, restart, status, version or print-cmd", {
        mayBeEmpty: true,
      }),
    )
    .addArgument(
      argument("[zoo_cfg]", "file", "name of the file in the configuration directory, or a path", {
        mayBeEmpty: true,
      }),
    )
    .addHelpText("after", "\n--config DIR sets the configuration directory (default: $ZOOCFGDIR).")
    .action(async (action, file) => {
      const { runZkServer } = await import("./zk_server.ts");
      process.exitCode = await runZkServer(action, file);
    });
}

const initializeFlagRows = {
  configfile: { value: file, about: "the server's zoo.cfg" },
  myid: { value: wholeNumber(0, 1e15 - 1), about: "the server's id in the ensemble" },
  force: { about: "delete existing data" },
} satisfies FlagRows;

export type InitializeFlags = FlagValues<typeof initializeFlagRows>;

/** `zkServer-initialize.sh`; hidden in the help of `zoon`. */
export function defineInitializeCommand() {
  return withFlags(new Command("zk-server-initialize"), initializeFlagRows)
    .description("Create the data directories of a new server, as zkServer-initialize.sh does.")
    .action(async (flags) => (await import("./initialize.ts")).initialize(flags));
}
