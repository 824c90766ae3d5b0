import type { ClientOptions, Credentials } from "../../../mod.ts";

export interface ShellOptions {
  readonly server: string;
  /** Where the server list came from: `-s`, `ZOON_SERVER`, or the default. */
  readonly serverSource: "flag" | "variable" | "default";
  /** The session timeout to ask for. */
  readonly timeoutMs: number;
  /** True if `--timeout` was given. */
  readonly hasTimeoutFlag: boolean;
  readonly readOnly: boolean;
  /** True to wait for a server up to the session timeout, instead of 5 s. */
  readonly waitForConnection: boolean;
  /** Credentials that are added to each session with these servers. */
  readonly auth: readonly Credentials[];
  /** The user who logs in to these servers by SASL. */
  readonly sasl?: ClientOptions["sasl"];
  readonly json: boolean;
  /** True if a script continues after a failure. */
  readonly keepGoing: boolean;
  /** True to also pipeline lines that use `-p` or `-v`. Implies `keepGoing`. */
  readonly isPipeline: boolean;
  /** The script files given with `-f`. */
  readonly files: readonly string[];
  /** True to parse the script without running it. */
  readonly checkOnly: boolean;
  /** True to treat every warning as an error. */
  readonly isStrict: boolean;
  /** The values of `--var`. */
  readonly variables: ReadonlyMap<string, string>;
  /** True to parse and print as Apache's zkCli.sh does. */
  readonly isZkCli: boolean;
}
