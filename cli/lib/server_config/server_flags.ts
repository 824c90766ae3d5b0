/** Maps command-line flags, by their Commander names, to the zoo.cfg keys that they set. */
export const configFlags = {
  clientPort: "clientPort",
  clientAddress: "clientPortAddress",
  dataDir: "dataDir",
  dataLogDir: "dataLogDir",
  tickTime: "tickTime",
  minSessionTimeout: "minSessionTimeout",
  maxSessionTimeout: "maxSessionTimeout",
  maxClientCnxns: "maxClientCnxns",
  snapCount: "snapCount",
  fourLetterWords: "4lw.commands.whitelist",
  juteMaxbuffer: "jute.maxbuffer",
} as const;

/** The flags that are part of a server's configuration. */
export type ConfigFlags =
  & { readonly [F in keyof typeof configFlags]?: string }
  & { readonly id?: string; readonly set?: readonly string[] };

export type ServerFlags =
  & ConfigFlags
  & {
    readonly logLevel: "debug" | "info" | "warn" | "error";
    readonly logFormat: "text" | "json";
    readonly json?: true;
    readonly exitWithParent?: true;
    /** Set if `zkServer.sh` starts the server. */
    readonly mainClass?: string;
    readonly workers?: string;
    readonly console?: number;
    readonly consoleWrite?: true;
    /** Accept commands on stdin that isolate the server or slow its disk. Local ensembles use this. */
    readonly faultsByStdin?: true;
    readonly peerDelayMs?: number;
  };
