/**
 * Default and meaning of the keys of zoo.cfg, for `key_page.ts`. A test checks each default in backticks
 * against the server's.
 */
import type { KnownKey } from "../src/config/keys.ts";

export type KeyTexts = { readonly [K in KnownKey]?: readonly [byDefault: string, meaning: string] };

const stores = (prefix: "ssl." | "ssl.quorum." | "metricsProvider.ssl."): KeyTexts => ({
  [`${prefix}keyStore.location`]: ["", "this server's key and certificate"],
  [`${prefix}keyStore.password`]: ["", "password of the key store"],
  [`${prefix}keyStore.passwordPath`]: ["", "a file with the key store's password; overrides `password`"],
  [`${prefix}trustStore.location`]: ["", "the trusted certificate authorities"],
  [`${prefix}trustStore.password`]: ["", "password of the trust store"],
  [`${prefix}trustStore.passwordPath`]: ["", "a file with the trust store's password; overrides `password`"],
  [`${prefix}enabledProtocols`]: ["`TLSv1.2,TLSv1.3`", "versions of TLS"],
  [`${prefix}ciphersuites`]: ["", "cipher suites for TLS 1.2"],
});

const checks = (prefix: "ssl." | "ssl.quorum."): KeyTexts => ({
  [`${prefix}protocol`]: ["", "versions of TLS, if `enabledProtocols` is not set"],
  [`${prefix}clientAuth`]: [
    "`need`",
    "whether the other side must have a certificate (`need`), may have one (`want`), or is not asked (`none`)",
  ],
  [`${prefix}crl.location`]: ["", "file with certificate revocation lists"],
  [`${prefix}crl`]: ["on with `crl.location`", "check certificates against the revocation lists"],
});

/** The keys that have an effect, by the headings of the page. */
export const workingKeys: Readonly<Record<string, KeyTexts>> = {
  "Clients": {
    clientPort: ["", "port for clients without TLS; 0 takes a free one"],
    clientPortAddress: ["all addresses", "address on which `clientPort` listens"],
    tickTime: ["`3000`", "length of a tick, the unit of session timeouts, `initLimit` and `syncLimit`"],
    minSessionTimeout: ["2 ticks", "shortest session timeout that a client gets; -1 is the default"],
    maxSessionTimeout: ["20 ticks", "longest session timeout that a client gets; -1 is the default"],
    maxClientCnxns: ["`60`", "maximum number of connections from one IP address; 0 is no limit"],
    maxCnxns: ["`0`", "maximum number of connections in total; 0 is no limit"],
    "nio.sessionlessCnxnTimeout": ["`10000`", "a connection without a session is closed after this time"],
    clientTcpKeepAlive: ["`false`", "use TCP keep-alive on client connections"],
    globalOutstandingLimit: [
      "`1000`",
      "maximum number of pending requests of all clients; above it, the server stops reading requests",
    ],
    "jute.maxbuffer": ["`1048575`", "largest request, and so the limit for a znode's data"],
    "jute.maxbuffer.extrasize": ["`jute.maxbuffer`", "a txn may be larger than a request by this much"],
    largeRequestThreshold: ["`-1`", "a request above this size counts as large; -1 for none"],
    largeRequestMaxBytes: [
      "`104857600`",
      "limit for the total size of pending large requests; a client that exceeds it is disconnected",
    ],
    "multiRead.maxOps": ["`0`", "a multiRead with more reads fails; 0 is no limit. Apache's default is 1000"],
    "multiRead.maxResponseBytes": [
      "`0`",
      "a multiRead fails if its data and names are larger; 0 leaves the [limit for all replies](limits.md#memory)",
    ],
    "java.net.preferIPv6Addresses": [
      "`false`",
      "try a name's IPv6 addresses first; `system` keeps their order",
    ],
    "java.net.preferIPv4Stack": ["`false`", "listen on IPv4 only, and ignore the IPv6 addresses of names"],
    "readonlymode.enabled": ["`false`", "answer reads without a quorum"],
    localSessionsEnabled: ["`false`", "a new session is local: only the server that opened it knows it"],
    localSessionsUpgradingEnabled: [
      "`false`",
      "a local session becomes a global one when it creates an ephemeral znode",
    ],
    availabilityZone: ["", "tells ClickHouse where this server runs. Only Zoon has this key"],
    "keeper.disabledFeatures": ["", "features to hide from ClickHouse. Only Zoon has this key"],
  },
  "Znodes": {
    extendedTypesEnabled: [
      "off; on for a standalone server without a `zoo.cfg`, or with TTL znodes",
      "allow TTL znodes",
    ],
    emulate353TTLNodes: ["`false`", "read TTLs as ZooKeeper 3.5.3 wrote them"],
    enforceQuota: ["`false`", "refuse writes over a hard quota"],
    maxMemoryBytes: [
      "the memory of the container or machine",
      "the [memory](limits.md#memory) that the server divides among its tree and queues. Only Zoon has this key",
    ],
    maxTreeBytes: [
      "derived from the memory",
      "the leader refuses writes that make [the tree larger](limits.md#size-of-the-tree) than this. Only Zoon has this key",
    ],
    "znode.container.checkIntervalMs": [
      "`60000`",
      "time between two searches for containers and TTL znodes to delete",
    ],
    "znode.container.maxPerMinute": [
      "`10000`",
      "maximum number of containers and TTL znodes to delete in a minute",
    ],
    "znode.container.maxNeverUsedIntervalMs": [
      "`0`",
      "a container that never had a child is deleted after this time; 0 is never",
    ],
    "digest.enabled": ["`true`", "compare a checksum of the tree with that of each txn"],
    "closeSessionTxn.enabled": ["`true`", "list the deleted ephemeral znodes in the txn that ends a session"],
  },
  "Disk": {
    dataDir: ["", "directory of the snapshots and `myid`. Every `zoo.cfg` needs this key"],
    dataLogDir: ["`dataDir`", "directory of the transaction logs"],
    "datadir.autocreate": ["`true`", "create `dataDir` and `dataLogDir` if they are missing"],
    "db.autocreate": ["`true`", "start with an empty database if there is none"],
    forceSync: ["yes", "with `no`, writes are acknowledged without an fsync, and a power failure loses some"],
    "fsync.warningthresholdms": ["`1000`", "a slower fsync is logged"],
    flushDelay: ["`0`", "wait this long for more txns before an fsync"],
    maxBatchSize: ["`1000`", "start the fsync before `flushDelay` has passed if this many txns are waiting"],
    preAllocSize: ["`65536`", "a transaction log is preallocated in steps of this size"],
    txnLogSizeLimitInKb: ["`-1`", "largest transaction log file; -1 is no limit"],
    snapCount: ["`100000`", "maximum number of txns between two snapshots"],
    snapSizeLimitInKb: ["`4194304`", "maximum size of the log between two snapshots; -1 is no limit"],
    "snapshot.compression.method": ["none", "compression of new snapshots"],
    "snapshot.trust.empty": ["`false`", "accept txn logs without a snapshot, as ZooKeeper 3.4 left them"],
    "serializeLastProcessedZxid.enabled": ["`true`", "write the newest zxid into snapshots"],
    "autopurge.purgeInterval": ["1 hour", "time between two [purges](operations.md#disk)"],
    "autopurge.snapRetainCount": ["`3`", "snapshots that a purge keeps; at least 3"],
    "autopurge.snapRetainDays": [
      "",
      "also keep the files that [history and undelete](look-back.md) need for this many days. Only Zoon has this key",
    ],
  },
  "Ensemble": {
    initLimit: ["", "time for a follower to connect and get the leader's data. An ensemble needs this key"],
    syncLimit: [
      "",
      "leader and follower disconnect after this long without a packet; see also `silentLeaderMs`. An ensemble needs this key",
    ],
    connectToLearnerMasterLimit: [
      "the smaller of `initLimit` and `syncLimit`",
      "time to connect to the leader",
    ],
    peerType: ["", "is only validated: the `server.N` line decides whether a server is an observer"],
    standaloneEnabled: ["`true`", "with `false`, a single server is an ensemble that can grow"],
    reconfigEnabled: ["`false`", "allow `reconfig`"],
    dynamicConfigFile: ["", "file with the `server.N` lines"],
    quorumListenOnAllIPs: ["`false`", "listen for other servers on all addresses"],
    "multiAddress.enabled": ["`false`", "a `server.N` line may have several addresses"],
    leaderServes: ["yes", "with `no`, the leader serves no clients"],
    syncEnabled: ["`true`", "an observer writes txns to its disk"],
    tcpKeepAlive: ["`false`", "use TCP keep-alive between servers"],
    commitLogCount: ["`500`", "committed txns to keep in memory, for followers that lag"],
    snapshotSizeFactor: [
      "`0.33`",
      "a follower gets a snapshot if the txns that it lacks are larger than this fraction of a snapshot",
    ],
    "leader.maxConcurrentSnapSyncs": [
      "`10`",
      "maximum number of servers without a vote that receive a snapshot at the same time",
    ],
    "leader.maxConcurrentDiffSyncs": [
      "`100`",
      "maximum number of servers without a vote that receive missing txns at the same time",
    ],
    "leader.maxTimeToWaitForEpoch": [
      "`1000`",
      "a new leader that has no quorum yet steps down after this time if a voter is still in the election; -1 waits for `initLimit`",
    ],
    silentLeaderMs: [
      "`500`",
      "followers start an election when the leader has been silent for this long; 0 waits for `syncLimit`. Only Zoon has this key",
    ],
    holdClientsMs: [
      "`2000`",
      "a server without a leader keeps its clients connected for this long, or for 30 % of their session timeout if that is shorter. Only Zoon has this key",
    ],
    preferredLeaders: ["", "ids of the servers that should lead if they can. Only Zoon has this key"],
    leaderConnectDelayDuringRetryMs: ["`100`", "wait before connecting to the leader again"],
    cnxTimeout: ["`5000`", "time to connect to an election port"],
    quorumCnxnTimeoutMs: ["`syncLimit` ticks", "time for the handshake on an election port"],
    electionPortBindRetry: ["`3`", "attempts to open the election port; 0 is no limit"],
    "fastleader.minNotificationInterval": ["`200`", "shortest time before a vote is sent again"],
    "fastleader.maxNotificationInterval": ["`60000`", "longest time before a vote is sent again"],
    "observer.reconnectDelayMs": [
      "`0`",
      "an observer that lost its leader waits a random time up to this long before it reconnects",
    ],
    "observer.election.DelayMs": [
      "`200`",
      "further random wait of such an observer, before it looks for the next leader",
    ],
  },
  "Logins and permissions": {
    skipACL: ["no", "with `yes`, everybody may do everything"],
    "enforce.auth.enabled": [
      "`false`",
      "refuse clients that have not authenticated with one of `enforce.auth.schemes`",
    ],
    "enforce.auth.schemes": ["", "the schemes for `enforce.auth.enabled`, separated by commas"],
    ensembleAuthName: ["", "a client that names another ensemble is disconnected"],
    "DigestAuthenticationProvider.enabled": ["`true`", "allow the scheme `digest`"],
    "DigestAuthenticationProvider.digestAlg": [
      "`SHA1`",
      "hash algorithm of the scheme `digest`; must be the same on all servers",
    ],
    "DigestAuthenticationProvider.superDigest": [
      "",
      "[the super user](security.md#the-super-user), by password",
    ],
    "X509AuthenticationProvider.superUser": ["", "the super user, by certificate"],
    "java.security.auth.login.config": ["", "the JAAS file: users and passwords, or the Kerberos principal"],
    "sasl.serverconfig": ["Server", "section of the JAAS file for client logins"],
    sessionRequireClientSASLAuth: ["`false`", "refuse clients that do not log in by SASL"],
    allowSaslFailedClients: ["`false`", "serve clients whose login fails, as anonymous clients"],
    letAnySaslUserDoX: ["", "a `sasl` ACL entry with this id matches every user who has logged in"],
    "SASLAuthenticationProvider.superPassword": ["", "password of the user `super`"],
    "fips-mode": [
      "`false`",
      "with `true`, a server with passwords for SASL does not start. It has no other effect",
    ],
    "kerberos.removeHostFromPrincipal": ["`false`", "`ada/laptop@REALM` is the user `ada@REALM`"],
    "kerberos.removeRealmFromPrincipal": [
      "`false`",
      "`ada@REALM` is the user `ada`, in the server's own realm",
    ],
    "security.auth_to_local": ["`DEFAULT`", "rules that map Kerberos principals to user names"],
    "quorum.auth.enableSasl": ["`false`", "other servers may log in"],
    "quorum.auth.learnerRequireSasl": ["`false`", "this server logs in when it connects to another server"],
    "quorum.auth.serverRequireSasl": ["`false`", "other servers must log in"],
    "quorum.auth.learner.saslLoginContext": ["QuorumLearner", "JAAS section with this server's own login"],
    "quorum.auth.server.saslLoginContext": ["QuorumServer", "JAAS section with the logins of other servers"],
    "quorum.auth.kerberos.servicePrincipal": [
      "zkquorum/localhost",
      "Kerberos principal of the servers; `_HOST` stands for the host of each server",
    ],
  },
  "TLS for clients": {
    secureClientPort: ["", "port for clients with TLS"],
    secureClientPortAddress: ["all addresses", "address on which `secureClientPort` listens"],
    "client.portUnification": ["`false`", "`clientPort` accepts clients with and without TLS"],
    ...stores("ssl."),
    ...checks("ssl."),
    "ssl.clientHostnameVerification": ["`false`", "a client's certificate must name its host or address"],
  },
  "TLS between servers": {
    sslQuorum: ["`false`", "connect to other servers by TLS, and refuse those without it"],
    portUnification: ["`false`", "accept other servers with and without TLS"],
    ...stores("ssl.quorum."),
    ...checks("ssl.quorum."),
    "ssl.quorum.hostnameVerification": [
      "`true`",
      "the certificate of a server that this one connects to must name that server's host",
    ],
    "ssl.quorum.clientHostnameVerification": [
      "`true`",
      "the certificate of a server that connects to this one must name that server's host",
    ],
  },
  "Monitoring": {
    "4lw.commands.whitelist": [
      "srvr",
      "four-letter words that are answered, with commas between them; `*` for all",
    ],
    "audit.enable": ["`false`", "log who changed what"],
    "admin.enableServer": [
      "off, unless a key below sets a port, an address or TLS",
      "open the [AdminServer's HTTP port](operations.md#http)",
    ],
    "admin.serverPort": ["`8080`", "port of the AdminServer"],
    "admin.serverAddress": ["all addresses", "address on which the AdminServer listens"],
    "admin.commandURL": ["`/commands`", "path of the commands"],
    "admin.forceHttps": ["`false`", "the AdminServer accepts only TLS, with the stores of `ssl.quorum.*`"],
    "admin.portUnification": ["`false`", "the AdminServer accepts both TLS and plain HTTP"],
    "admin.needClientAuth": ["`false`", "clients of the AdminServer need a certificate"],
    "admin.snapshot.enabled": ["`true`", "allow the command `snapshot`"],
    "admin.restore.enabled": ["`true`", "allow the command `restore`"],
    "admin.rateLimiterIntervalInMS": ["`300000`", "minimum time between two restores"],
    "metricsProvider.className": [
      "",
      "[the class for Prometheus](operations.md#http) opens a port for metrics. Others have no effect",
    ],
    "metricsProvider.httpPort": ["7000", "port for Prometheus"],
    "metricsProvider.httpHost": ["all addresses", "address on which the port for Prometheus listens"],
    "metricsProvider.httpsPort": ["", "a port for metrics with TLS"],
    ...stores("metricsProvider.ssl."),
    "metricsProvider.ssl.need.client.auth": [
      "`true`",
      "clients of the TLS port for Prometheus need a certificate",
    ],
    "metricsProvider.ssl.want.client.auth": [
      "`true`",
      "if they need no certificate, they are still asked for one",
    ],
  },
};

/** What the other keys are for in Apache ZooKeeper. The first pattern that matches counts. */
export const otherKeys: readonly (readonly [keys: RegExp, meaning: string])[] = [
  [/^clientPortListenBacklog$/, "limit for connections that wait to be accepted"],
  [/^electionAlg$/, "the algorithm of elections"],
  [
    /^observerMaster/,
    "followers pass txns on to observers; see [Migrating](migrating.md#an-ensemble-without-downtime)",
  ],
  [/^multiAddress\./, "a check of addresses by ICMP"],
  [/^jdk\.net\.hosts\.file$/, "a file in place of /etc/hosts and DNS"],
  [/^oraclePath$/, "a file that breaks ties in an ensemble of two"],
  [/^jvm\.|exportJvmInfo$/, "monitoring of the JVM"],
  [
    /threads|shutdownTimeout$|^commitProcessor\.|^nio\.|PollTime$|Processor|_processor_/i,
    "tuning of threads and their queues",
  ],
  [/^connection_throttle_/, "limits the rate of new connections"],
  [/^request_|^throttled_/, "delays or drops requests under load"],
  [/ResponseCacheSize$/, "size of a cache of replies"],
  [/^enableEagerACLCheck$/, "followers check ACLs before they forward a write"],
  [/^serverCnxnFactory$|^watchManagerName$|sslProvider$/, "a choice among Java classes or libraries"],
  [/asyncSending$|closeSocketAsync$/, "sends or closes on another thread"],
  [/nodelay$/, "turns off Nagle's algorithm"],
  [/ackLoggingFrequency$/, "logs some acknowledgements"],
  [/Store\.type$/, "the format of a store. Zoon detects it from the content"],
  [/certReload$|ReloadCertFiles$/, "reloads changed stores. Zoon always does"],
  [/handshakeDetectionTimeoutMillis$/, "time to tell TLS from other connections"],
  [/allowReverseDnsLookup$/, "looks up the names of addresses. Zoon never does"],
  [/^ssl\.hostnameVerification$/, "a setting of clients, not of servers"],
  [/^admin\.idleTimeout$/, "closes idle HTTP connections"],
];
