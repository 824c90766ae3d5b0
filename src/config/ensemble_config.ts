import type { ConfigProblem } from "./config_error.ts";
import { type ConfigParts, entryOf, missing, notice } from "./config_parts.ts";
import { defaults } from "./defaults.ts";
import type { EnsembleConfig, EnsembleMember, Membership } from "./server_config.ts";
import { buildQuorumTls, type QuorumTlsConfig } from "./tls_config.ts";

/** Below this, ms, a pause of the garbage collector would depose a leader. */
const silentLeaderMsMin = 50;

/** Builds the settings of a member of an ensemble. @returns undefined for a standalone server. */
export function buildEnsemble(
  parts: ConfigParts,
  membership: Membership,
  tickMs: number,
  problems: ConfigProblem[],
): EnsembleConfig | undefined {
  const { values, notices } = parts;
  const standaloneEnabled = values.standaloneEnabled ?? true;
  const voters = membership.servers.filter((server) => !server.observer).length;
  const observers = membership.servers.length - voters;
  if (voters === 0) {
    if (!standaloneEnabled) {
      problems.push({
        ...entryOf(parts, "standaloneEnabled"),
        rule: "needs at least one server.N line of a participant",
      });
    } else if (observers > 0) {
      problems.push({ where: listPlace(parts), rule: "observers need participants: add server.N lines" });
    }
    return undefined;
  }
  if (voters === 1 && standaloneEnabled) {
    if (observers > 0) {
      problems.push({
        where: listPlace(parts),
        rule: "observers need a quorum: add participants, or standaloneEnabled=false",
      });
    }
    notices.push({
      level: "warn",
      message: "Only one server is listed: running standalone",
      fields: { server: membership.servers[0].id },
    });
    return undefined;
  }

  if (voters === 2) notices.push(notice("Two servers tolerate no failure: use at least three"));
  else if (voters > 2 && voters % 2 === 0) {
    notices.push(notice("An even number of servers tolerates no more failures than one server less"));
  }
  if ((values.initLimit ?? 0) === 0) problems.push(missing(parts, "initLimit", "10"));
  if ((values.syncLimit ?? 0) === 0) problems.push(missing(parts, "syncLimit", "5"));
  checkServerId(parts, membership, problems);

  const { preferredLeaders = [], silentLeaderMs = 0 } = values;
  if (silentLeaderMs > 0 && silentLeaderMs < silentLeaderMsMin) {
    problems.push({
      ...entryOf(parts, "silentLeaderMs"),
      rule: `must be 0, or at least ${silentLeaderMsMin}`,
    });
  }
  const unknown = preferredLeaders.filter((id) =>
    !membership.servers.some((one) => one.id === id && !one.observer)
  );
  if (unknown.length > 0) {
    notices.push(notice("preferredLeaders names servers that do not vote", { servers: unknown.join(", ") }));
  }

  const initLimitTicks = values.initLimit ?? 0;
  const syncLimitTicks = values.syncLimit ?? 0;
  return {
    membership,
    lastSeen: newerLastSeen(parts, membership),
    dynamicFile: values.dynamicConfigFile,
    keptBeside: parts.keptBeside,
    reconfigEnabled: values.reconfigEnabled ?? false,
    standaloneEnabled,
    localSessions: values.localSessionsEnabled ?? false,
    localSessionsUpgrade: values.localSessionsUpgradingEnabled ?? false,
    multiAddress: values["multiAddress.enabled"] ?? false,
    initLimitTicks,
    syncLimitTicks,
    connectLimitTicks: values.connectToLearnerMasterLimit || Math.min(initLimitTicks, syncLimitTicks),
    listenOnAllAddresses: values.quorumListenOnAllIPs ?? false,
    observerSync: values.syncEnabled ?? true,
    leaderServes: values.leaderServes ?? true,
    silentLeaderMs: values.silentLeaderMs ?? defaults.silentLeaderMs,
    preferredLeaders,
    tls: securedBetweenServers(parts, problems),
    sasl: parts.readQuorumSasl(),
    electionConnectMs: values.cnxTimeout ?? defaults.electionConnectMs,
    electionHandshakeMs: positiveOr(values.quorumCnxnTimeoutMs, tickMs * syncLimitTicks),
    leaderRedialMs: values.leaderConnectDelayDuringRetryMs ?? defaults.leaderRedialMs,
    epochWaitMs: epochWaitMs(values["leader.maxTimeToWaitForEpoch"]),
    notificationMsMin: values["fastleader.minNotificationInterval"] ?? defaults.notificationMsMin,
    notificationMsMax: values["fastleader.maxNotificationInterval"] ?? defaults.notificationMsMax,
    zxidCounterMax: defaults.zxidCounterMax,
    electionBindAttempts: values.electionPortBindRetry ?? defaults.electionBindAttempts,
    concurrentSnapshotSyncsMax: values["leader.maxConcurrentSnapSyncs"] ?? defaults.concurrentSnapshotSyncs,
    concurrentDiffSyncsMax: values["leader.maxConcurrentDiffSyncs"] ?? defaults.concurrentDiffSyncs,
    observerReconnectMs: values["observer.reconnectDelayMs"] ?? 0,
    observerElectionMs: values["observer.election.DelayMs"] ?? defaults.observerElectionMs,
    tcpKeepAlive: values.tcpKeepAlive ?? false,
  };
}

/** @returns TLS between servers; undefined if no key asks for it. */
function securedBetweenServers(parts: ConfigParts, problems: ConfigProblem[]): QuorumTlsConfig | undefined {
  const { values } = parts;
  const dials = values.sslQuorum === true;
  const takesPlain = values.portUnification === true;
  if (!dials && !takesPlain) return undefined;
  return buildQuorumTls(values, { dials, takesPlain }, (rule) => {
    problems.push({ ...entryOf(parts, dials ? "sslQuorum" : "portUnification"), rule });
  });
}

/** @returns The proposed membership, if it is newer and reconfigurations are enabled. */
function newerLastSeen({ lastSeen, values }: ConfigParts, membership: Membership): Membership | undefined {
  if (lastSeen === undefined || values.reconfigEnabled !== true) return undefined;
  return lastSeen.version > membership.version ? lastSeen : undefined;
}

/**
 * @returns This server, as the server list describes it. A server that is being added may be in the proposed membership only; the
 *   quorum that commits the change may need it.
 */
export function ownMember(parts: ConfigParts, membership: Membership): EnsembleMember | undefined {
  const lists = (server: EnsembleMember) => server.id === parts.serverId;
  return membership.servers.find(lists) ?? newerLastSeen(parts, membership)?.servers.find(lists);
}

function checkServerId(parts: ConfigParts, membership: Membership, problems: ConfigProblem[]): void {
  const { serverId, values } = parts;
  const ids = membership.servers.map((server) => server.id).join(", ");
  if (serverId === undefined) {
    const rule = `is missing: write this server's id (${ids}) into it, or give --id`;
    problems.push({ where: `${values.dataDir}/myid`, rule });
    return;
  }
  const own = ownMember(parts, membership);
  if (own === undefined) {
    const wrong = `my id ${serverId} is not among the servers ${ids}`;
    const right = membership.version > 0
      // A list with a version was written by a reconfiguration.
      ? `to take a removed server in again, add its server.${serverId} line here, start it, and "reconfig -add" it`
      : `add its server.${serverId} line, or give it another id`;
    problems.push({ where: listPlace(parts), rule: `${wrong}: ${right}` });
  } else if (values.peerType !== undefined && (values.peerType === "observer") !== own.observer) {
    const role = own.observer ? "observer" : "participant";
    parts.notices.push(
      notice("The server list decides, and peerType does not match it", { id: serverId, role }),
    );
  }
}

function listPlace(parts: ConfigParts): string {
  return parts.values.dynamicConfigFile ?? parts.file ?? "flags";
}

function positiveOr(given: number | undefined, otherwise: number): number {
  return given !== undefined && given > 0 ? given : otherwise;
}

/** With -1 only `initLimit` counts, which is Apache's default. */
function epochWaitMs(given: number | undefined): number {
  return given === -1 ? Infinity : given ?? defaults.epochWaitMs;
}
