import {
  choice,
  directory,
  type FlagRow,
  type FlagValues,
  port,
  setting,
  text,
} from "../kit/command_line/flag_rows.ts";

/** The flags of `zoon server`. One with a `key` sets that key of zoo.cfg. */
export const serverFlagRows = {
  "sample-config": { about: "print a commented zoo.cfg and exit" },
  "client-port": {
    key: "clientPort",
    value: text("port"),
    about: "port for clients; 0 picks a free one and prints it (default: 2181)",
  },
  "client-address": {
    key: "clientPortAddress",
    value: text("host", "address"),
    about: "address for clients (default: 127.0.0.1 without ZOO_CFG, else all)",
  },
  "data-dir": {
    key: "dataDir",
    value: directory,
    about: "directory for snapshots (default: ./zoon-data)",
  },
  "data-log-dir": {
    key: "dataLogDir",
    value: directory,
    about: "directory for transaction logs (default: the snapshot directory)",
  },
  "tick-time": {
    key: "tickTime",
    value: text("ms", "number"),
    about: "length of a tick, the base unit for timeouts (default: 3000)",
  },
  "min-session-timeout": {
    key: "minSessionTimeout",
    value: text("ms", "number"),
    about: "shortest session timeout (default: 2 ticks)",
  },
  "max-session-timeout": {
    key: "maxSessionTimeout",
    value: text("ms", "number"),
    about: "longest session timeout (default: 20 ticks)",
  },
  "max-client-cnxns": {
    key: "maxClientCnxns",
    value: text("n", "number"),
    about: "maximum connections per client address; 0 for no limit (default: 60)",
  },
  "snap-count": {
    key: "snapCount",
    value: text("n", "number"),
    about: "transactions between snapshots (default: 100000)",
  },
  "four-letter-words": {
    key: "4lw.commands.whitelist",
    value: text("list"),
    about: "four-letter words to answer, such as ruok,mntr or * (default: srvr)",
  },
  "jute-maxbuffer": {
    key: "jute.maxbuffer",
    value: text("bytes", "number"),
    about: "maximum request size (default: 1048575)",
  },
  set: { value: setting, about: "set any zoo.cfg key; may be repeated" },
  id: {
    value: text("n", "number"),
    about: "id of this server in its ensemble (default: read from the myid file)",
  },
  workers: {
    value: text("n", "number"),
    about: "number of processes that serve clients, including the main one; Linux only (default: 1)",
  },
  console: { value: port, about: "serve a web console for this server and its znodes on 127.0.0.1" },
  "console-write": { about: "allow the --console page to change znodes" },
  "log-level": {
    value: choice("level", ["debug", "info", "warn", "error"]),
    default: "info",
    about: "lowest level to log",
  },
  "log-format": { value: choice("format", ["text", "json"]), default: "text", about: "format of the log" },
  json: { about: "print the ready line as one JSON object" },
  "exit-with-parent": { about: "stop when the parent process ends" },
  // For local ensembles: accept commands on stdin that isolate the server or slow its disk.
  "faults-by-stdin": {},
  "peer-delay-ms": { value: { name: "n", kind: "number", read: Number } },
  "site-ports": {
    value: { name: "ports", kind: "text", read: (list: string) => list.split(",").map(Number) },
  },
  // zkServer.sh passes it, for watchdogs that search the list of processes.
  "main-class": { value: text("name") },
} satisfies Record<string, FlagRow & { key?: string }>;

export type ServerFlags = FlagValues<typeof serverFlagRows>;
