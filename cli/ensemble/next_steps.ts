import { formatDataDirFlag } from "../lib/connect/which_server/default_directories.ts";

/** @returns Example commands for another terminal in the same directory, formatted for a pipe. */
export function formatExampleCommands(
  { zoon, hosts, dataDir, leader, voters, consoleUrl, tlsFlags }: {
    /** The command that starts this program in that terminal. */
    readonly zoon: string;
    readonly hosts: string;
    readonly dataDir: string;
    readonly leader: number;
    readonly voters: number;
    /** URL of the console; undefined if no console is running. */
    readonly consoleUrl?: string;
    /** Flags with which commands connect by TLS; undefined if the ensemble has none. */
    readonly tlsFlags?: string;
  },
): string[] {
  const flag = formatDataDirFlag(dataDir);
  const server = flag === "" ? "" : ` -s ${hosts}`;
  return [
    "",
    "In another terminal, write and read something,",
    "",
    `  ${zoon} shell${server} create /hello world`,
    `  ${zoon} shell${server} get /hello`,
    "",
    // With fewer servers, the survivors could not elect a new leader.
    ...(voters < 3 ? ["and check the servers:", "", `  ${zoon} status${server}`] : [
      "then kill the leader, see who takes over, and bring it back:",
      "",
      `  ${zoon} ensemble kill ${leader}${flag}`,
      `  ${zoon} status${server}`,
      `  ${zoon} ensemble start ${leader}${flag}`,
    ]),
    "",
    "or do both in the browser:",
    "",
    `  ${consoleUrl ?? `${zoon} console --write${flag}`}`,
    "",
    ...(tlsFlags === undefined ? [] : [
      "The same ports accept TLS clients, for example:",
      "",
      `  ${zoon} shell${server} ${tlsFlags} whoami`,
      "",
    ]),
    `Any ZooKeeper client can connect to ${hosts}. Ctrl-C stops all servers.`,
    "",
  ];
}
