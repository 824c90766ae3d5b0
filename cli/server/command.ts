import { Command, Option } from "@commander-js/extra-typings";
import { collect, createWholeNumberParser } from "../lib/kit/command_line/flags.ts";

const more = `
Without ZOO_CFG it runs standalone on 127.0.0.1:2181 with its data in ./zoon-data. Flags override
the file, and the file overrides -Dzookeeper.X=Y in JVMFLAGS and in java.env beside it. Once it
serves clients it prints one line on stdout. Its log goes to stderr. SIGTERM or SIGINT stops it.

Examples:
  $ zoon server
  $ zoon server --sample-config > zoo.cfg
  $ zoon server /etc/zookeeper/conf/zoo.cfg --log-format json
  $ zoon server --client-port 0 --data-dir /tmp/zk --set snapCount=1000
  $ zoon server --workers 4`;

/** `zoon server [ZOO_CFG]`: one server in the foreground. */
export function defineServerCommand() {
  return new Command("server")
    .description("Run one server in the foreground.")
    .argument("[zoo_cfg]", "configuration file, in Apache ZooKeeper's format")
    .option("--sample-config", "print a commented zoo.cfg and exit")
    .option("--client-port <port>", "port for clients; 0 picks a free one and prints it (default: 2181)")
    .option("--client-address <host>", "address for clients (default: 127.0.0.1 without ZOO_CFG, else all)")
    .option("--data-dir <dir>", "directory for snapshots (default: ./zoon-data)")
    .option("--data-log-dir <dir>", "directory for transaction logs (default: the snapshot directory)")
    .option("--tick-time <ms>", "length of a tick, the base unit for timeouts (default: 3000)")
    .option("--min-session-timeout <ms>", "shortest session timeout (default: 2 ticks)")
    .option("--max-session-timeout <ms>", "longest session timeout (default: 20 ticks)")
    .option("--max-client-cnxns <n>", "maximum connections per client address; 0 for no limit (default: 60)")
    .option("--snap-count <n>", "transactions between snapshots (default: 100000)")
    .option(
      "--four-letter-words <list>",
      "four-letter words to answer, such as ruok,mntr or * (default: srvr)",
    )
    .option("--jute-maxbuffer <bytes>", "maximum request size (default: 1048575)")
    .option("--set <key=value>", "set any zoo.cfg key; may be repeated", collect)
    .option("--id <n>", "id of this server in its ensemble (default: read from the myid file)")
    .option(
      "--workers <n>",
      "number of processes that serve clients, including the main one; Linux only (default: 1)",
    )
    .option(
      "--console <port>",
      "serve a web console for this server and its znodes on 127.0.0.1",
      createWholeNumberParser(0, 65535),
    )
    .option("--console-write", "allow the --console page to change znodes")
    .addOption(
      new Option("--log-level <level>", "lowest level to log")
        .choices(["debug", "info", "warn", "error"] as const).default("info" as const),
    )
    .addOption(
      new Option("--log-format <format>", "format of the log").choices(["text", "json"] as const)
        .default("text" as const),
    )
    .option("--json", "print the ready line as one JSON object")
    .option("--exit-with-parent", "stop when the parent process ends")
    .addOption(new Option("--faults-by-stdin").hideHelp())
    .addOption(new Option("--peer-delay-ms <n>").argParser(Number).hideHelp())
    // Has no effect. zkServer.sh passes it, for watchdogs that search the list of processes.
    .addOption(new Option("--main-class <name>").hideHelp())
    .addHelpText("after", more)
    .action(async (file, flags, command) => {
      if (flags.sampleConfig) return (await import("./print_sample.ts")).printSample(command);
      const { runServer } = await import("../lib/server_start/run_server.ts");
      await runServer(file, flags);
    });
}
