import type { KeeperFeature } from "../base/keeper_feature_names.ts";
import type { ClientAddress, Membership } from "../quorum/membership.ts";
import type { PrincipalRule } from "./auth_to_local.ts";
import type { QuorumSaslConfig } from "./quorum_sasl.ts";
import type { HttpTlsConfig, QuorumTlsConfig, TlsConfig } from "./tls_config.ts";

export type { ClientAddress, EnsembleAddress, EnsembleMember, Membership } from "../quorum/membership.ts";

/** Settings of txn log and snapshots. Names in parentheses are the keys of zoo.cfg. */
export interface StorageConfig {
  /** Directory with `myid` and the snapshots' `version-2` (`dataDir`). */
  readonly dataDir: string;
  /** Directory with the logs' `version-2` (`dataLogDir`; default: `dataDir`). */
  readonly dataLogDir: string;
  /** Make `version-2` if it is missing (`datadir.autocreate`). */
  readonly createDirectories: boolean;
  /** Start with an empty database if there is none (`db.autocreate`). */
  readonly createDatabase: boolean;
  /** Most txns between two snapshots, at least 2 (`snapCount`). The actual number is random, between half of it and all. */
  readonly snapshotEveryTxns: number;
  /** Most log bytes between two snapshots, random as well; undefined is no limit (`snapSizeLimitInKb`). */
  readonly snapshotEveryBytes: number | undefined;
  /** Most bytes of a log file; undefined is no limit (`txnLogSizeLimitInKb`). */
  readonly logFileBytesMax: number | undefined;
  /** A log file grows by this many bytes at once; 0 does not preallocate (`preAllocSize`). */
  readonly logPreallocateBytes: number;
  /** Fsync the log before a txn is acknowledged (`forceSync`). */
  readonly forceSync: boolean;
  /** A warning is logged if an fsync takes longer, ms (`fsync.warningthresholdms`). */
  readonly syncWarningMs: number;
  /** Compression of new snapshots (`snapshot.compression.method`). Others can be read, too. */
  readonly snapshotCompression: "none" | "gzip" | "snappy";
  /** Accept logs without a snapshot, to upgrade from 3.4 (`snapshot.trust.empty`). */
  readonly trustEmptySnapshot: boolean;
  /** Write the last processed zxid into snapshots (`serializeLastProcessedZxid.enabled`). */
  readonly serializeLastProcessedZxid: boolean;
  /** Committed txns in memory for learners that lag, at least 500 (`commitLogCount`). */
  readonly committedTxnsKept: number;
  /**
   * A learner that lags gets txns from the log instead of a snapshot, if they have at most this share of the snapshot's size.
   * Below 0 never (`snapshotSizeFactor`).
   */
  readonly snapshotSizeFactor: number;
  /** Removal of old files; undefined removes none (`autopurge.*`). */
  readonly purge: PurgeConfig | undefined;
}

/** Removal of old snapshots and logs. */
export interface PurgeConfig {
  /** Snapshots kept, at least 3 (`autopurge.snapRetainCount`). */
  readonly keepSnapshots: number;
  /** Set if `autopurge.purgeInterval` asks for purges, and not only its default. */
  readonly isConfigured?: true;
  /** Files are also kept that are needed to restore any state of the last `keepMs` (`autopurge.snapRetainDays`). */
  readonly keepMs?: number;
  /** Time between two purges, ms (`autopurge.purgeInterval`). */
  readonly everyMs: number;
}

/** How many writes share an fsync. */
export interface GroupCommitConfig {
  /**
   * How long a txn may wait for others to share its fsync, ms. With 0 the fsync starts as soon as no other txn waits
   * (`flushDelay`).
   */
  readonly flushDelayMs: number;
  /** This many txns start an fsync at once (`maxBatchSize`). */
  readonly batchTxnsMax: number;
}

export interface ClientLimitsConfig {
  /** Bytes of one frame (`jute.maxbuffer`). */
  readonly frameBytesMax: number;
  /** Bytes of a txn, and of a field in a record: those of a frame and `jute.maxbuffer.extrasize`. */
  readonly fieldBytesMax: number;
  /**
   * The same limit of Apache's servers in the ensemble, which do not tell it. They ignore `jute.maxbuffer` in zoo.cfg, so here it
   * counts only as a Java flag (`-Djute.maxbuffer` in SERVER_JVMFLAGS or java.env), which they get, too.
   */
  readonly apacheFieldBytesMax: number;
  /** Connections from one address; 0 is no limit (`maxClientCnxns`). */
  readonly connectionsPerAddressMax: number;
  /** All connections; 0 is no limit (`maxCnxns`). */
  readonly connectionsMax: number;
  /**
   * Pending requests of this server. With more, it stops reading from clients (`globalOutstandingLimit`). Apache divides the
   * limit by the number of voters less one. Zoon does not, so that more writes share an fsync.
   */
  readonly outstandingRequestsMax: number;
  /** Bytes from which a request counts as large; undefined is never (`largeRequestThreshold`). */
  readonly largeRequestBytes: number | undefined;
  /** Bytes of all pending large requests. Further ones are refused (`largeRequestMaxBytes`). */
  readonly largeRequestsBytesMax: number;
  /** A connection without a session is closed after this time, ms (`nio.sessionlessCnxnTimeout`). */
  readonly sessionlessConnectionMs: number;
}

/** Clients log in by Kerberos (a `Server` section with Krb5LoginModule). */
export interface KerberosConfig {
  /** Principal of this server, such as `zookeeper/zk1.example.org@EXAMPLE.ORG`. */
  readonly principal: string;
  /** Path of the keytab; undefined takes the system's. */
  readonly keyTab: string | undefined;
  /** `ada/laptop@REALM` is the user `ada@REALM` (`kerberos.removeHostFromPrincipal`). */
  readonly removesHost: boolean;
  /** `ada@REALM` is the user `ada`, if it is this server's realm (`kerberos.removeRealmFromPrincipal`). */
  readonly removesRealm: boolean;
  /** Names for principals, also those of other realms (`security.auth_to_local`). */
  readonly rules: readonly PrincipalRule[];
}

/** Users that log in by SASL (the JAAS file that `java.security.auth.login.config` names). */
export interface SaslConfig {
  /** Undefined lets users log in with passwords. */
  readonly kerberos: KerberosConfig | undefined;
  readonly passwords: Readonly<Record<string, string>>;
  /** `superUser`, `superUser.…` */
  readonly superUsers: readonly string[];
  /** `letAnySaslUserDoX` */
  readonly anyUserId: string | undefined;
  /** `allowSaslFailedClients` */
  readonly allowsFailed: boolean;
}

/** Authentication and permissions. */
export interface AuthConfig {
  /** Everybody has all permissions (`skipACL`). */
  readonly skipAcl: boolean;
  /** Subject of the super user's certificate (`X509AuthenticationProvider.superUser`). */
  readonly superSubject: string | undefined;
  /** `super:<base64>`, id of the super user; undefined for none (`DigestAuthenticationProvider.superDigest`). */
  readonly superDigest: string | undefined;
  /** Whether scheme `digest` exists (`DigestAuthenticationProvider.enabled`). */
  readonly digestEnabled: boolean;
  /** Hash of scheme `digest`, by Java's name; equal on all servers (`DigestAuthenticationProvider.digestAlg`). */
  readonly digestAlgorithm: string;
  /** Undefined if clients cannot log in by SASL. */
  readonly sasl: SaslConfig | undefined;
  /** Clients need an id of one of these schemes; undefined needs none (`enforce.auth.*`). */
  readonly enforcedSchemes: readonly string[] | undefined;
  /** Names by which clients may address this ensemble; undefined does not check (`ensembleAuthName`). */
  readonly ensembleNames: readonly string[] | undefined;
}

/**
 * Whether clients may create TTL znodes. Apache deletes them when it opens the data, unless its zoo.cfg has
 * `extendedTypesEnabled=true`. So if a zoo.cfg does not set the key, clients can create them only if the database has some
 * already. Without a zoo.cfg they always can, since Apache cannot be started on that data by accident.
 */
export type TtlCreation = "configured" | "without zoo.cfg" | "where some exist" | "never";

export interface TreeConfig {
  /**
   * TTL znodes expire (`extendedTypesEnabled`). Default: true for a standalone server, false in an ensemble, whose members must
   * agree and may be Apache's.
   */
  readonly extendedTypes: boolean;
  readonly ttlCreation: TtlCreation;
  /** Read TTLs as 3.5.3 wrote them (`emulate353TTLNodes`). */
  readonly emulate353Ttl: boolean;
  /** Refuse writes that exceed a hard quota (`enforceQuota`). */
  readonly enforceQuota: boolean;
  /** Compute the tree's digest, and compare it with the txns' (`digest.enabled`). */
  readonly digest: boolean;
  /** List the deleted ephemerals in a closeSession txn (`closeSessionTxn.enabled`). */
  readonly closeSessionTxn: boolean;
  readonly containers: ContainerConfig;
}

/** Removal of empty containers and expired TTL znodes. */
export interface ContainerConfig {
  /** Interval of the search for them, ms (`znode.container.checkIntervalMs`). */
  readonly checkEveryMs: number;
  /** Most deletions in a minute (`znode.container.maxPerMinute`). */
  readonly deletionsPerMinuteMax: number;
  /** A container that never had a child is deleted after this time, ms; 0 is never (`znode.container.maxNeverUsedIntervalMs`). */
  readonly neverUsedMs: number;
}

/** Settings of a server in an ensemble. */
export interface EnsembleConfig {
  /** The newest membership that is known to be committed. */
  readonly membership: Membership;
  /**
   * A newer membership that was proposed before the server stopped, from `<zoo.cfg>.dynamic.next`; undefined if there is none.
   * Until the server knows whether it was committed, quorums of both are needed.
   */
  readonly lastSeen: Membership | undefined;
  /** Dynamic file that holds the membership (`dynamicConfigFile`). */
  readonly dynamicFile: string | undefined;
  /**
   * Absolute path of the zoo.cfg beside which a changed membership is written. Undefined if flags list the servers: then changes
   * are in memory only.
   */
  readonly keptBeside: string | undefined;
  /** The membership can be changed by `reconfig`, and is written to dynamic files (`reconfigEnabled`). */
  readonly reconfigEnabled: boolean;
  /** If true, a reconfiguration must leave at least two voters (`standaloneEnabled`). */
  readonly standaloneEnabled: boolean;
  /** New sessions are known to their server only (`localSessionsEnabled`). */
  readonly localSessions: boolean;
  /** A local session becomes global when it creates its first ephemeral (`localSessionsUpgradingEnabled`). */
  readonly localSessionsUpgrade: boolean;
  /** Servers may have several addresses (`multiAddress.enabled`). */
  readonly multiAddress: boolean;
  readonly initLimitTicks: number;
  readonly syncLimitTicks: number;
  /**
   * Ticks in which a learner tries to reach its leader (`connectToLearnerMasterLimit`). Default: the smaller one of `initLimit`
   * and `syncLimit`, so that a leader that has failed since its election is given up soon. Apache's default is `initLimit`.
   */
  readonly connectLimitTicks: number;
  /** Listen on every address for other servers (`quorumListenOnAllIPs`). */
  readonly listenOnAllAddresses: boolean;
  /** An observer writes txns to its disk (`syncEnabled`). */
  readonly observerSync: boolean;
  /** The leader serves clients, too (`leaderServes`). */
  readonly leaderServes: boolean;
  /** Servers give up a peer that has been silent for this long, ms; 0 leaves that to `syncLimit` (`silentLeaderMs`). */
  readonly silentLeaderMs: number;
  /** A leader that is not among these hands its leadership over to one that is (`preferredLeaders`). */
  readonly preferredLeaders: readonly number[];
  /** Time to open an election connection, ms (`cnxTimeout`). */
  readonly electionConnectMs: number;
  /** Shortest and longest interval of notifications in an election, ms (`fastleader.*NotificationInterval`). */
  readonly notificationMsMin: number;
  readonly notificationMsMax: number;
  /** A server that connects to the election port must introduce itself in this time, ms (`quorumCnxnTimeoutMs`). */
  readonly electionHandshakeMs: number;
  /** Wait of a learner before it dials its leader again, ms (`leaderConnectDelayDuringRetryMs`). */
  readonly leaderRedialMs: number;
  /**
   * A leader without followers steps down if a voter still looks for a leader after this time, ms; Infinity waits for
   * `initLimit` (`leader.maxTimeToWaitForEpoch`).
   */
  readonly epochWaitMs: number;
  /**
   * The last counter of an epoch's zxids. A leader that has used it steps down, since the next one does not fit into 32 bits
   * (ZOOKEEPER-1277). No key sets it.
   */
  readonly zxidCounterMax: number;
  /** Attempts to open the election port; 0 is no limit (`electionPortBindRetry`). */
  readonly electionBindAttempts: number;
  /** Learners without a vote that are synchronized at once, by a snapshot and by txns (`leader.maxConcurrent*Syncs`). */
  readonly concurrentSnapshotSyncsMax: number;
  readonly concurrentDiffSyncsMax: number;
  /**
   * Longest random wait of an observer after it has lost its leader, ms (`observer.reconnectDelayMs`,
   * `observer.election.DelayMs`).
   */
  readonly observerReconnectMs: number;
  readonly observerElectionMs: number;
  /** Servers speak TLS to each other; undefined if they do not (`sslQuorum`, `portUnification`). */
  readonly tls: QuorumTlsConfig | undefined;
  /** Servers log in to each other by SASL; undefined if they do not (`quorum.auth.enableSasl`). */
  readonly sasl: QuorumSaslConfig | undefined;
  /** Keep-alive probes between servers (`tcpKeepAlive`). */
  readonly tcpKeepAlive: boolean;
  /** The server is no member, and keeps a live copy of the data (`zoon mirror`). No key sets it. */
  readonly isMirror?: true;
}

export interface HttpPort {
  /** "" listens on every address. */
  readonly host: string;
  readonly port: number;
  /** Undefined speaks no TLS. */
  readonly tls?: HttpTlsConfig;
}

export interface HttpConfig {
  /** `/commands`, `/metrics`, `/health` and `/ready` (`admin.*`). */
  readonly admin: HttpPort | undefined;
  /** Path of the commands (`admin.commandURL`). */
  readonly commandPath: string;
  /** `/metrics`, `/health` and `/ready` alone (`metricsProvider.httpPort`). Undefined if {@link admin} has the same port. */
  readonly metrics: HttpPort | undefined;
  /** The same with TLS (`metricsProvider.httpsPort`). */
  readonly secureMetrics: HttpPort | undefined;
  /** The commands `snapshot` and `restore` answer (`admin.snapshot.enabled`, `admin.restore.enabled`). */
  readonly sendsSnapshots: boolean;
  readonly restoresSnapshots: boolean;
  /** Least time between two restores, ms (`admin.rateLimiterIntervalInMS`). */
  readonly rateLimitMs: number;
}

/**
 * The configuration of a server, checked and with all defaults. `loadServerConfig` makes it from a zoo.cfg and flags.
 */
export interface ServerConfig {
  /** Path of the zoo.cfg; undefined without one. */
  readonly configFile: string | undefined;
  /** From `myid` or `--id`. Only an ensemble needs one. */
  readonly serverId: number | undefined;
  /** The client port (`clientPort`, `clientPortAddress`, or the server's own line). Undefined if there is none. */
  readonly client: ClientAddress | undefined;
  /** Undefined speaks no TLS. */
  readonly tls: TlsConfig | undefined;
  /** Only shown: the runtime always uses the system's default (`clientPortListenBacklog`). */
  readonly listenBacklog: number;
  readonly clientTcpKeepAlive: boolean;
  /** Unit of all timeouts, ms (`tickTime`). */
  readonly tickMs: number;
  /** Shortest and longest session timeout, ms (default: 2 and 20 ticks). */
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  readonly storage: StorageConfig;
  readonly groupCommit: GroupCommitConfig;
  readonly limits: ClientLimitsConfig;
  readonly auth: AuthConfig;
  readonly tree: TreeConfig;
  /** `4lw.commands.whitelist` as written; undefined if it is not configured. */
  readonly fourLetterWhitelist: string | undefined;
  readonly http: HttpConfig;
  /** Log who changed what (`audit.enable`). */
  readonly audit: boolean;
  /** Every key that is set, with its value as written, to show to operators. Secrets are masked. */
  readonly settings: Readonly<Record<string, string>>;
  /** Where this server runs, for ClickHouse servers that prefer a near one (`availabilityZone`). Undefined does not tell. */
  readonly availabilityZone: string | undefined;
  /** Features that ClickHouse is not told of (`keeper.disabledFeatures`). */
  readonly disabledKeeperFeatures: readonly KeeperFeature[] | undefined;
  /** Serve reads while cut off from the ensemble (`readonlymode.enabled`). */
  readonly readOnlyMode: boolean;
  /** A standalone server cannot be reconfigured. This only decides with which error it refuses (`reconfigEnabled`). */
  readonly reconfigEnabled: boolean;
  /** Undefined runs standalone. */
  readonly ensemble: EnsembleConfig | undefined;
}
