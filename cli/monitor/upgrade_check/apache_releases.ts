/** Which releases of Apache Zoon can replace, and what changes for the users of each. */

/** The releases with which mixed ensembles are tested. */
export const tested = { oldest: "3.4.6", next: "3.11.0", text: "3.4.6 to 3.10" };

/**
 * @param version As `srvr` reports it, such as `3.4.14-4c25d480`.
 * @param releases The first release with some change, in each line that has got it, oldest first.
 * @returns True if the version lacks that change. False if the text is not a version.
 */
export function isBefore(version: string, ...releases: string[]): boolean {
  const parse = (text: string) => text.split(".", 3).map((part) => parseInt(part, 10));
  const [major, minor, patch] = parse(version);
  const lines = releases.map(parse);
  const [firstMajor, firstMinor, firstPatch] = lines.find((line) => line[0] === major && line[1] === minor) ??
    lines.at(-1)!;
  return (major - firstMajor || minor - firstMinor || patch - firstPatch) < 0;
}

export const purgeChange =
  "Zoon removes old snapshots and logs every hour by default, unless its first start finds more than three snapshots. " +
  "If a script of yours removes them, remove that script, and set autopurge.purgeInterval=1 instead";

/** Differences between Apache's server and Zoon with the same zoo.cfg. */
export const changesFromApache: readonly string[] = [
  purgeChange,
  "JVM settings such as -Xmx have no effect",
  "There is no JMX, and Java agents are not loaded: for Prometheus set metricsProvider.className",
];

/** The words are those that monitors ask of 3.4, and `hash` for `zoon doctor`. */
export const whitelistChange =
  "Without 4lw.commands.whitelist, Zoon answers only the four-letter word srvr, and ZooKeeper 3.4 nearly all. " +
  "To keep monitoring that was set up for 3.4, add this line to zoo.cfg: " +
  "4lw.commands.whitelist=conf,cons,crst,dump,envi,hash,isro,mntr,ruok,srst,srvr,stat,wchs";

/** Each row has a change, and the versions whose users notice it. */
const changesByVersion: readonly (readonly [string, (version: string) => boolean])[] = [
  [whitelistChange, (version) => isBefore(version, "3.5.3")],
  [
    "The HTTP port 8080 is open only with admin.enableServer=true or another admin key",
    (version) => !isBefore(version, "3.5.0") && isBefore(version, "3.10.0"),
  ],
  [
    "exists needs READ permission on the znode, and so does a watch event. Without it, exists fails with NOAUTH, and the event is not sent",
    (version) => isBefore(version, "3.8.4", "3.9.2"),
  ],
  [
    "getACL needs READ or ADMIN permission. Without ADMIN, it hides the hashes of passwords",
    (version) => isBefore(version, "3.4.14", "3.5.5"),
  ],
  [
    "Without DELETE permission on the parent, a delete of a missing znode fails with NOAUTH, not NONODE",
    (version) => isBefore(version, "3.6.0"),
  ],
  [
    "The average latency in srvr, stat and mntr has decimals, so monitoring must not read it as an integer",
    (version) => isBefore(version, "3.6.0"),
  ],
  [
    "There is a new znode, /zookeeper/config, which lists the members",
    (version) => isBefore(version, "3.5.0"),
  ],
  ...[
    "A container that never had a child is not deleted. To delete it after 5 minutes, set znode.container.maxNeverUsedIntervalMs=300000",
    "Counters for Prometheus do not end in _total",
    "A key such as admin.serverPort opens the HTTP port, unless admin.enableServer=false is set",
  ].map((change) => [change, (version: string) => isFrom(version, "3.10.0")] as const),
];

/** True if the version is this release or a later one. */
function isFrom(version: string, release: string): boolean {
  return /^\d/.test(version) && !isBefore(version, release);
}

/** @param versions The versions of the Apache servers that are replaced. */
export function listChangesFromApache(versions: readonly string[]): string[] {
  const untested = versions.find((version) => isFrom(version, tested.next));
  return [
    ...changesFromApache,
    ...changesByVersion.filter(([, isNoticed]) => versions.some(isNoticed)).map(([change]) => change),
    ...untested === undefined
      ? []
      : [`There may be other differences: Zoon is tested with ${tested.text}, not with ${untested}`],
  ];
}
