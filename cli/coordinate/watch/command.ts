import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import { argument, duration, type FlagRows, type FlagValues } from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Without a command it prints a line for each event; --data appends the data to the line. A command
runs without a shell, and has the variables ZOON_EVENT, ZOON_PATH and ZOON_ZXID. With --data it gets
the data on standard input; if the znode is missing, the input is empty and ZOON_EXISTS is false.

${serversHelp}

Exit code: 0 done (--once, --timeout), 1 failed, 2 wrong usage, 124 no event came within --timeout,
126 the command cannot be run, 127 it was not found, 128 plus the signal's number after a signal,
else that of the command.

Examples:
  $ zoon watch -r /config
  $ zoon watch /config/nginx --data -- sh -c 'if $ZOON_EXISTS; then cat > /etc/nginx/nginx.conf && nginx -s reload; fi'
  $ zoon watch --once --timeout 30s /ready && echo go`;

const flagRows = {
  recursive: { short: "r", about: "also watch all descendants of the znode" },
  once: { about: "exit after the first event" },
  timeout: { value: duration, about: "exit after this time, such as 30s (default: never)" },
  initial: { about: "emit an Initial event at startup, before any change" },
  data: { about: "read the data of the znode at each event" },
  "keep-going": { about: "continue if the command fails or the data cannot be read" },
  json: { about: "print each event as one line of JSON" },
} satisfies FlagRows;

export type WatchFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon watch`: prints the events of a znode or subtree, or runs a command for them. */
export function defineWatchCommand() {
  return createClientCommand("watch", flagRows)
    .description("Print each change of a znode, or run a command for it.")
    .usage("[options] <path> [-- <command...>]")
    .addArgument(argument("<path>", "znode", "znode to watch"))
    .addArgument(argument("[command...]", "data", "command to run for each change"))
    .addHelpText("after", more)
    .action(async (path, command, flags) => {
      const { runWatch } = await import("./run.ts");
      process.exitCode = await runWatch(path, command, flags);
    });
}
