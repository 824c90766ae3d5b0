import { zookeeperVersion, zoonVersion } from "../../../src/admin/version.ts";
import { snapshotOnlyFlag } from "../../../src/consensus/learner_protocol.ts";
import { buildDate } from "../../../src/io/process/process_info.ts";
import { findDigestMismatches } from "../../lib/status/digest_findings.ts";
import type { Finding } from "../../lib/status/finding.ts";
import { checkNeededVoters, checkRunningMembers } from "../../lib/checks/member_checks.ts";
import { checkHealth } from "../../lib/checks/server_checks.ts";
import type { ServerEvidence } from "../../lib/status/server_evidence.ts";
import type { ServerReport } from "../../lib/status/server_report.ts";
import { isBefore, listChangesFromApache, tested } from "./apache_releases.ts";
import { describeNewTreeLimit } from "./tree_fit.ts";

/** The result of the check: whether the upgrade can start, and in which order. */
export interface UpgradePlan {
  /** The data that was loaded, if there were files to check. */
  readonly data?: string;
  /** Problems that must be fixed before the upgrade. */
  readonly obstacles: readonly Finding[];
  /** What to know before a running server is restarted. These are no obstacles. */
  readonly warnings?: readonly Finding[];
  /** TLS files that this user may not read. They are no obstacle: the server may run as another user. */
  readonly unchecked?: readonly string[];
  /** Why the `-D` flags in Apache's start script were not checked. That is no obstacle. */
  readonly uncheckedFlags?: string;
  /** A step to take before the first server is replaced. No four-letter word shows whether it is done. */
  readonly first?: string;
  /** Servers to replace, in this order; those that run this version already are left out. */
  readonly order: readonly { readonly server: string; readonly state: string; readonly version: string }[];
  /** How the servers will behave differently after the upgrade. */
  readonly changes: readonly string[];
}

/** This version as `srvr` reports it, without the build date. */
const thisVersion = `${zookeeperVersion}-zoon-${zoonVersion}`;

/** True if the server runs exactly this build. */
function isThisBuild({ version, built }: ServerReport): boolean {
  return version === thisVersion && built === buildDate;
}
/** Order of replacement. The leader comes last, so that there is only one election. */
const orderOfModes = ["observer", "read-only", "follower", "standalone", "leader"];

/** The first step of each migration of an ensemble, from 3.5 on. */
export const snapshotOnlyAdvice =
  `restart each Apache server of the ensemble with the JVM flag ${snapshotOnlyFlag}, unless it has that flag. ` +
  "Without it, an Apache leader can give a follower a wrong tree";

/** Zoon's followers do not pass txns on to observers. */
export const observerMasterAdvice =
  "An Apache observer with observerMasterPort never joins Zoon's voters: replace the observers first, or remove that key from their zoo.cfg";

/** @param servers Their replies to `srvr`, `conf`, `mntr` and `hash`. */
export function planUpgrade(servers: readonly ServerEvidence[]): UpgradePlan {
  const obstacles = checkHealth(servers).filter(({ severity }) => severity === "error");
  for (const { server, report } of servers) {
    if (report === undefined || !isBefore(report.version, tested.oldest) || report.mode === "standalone") {
      continue;
    }
    obstacles.push({
      severity: "error",
      where: server,
      seen: `runs ZooKeeper ${report.version}; mixed ensembles are tested with ${tested.text}`,
      advice: "upgrade the Apache servers to a tested version first",
    });
  }
  obstacles.push(...checkFollowersSynced(servers));
  const order = servers.flatMap(({ server, report }) =>
    report === undefined || isThisBuild(report) ? [] : [{
      server,
      state: report.mode,
      version: report.version === thisVersion ? `${thisVersion}, built on ${report.built}` : report.version,
    }]
  ).sort((one, other) => orderOfModes.indexOf(one.state) - orderOfModes.indexOf(other.state));
  const apacheVersions = order.map(({ version }) => version).filter((version) => !version.includes("-zoon-"));
  // If a server does not answer `conf`, there may be observers that the user did not name.
  const mayHaveObservers = servers.some(({ report, members }) =>
    report?.mode === "observer" ||
    (report?.mode !== "standalone" && (members?.join().includes(":observer") ?? true))
  );
  const changes = apacheVersions.length > 0 ? listChangesFromApache(apacheVersions) : [];
  if (mayHaveObservers && apacheVersions.some((version) => !isBefore(version, "3.6.0"))) {
    changes.push(observerMasterAdvice);
  }
  // A leader of 3.4 never sends txns from its log files, and has no such flag.
  const needsFlag = order.some(({ state, version }) =>
    state !== "standalone" && !version.includes("-zoon-") && !isBefore(version, "3.5.0")
  );
  const warnings = [...checkRunningMembers(servers, checkNeededVoters), ...findDigestMismatches(servers)]
    .filter(({ severity }) => severity === "warning");
  return {
    obstacles,
    ...warnings.length > 0 && { warnings },
    ...needsFlag && { first: snapshotOnlyAdvice },
    order,
    changes: [...changes, ...describeNewTreeLimit(servers)],
  };
}

/** Checks that all followers are synced. If one is behind or down, stopping another could lose the quorum. */
function checkFollowersSynced(servers: readonly ServerEvidence[]): Finding[] {
  const leader = servers.find(({ report }) => report?.mode === "leader");
  const synced = leader?.figures?.get("synced_followers");
  if (leader === undefined || synced === undefined) return [];
  const voters = (leader.members ?? []).filter((line) => !/:observer\b/.test(line)).length;
  if (Number(synced) >= voters - 1) return [];
  return [{
    severity: "error",
    where: leader.server,
    seen: `${synced} of ${voters - 1} followers are in step`,
    advice: "wait for the others, or start them: each restart takes one more server offline",
  }];
}
