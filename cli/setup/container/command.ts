import { Command } from "@commander-js/extra-typings";
import { argument, type FlagRows, withFlags } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
This is the entry point of Zoon's container image. It accepts the environment variables of the
official "zookeeper" image (ZOO_MY_ID, ZOO_SERVERS, ZOO_TICK_TIME, ZOO_CFG_EXTRA …), Bitnami's image
(ZOO_SERVER_ID, ZOO_PORT_NUMBER …) and Confluent's image (ZOOKEEPER_SERVERS …). Set NAME_FILE to
read a value from a file. It warns about variables that have no effect. Before the server or another
command starts, it writes zoo.cfg and myid, unless you have supplied them.

Examples:
  $ docker run -p 2181:2181 zoon
  $ docker run -e ZOO_MY_ID=1 -e ZOO_SERVERS="server.1=zk1:2888:3888;2181 server.2=…" zoon
  $ docker run -it zoon zkCli.sh -server zk1
  $ zoon container --print`;

const flagRows = {
  print: { about: "print the zoo.cfg and do not start" },
} satisfies FlagRows;

/** `zoon container`: a server configured by environment variables. */
export function defineContainerCommand() {
  return withFlags(new Command("container"), flagRows)
    .description("Run a server that is configured by the variables of ZooKeeper's container images.")
    .addArgument(
      argument("[command...]", "data", "another command to run in place of the server, such as zkCli.sh"),
    )
    .passThroughOptions()
    .addHelpText("after", more)
    .action(async (command, flags) => {
      const { runContainer } = await import("./run.ts");
      await runContainer(command, { isPrinted: flags.print === true });
    });
}
