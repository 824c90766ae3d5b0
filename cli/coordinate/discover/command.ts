import { type ClientFlags, createClientCommand, serversHelp } from "../../lib/connect/client_flags.ts";
import {
  argument,
  duration,
  type FlagRows,
  type FlagValues,
  text,
} from "../../lib/kit/command_line/flag_rows.ts";

const more = `
Without a NAME it prints the names of all services below PATH. With one it prints address:port of
each enabled instance, one per line. --wait waits for a server to come up and an instance to appear.

With --register it registers an instance for as long as the command runs, or, without a command, until
it receives a signal.

${serversHelp}

Exit code: 0 done, 1 there is no such service or instance, 124 none appeared within --timeout, 125 zoon
failed, 2 wrong usage. With --register, that of the command; 126 the command cannot be run, 127 it was
not found; 128 plus the signal's number after a signal.

Examples:
  $ zoon discover /services
  $ curl "http://$(zoon discover /services api --one)/health"
  $ zoon discover /services db --wait --timeout 30s && ./start
  $ zoon discover /services api --register 10.0.0.7:8080 -- ./api-server`;

const flagRows = {
  one: { about: "print one instance, chosen at random" },
  wait: { about: "wait until the service has an instance" },
  timeout: {
    short: "w",
    value: duration,
    about: "how long to wait, such as 30s; implies --wait (default: forever)",
  },
  register: {
    value: text("address:port", "address"),
    conflicts: ["one", "wait", "timeout"],
    about: "register an instance",
  },
  payload: { value: text("json"), about: "with --register: JSON payload to publish with the instance" },
  json: { about: "print the result as a JSON array" },
} satisfies FlagRows;

export type DiscoverFlags = ClientFlags & FlagValues<typeof flagRows>;

/** `zoon discover`: finds services and registers them. */
export function defineDiscoverCommand() {
  return createClientCommand("discover", flagRows)
    .description("List the instances of a service, or register one.")
    .usage("[options] <path> [name] [-- <command...>]")
    .addArgument(argument("<path>", "znode", "parent znode of all services"))
    .argument("[name]", "name of a service")
    .addArgument(argument("[command...]", "data", "with --register: command that provides the service"))
    .addHelpText("after", more)
    .action(async (path, name, command, flags) => {
      const { runDiscover } = await import("./run.ts");
      process.exitCode = await runDiscover(path, name, command, flags);
    });
}
