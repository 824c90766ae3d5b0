export interface EnsembleFlags {
  readonly observers?: number;
  readonly basePort?: number;
  readonly dataDir?: string;
  readonly fresh?: true;
  readonly tls?: true;
  readonly tickTime?: number;
  readonly set?: readonly string[];
  readonly json?: true;
  readonly exitWithParent?: true;
  /** Hidden, for `ChildEnsemble`: stop when standard input closes. */
  readonly exitWithStdin?: true;
  /** Hidden: also remove the directory when standard input closes. */
  readonly temporary?: true;
  /** Hidden, for `zoon bench --network-delay`: added to each round trip between the servers. */
  readonly peerDelayMs?: number;
}
