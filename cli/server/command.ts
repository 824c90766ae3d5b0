import { Command } from "@commander-js/extra-typings";
import { serverFlagRows } from "../lib/server_config/server_flags.ts";
import { argument, withFlags } from "../lib/kit/command_line/flag_rows.ts";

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
  return withFlags(new Command("server"), serverFlagRows)
    .description("Run one server in the foreground.")
    .addArgument(argument("[zoo_cfg]", "file", "configuration file, in Apache ZooKeeper's format"))
    .addHelpText("after", more)
    .action(async (file, flags, command) => {
      if (flags.sampleConfig) return (await import("./print_sample.ts")).printSample(command);
      const { runServer } = await import("../lib/server_start/run_server.ts");
      await runServer(file, flags);
    });
}
