import { basename } from "node:path";

/**
 * ZooKeeper's scripts that `zoon` replaces when it is called by their names, and the arguments that each
 * stands for.
 */
const scripts: Readonly<Record<string, readonly string[]>> = {
  "zkServer.sh": ["zk-server"],
  "zkServer-initialize.sh": ["zk-server-initialize"],
  "zkCli.sh": ["shell", "--as-zkcli"],
  "zkTxnLogToolkit.sh": ["txn-log"],
  "zkSnapShotToolkit.sh": ["snapshot"],
  "zkSnapshotComparer.sh": ["snapshot", "compare"],
  "zkSnapshotRecursiveSummaryToolkit.sh": ["snapshot", "--sizes"],
  "zkCleanup.sh": ["purge"],
  // Not --ready: Kubernetes' tutorial starts the second pod only after the first has passed this probe.
  "zookeeper-ready": ["health", "-s"],
};

/** Scripts from ZooKeeper's container images. In Zoon's image they are links. */
const imageScripts: Readonly<Record<string, readonly string[]>> = {
  "docker-entrypoint.sh": ["container"],
  "entrypoint.sh": ["container"],
  "run.sh": ["container"],
  "healthcheck.sh": ["health"],
};

/** The script names that `zoon install-links` installs. */
export const scriptNames: readonly string[] = Object.keys(scripts);

/** An installed script passes this flag and its own name to zoon as the first two arguments. */
export const scriptFlag = "--as-script";

/** True for the scripts that source `java.env` and similar files. */
export function sourcesEnvFiles(calledAs: string): boolean {
  const name = basename(calledAs);
  return name.startsWith("zk") && scriptNames.includes(name);
}

/**
 * @param calledAs How the program was called, such as `/usr/bin/zkCli.sh`.
 * @returns The arguments for `zoon`: those that the script's name stands for, then the caller's.
 */
export function translateScriptCall(calledAs: string, words: readonly string[]): string[] {
  const name = basename(calledAs);
  const ownWords = scripts[name] ?? imageScripts[name];
  if (ownWords === undefined) return [...words];
  // Accept `-json` with a single dash, as Apache's SnapshotFormatter does.
  return [...ownWords, ...words.map((word) => word === "-json" ? "--json" : word)];
}
