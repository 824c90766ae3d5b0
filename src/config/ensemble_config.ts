import { timeouts } from "../base/timeouts.ts";
import { type EnsembleMember, type Membership, votersOf } from "../quorum/membership.ts";
import { type ConfigInput, makeMissingKeyProblem, makeWarning, refuse } from "./config_input.ts";
import { readQuorumSasl } from "./quorum_sasl.ts";
import { buildQuorumTls } from "./tls_config.ts";

/** Settings of a server in an ensemble. */
export interface EnsembleConfig extends Readonly<ReturnType<typeof buildMemberSettings>> {
  /** The server is not a member, but keeps a live copy of the data (`zoon mirror`). No key sets this. */
  readonly isMirror?: true;
}

/** Defaults that the simulator can override. As in Apache, a leader never assigns an epoch's last zxid. */
export const defaults = { silentLeaderMs: timeouts.silentLeaderMs, zxidCounterMax: 0xfffffffe };

/** Minimum of `silentLeaderMs`. With less, a garbage collection pause would depose a leader. */
const silentLeaderMsMin = 50;

/** Builds the settings of a member of an ensemble. @returns undefined for a standalone server. */
export function buildEnsemble(
  input: ConfigInput,
  membership: Membership,
  tickMs: number,
): EnsembleConfig | undefined {
  const { values, notices, problems } = input;
  const standaloneEnabled = values.standaloneEnabled;
  const voters = votersOf(membership).length;
  const hasObservers = membership.servers.length > voters;
  if (voters === 0) {
    if (!standaloneEnabled) {
      refuse(input, "standaloneEnabled", "needs at least one server.N line for a participant");
    } else if (hasObservers) refuseList(input, "observers need participants: add server.N lines");
    return undefined;
  }
  if (voters === 1 && standaloneEnabled) {
    if (hasObservers) {
      refuseList(input, "observers need a quorum: add participants, or set standaloneEnabled=false");
    }
    notices.push(
      makeWarning(
        "Only one server is listed: running standalone",
        { server: membership.servers[0].id },
        "no action is needed for a standalone server. For an ensemble, list the other members, too",
      ),
    );
    return undefined;
  }

  if (voters === 2) {
    notices.push(
      makeWarning(
        "Two servers cannot tolerate a failure: use at least three",
        {},
        "add a third server",
        "voter count",
      ),
    );
  } else if (voters > 2 && voters % 2 === 0 && membership.groups === undefined) {
    notices.push(
      makeWarning(
        "An even number of servers adds no fault tolerance: use an odd number",
        {},
        "add a voter, or turn one voter into an observer",
        "voter count",
      ),
    );
  }
  if ((values.initLimit ?? 0) === 0) problems.push(makeMissingKeyProblem(input, "initLimit", "10"));
  if ((values.syncLimit ?? 0) === 0) problems.push(makeMissingKeyProblem(input, "syncLimit", "5"));
  checkServerId(input, membership);

  const { preferredLeaders = [], silentLeaderMs } = values;
  if (silentLeaderMs > 0 && silentLeaderMs < silentLeaderMsMin) {
    refuse(input, "silentLeaderMs", `must be 0, or at least ${silentLeaderMsMin}`);
  }
  const unknown = preferredLeaders.filter((id) =>
    !membership.servers.some((one) => one.id === id && !one.observer)
  );
  if (unknown.length > 0) {
    notices.push(
      makeWarning(
        "preferredLeaders names servers that do not vote",
        { servers: unknown.join(", ") },
        "name only voters in preferredLeaders",
      ),
    );
  }
  return buildMemberSettings(input, membership, tickMs);
}

function buildMemberSettings(input: ConfigInput, membership: Membership, tickMs: number) {
  const { values } = input;
  const { initLimit = 0, syncLimit = 0, quorumCnxnTimeoutMs = -1 } = values;
  const epochWaitMs = values["leader.maxTimeToWaitForEpoch"];
  return {
    /** The newest membership that is known to be committed. */
    membership,
    /**
     * A newer membership that was proposed before the server stopped, from `<zoo.cfg>.dynamic.next`;
     * undefined if there is none. Until the server knows whether it was committed, quorums of both are
     * needed.
     */
    lastSeen: findNewerProposedMembership(input, membership),
    /** Dynamic file that holds the membership. */
    dynamicFile: values.dynamicConfigFile,
    /**
     * Absolute path of the zoo.cfg beside which a changed membership is written. Undefined if flags list the
     * servers: then changes are in memory only.
     */
    keptBeside: input.keptBeside,
    /** The membership can be changed by `reconfig`, and is written to dynamic files. */
    reconfigEnabled: values.reconfigEnabled,
    /** If true, a reconfiguration must leave at least two voters. */
    standaloneEnabled: values.standaloneEnabled,
    /** New sessions are local: only the server that opened a session knows of it. */
    localSessions: values.localSessionsEnabled,
    /** A local session becomes global when it creates its first ephemeral. */
    localSessionsUpgrade: values.localSessionsUpgradingEnabled,
    /** Servers may have several addresses. */
    multiAddress: values["multiAddress.enabled"],
    initLimitTicks: initLimit,
    syncLimitTicks: syncLimit,
    /**
     * Ticks in which a learner tries to reach its leader. The default is short, so that a leader that has
     * failed since its election is given up soon. Apache's is `initLimit`.
     */
    connectLimitTicks: values.connectToLearnerMasterLimit || Math.min(initLimit, syncLimit),
    /** Listen on all addresses for connections from other servers. */
    listenOnAllAddresses: values.quorumListenOnAllIPs,
    /** An observer writes txns to its disk. */
    observerSync: values.syncEnabled,
    /** The leader serves clients, too. */
    leaderServes: values.leaderServes,
    /** Preferred leaders. Any other leader hands the leadership over to one of them. */
    preferredLeaders: values.preferredLeaders ?? [],
    /** Settings of TLS between servers; undefined if it is off. */
    tls: buildQuorumTls(input),
    /** Settings of SASL logins between servers; undefined if they are off. */
    sasl: readQuorumSasl(input),
    /** Timeout for connecting to another server's election port. */
    electionConnectMs: values.cnxTimeout,
    /** A server that connects to the election port must introduce itself in this time. */
    electionHandshakeMs: quorumCnxnTimeoutMs > 0 ? quorumCnxnTimeoutMs : tickMs * syncLimit,
    /** How long a learner waits before it dials its leader again. */
    leaderRedialMs: values.leaderConnectDelayDuringRetryMs,
    /**
     * A leader without followers steps down if a voter still looks for a leader after this time. Infinity
     * waits for `initLimit`, which is Apache's default.
     */
    epochWaitMs: epochWaitMs === -1 ? Infinity : epochWaitMs,
    /** Shortest and longest interval of notifications in an election. */
    notificationMsMin: values["fastleader.minNotificationInterval"],
    notificationMsMax: values["fastleader.maxNotificationInterval"],
    /**
     * The last counter of an epoch's zxids. A leader that has used it steps down, since the next one does not
     * fit into 32 bits (ZOOKEEPER-1277). No key sets it.
     */
    zxidCounterMax: defaults.zxidCounterMax,
    /** Maximum number of attempts to bind the election port; 0 means no limit. */
    electionBindAttempts: values.electionPortBindRetry,
    /**
     * Maximum number of learners without a vote that are synchronized at once: by a snapshot, and by txns.
     */
    concurrentSnapshotSyncsMax: values["leader.maxConcurrentSnapSyncs"],
    concurrentDiffSyncsMax: values["leader.maxConcurrentDiffSyncs"],
    /** Upper bounds of an observer's random delays after it has lost its leader, in ms. */
    observerReconnectMs: values["observer.reconnectDelayMs"],
    observerElectionMs: values["observer.election.DelayMs"],
    /** Enables TCP keep-alive on connections between servers. */
    tcpKeepAlive: values.tcpKeepAlive,
  };
}

/** @returns The proposed membership, if it is newer and reconfigurations are enabled. */
function findNewerProposedMembership(
  { lastSeen, values }: ConfigInput,
  membership: Membership,
): Membership | undefined {
  if (lastSeen === undefined || values.reconfigEnabled !== true) return undefined;
  return lastSeen.version > membership.version ? lastSeen : undefined;
}

/**
 * @returns This server, as the server list describes it. A server that is being added may be in the proposed
 *   membership only; the quorum that commits the change may need it.
 */
export function findOwnMember(input: ConfigInput, membership: Membership): EnsembleMember | undefined {
  const lists = (server: EnsembleMember) => server.id === input.serverId;
  return membership.servers.find(lists) ??
    findNewerProposedMembership(input, membership)?.servers.find(lists);
}

function checkServerId(input: ConfigInput, membership: Membership): void {
  const { serverId, values } = input;
  const ids = membership.servers.map((server) => server.id).join(", ");
  if (serverId === undefined) {
    const rule = `is missing: write this server's id (${ids}) into it, or pass --id`;
    input.problems.push({ where: `${values.dataDir}/myid`, rule });
    return;
  }
  const own = findOwnMember(input, membership);
  if (own === undefined) {
    const wrong = `this server's id ${serverId} is not in the server list (${ids})`;
    const right = membership.version > 0
      // A list with a version was written by a reconfiguration.
      ? `to bring a removed server back, add its server.${serverId} line here, start it, and "reconfig -add" it`
      : `add its server.${serverId} line, or give it another id`;
    refuseList(input, `${wrong}: ${right}`);
  } else if (values.peerType !== undefined && (values.peerType === "observer") !== own.observer) {
    const role = own.observer ? "observer" : "participant";
    input.notices.push(
      makeWarning(
        "peerType does not match the server list, and is ignored",
        { id: serverId, role },
        `remove peerType: the line server.${serverId} decides the role`,
      ),
    );
  }
}

/** Records an error that concerns the whole server list. */
function refuseList({ values, file, problems }: ConfigInput, rule: string): void {
  problems.push({ where: values.dynamicConfigFile ?? file ?? "flags", rule });
}
