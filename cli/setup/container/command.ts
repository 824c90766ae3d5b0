import { Command } from "@commander-js/extra-typings";

const more = `
This is the entry point of Zoon's container image. It takes the variables of the official image
"zookeeper" (ZOO_MY_ID, ZOO_SERVERS, ZOO_TICK_TIME, ZOO_CFG_EXTRA …), those of Bitnami's
(ZOO_SERVER_ID, ZOO_PORT_NUMBER …) and those of Confluent's (ZOOKEEPER_SERVERS …), also from files via
NAME_FILE. It warns about variables that have no effect. Before the server or another command
starts, it writes zoo.cfg and myid, unless you have supplied them.

Examples:
  $ docker run -p 2181:2181 zoon
  $ docker run -e ZOO_MY_ID=1 -e ZOO_SERVERS="server.1=zk1:2888:3888;2181 server.2=…" zoon
  $ docker run -it zoon zkCli.sh -server zk1
  $ zoon container --print`;

/** `zoon container`: a server configured by environment variables. */
export function defineContainerCommand() {
  return new Command("container")
    .description("Run a server that is configured by the variables of ZooKeeper's container images.")
    .argument("[command...]", "another command to run in place of the server, such as zkCli.sh")
    .passThroughOptions()
    .option("--print", "print the zoo.cfg and do not start")
    .addHelpText("after", more)
    .action(async (command, flags) => {
      const { runContainer } = await import("./run.ts");
      await runContainer(command, { isPrinted: flags.print === true });
    });
}
