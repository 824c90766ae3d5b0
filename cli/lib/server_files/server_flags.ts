/** Flags that stand for a key of zoo.cfg, by the name Commander gives them. */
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

export type ServerFlags =
  & { readonly [F in keyof typeof configFlags]?: string }
  & {
    readonly id?: string;
    readonly set?: readonly string[];
    readonly logLevel: "debug" | "info" | "warn" | "error";
    readonly logFormat: "text" | "json";
    readonly json?: true;
    readonly exitWithParent?: true;
    readonly workers?: string;
    readonly console?: number;
    readonly consoleWrite?: true;
    /** For local ensembles: commands on stdin cut the server off from the others, or slow its disk. */
    readonly faultsByStdin?: true;
  };
