import { describe, expect, test } from "bun:test";
import { load, refusal } from "../../kit/config/load_config.ts";

const minimal = "dataDir=/data\nclientPort=2181\n";
const configOf = (more: string) => load({ cfg: minimal + more }).config;
const noticesOf = (more: string) => load({ cfg: minimal + more }).notices;

describe("a configuration without a file", () => {
  test("runs standalone on the loopback address with its data in ./zoon-data", () => {
    const { config, notices } = load({});
    expect(config.configFile).toBeUndefined();
    expect(config.client).toEqual({ host: "127.0.0.1", port: 2181 });
    expect(config.storage.dataDir).toBe("./zoon-data");
    expect(config.storage.dataLogDir).toBe("./zoon-data");
    expect(config.ensemble).toBeUndefined();
    expect(notices).toEqual([]);
  });

  test("takes flags over its defaults", () => {
    const { config } = load({
      flags: { clientPort: "0", clientPortAddress: "::1", dataDir: "/d", dataLogDir: "/l" },
    });
    expect(config.client).toEqual({ host: "::1", port: 0 });
    expect(config.storage).toMatchObject({ dataDir: "/d", dataLogDir: "/l" });
  });

  test("names the flag in a refusal", () => {
    expect(refusal({ flags: { tickTime: "2s" } })).toBe(
      "--tickTime: tickTime=2s must be a whole number of milliseconds, at least 1",
    );
  });
});

describe("a zoo.cfg with nothing but a data directory and a port", () => {
  test("has Apache's defaults, but purges, and keeps TTL znodes that exist", () => {
    const { config, notices } = load({ cfg: minimal });
    expect(config).toEqual({
      memoryBytesMax: undefined,
      configFile: "zoo.cfg",
      serverId: undefined,
      client: { host: "", port: 2181 },
      tls: undefined,
      listenBacklog: -1,
      clientTcpKeepAlive: false,
      ipVersions: "IPv4 first",
      tickMs: 3000,
      minSessionTimeoutMs: 6000,
      maxSessionTimeoutMs: 60000,
      storage: {
        dataDir: "/data",
        dataLogDir: "/data",
        createDirectories: true,
        createDatabase: true,
        snapshotEveryTxns: 100000,
        snapshotEveryBytes: 4294967296,
        logFileBytesMax: undefined,
        logPreallocateBytes: 67108864,
        forceSync: true,
        syncWarningMs: 1000,
        snapshotCompression: "none",
        trustEmptySnapshot: false,
        serializeLastProcessedZxid: true,
        committedTxnsKept: 500,
        snapshotSizeFactor: 0.33,
        purge: { keepSnapshots: 3, everyMs: 3600000 },
      },
      groupCommit: { flushDelayMs: 0, batchTxnsMax: 1000 },
      limits: {
        frameBytesMax: 1048575,
        fieldBytesMax: 2097150,
        apacheFieldBytesMax: 2097150,
        connectionsPerAddressMax: 60,
        connectionsMax: 0,
        outstandingRequestsMax: 1000,
        largeRequestBytes: undefined,
        largeRequestsBytesMax: 104857600,
        multiRead: { opsMax: Infinity, responseBytesMax: Infinity },
        sessionlessConnectionMs: 10000,
      },
      auth: {
        skipAcl: false,
        superSubject: undefined,
        superDigest: undefined,
        digestEnabled: true,
        digestAlgorithm: "SHA1",
        sasl: undefined,
        kerberosConfigFile: undefined,
        enforcedSchemes: undefined,
        ensembleNames: undefined,
      },
      tree: {
        extendedTypes: true,
        ttlCreation: "where some exist",
        emulate353Ttl: false,
        enforceQuota: false,
        bytesMax: undefined,
        digest: true,
        closeSessionTxn: true,
        containers: { checkEveryMs: 60000, deletionsPerMinuteMax: 10000, neverUsedMs: 0 },
      },
      fourLetterWhitelist: "srvr",
      audit: false,
      http: {
        admin: undefined,
        commandPath: "/commands",
        metrics: undefined,
        secureMetrics: undefined,
        sendsSnapshots: true,
        restoresSnapshots: true,
        rateLimitMs: 300_000,
      },
      settings: { dataDir: "/data", clientPort: "2181" },
      availabilityZone: undefined,
      disabledKeeperFeatures: undefined,
      readOnlyMode: false,
      silentLeaderMs: 500,
      holdClientsMs: 2000,
      reconfigEnabled: false,
      ensemble: undefined,
    });
    expect(notices).toEqual([]);
  });
});

describe("a zoo.cfg", () => {
  test("sets what it names", () => {
    const config = configOf(`
      clientPortAddress=10.0.0.1
      clientPortListenBacklog=100
      dataLogDir=/log
      tickTime=2000
      maxClientCnxns=5
      maxCnxns=50
      snapCount=1000
      snapSizeLimitInKb=0
      txnLogSizeLimitInKb=10
      preAllocSize=1
      forceSync=no
      fsync.warningthresholdms=20
      snapshot.compression.method=gz
      snapshot.trust.empty=true
      digest.enabled=false
      serializeLastProcessedZxid.enabled=false
      closeSessionTxn.enabled=false
      db.autocreate=false
      datadir.autocreate=false
      flushDelay=30
      maxBatchSize=5
      globalOutstandingLimit=7
      skipACL=yes
      enforceQuota=true
      maxTreeBytes=512m
      extendedTypesEnabled=false
      emulate353TTLNodes=true
      clientTcpKeepAlive=true
      nio.sessionlessCnxnTimeout=5000
      largeRequestThreshold=100
      largeRequestMaxBytes=1000
      multiRead.maxOps=50
      multiRead.maxResponseBytes=4294967296
      4lw.commands.whitelist=ruok, mntr
      DigestAuthenticationProvider.superDigest=super:abc=
      enforce.auth.enabled=true
      enforce.auth.schemes=digest, ip
      autopurge.purgeInterval=24
      autopurge.snapRetainCount=5
      jute.maxbuffer=4194304
      zookeeper.readonlymode.enabled=true
      znode.container.checkIntervalMs=1
      zookeeper.znode.container.maxPerMinute=2
      znode.container.maxNeverUsedIntervalMs=3
    `);
    expect(config.client).toEqual({ host: "10.0.0.1", port: 2181 });
    expect(config).toMatchObject({
      listenBacklog: 100,
      clientTcpKeepAlive: true,
      tickMs: 2000,
      minSessionTimeoutMs: 4000,
      maxSessionTimeoutMs: 40000,
      fourLetterWhitelist: "ruok, mntr",
      readOnlyMode: true,
      groupCommit: { flushDelayMs: 30, batchTxnsMax: 5 },
      storage: {
        dataLogDir: "/log",
        createDirectories: false,
        createDatabase: false,
        snapshotEveryTxns: 1000,
        snapshotEveryBytes: undefined,
        logFileBytesMax: 10240,
        logPreallocateBytes: 1024,
        forceSync: false,
        syncWarningMs: 20,
        snapshotCompression: "gzip",
        trustEmptySnapshot: true,
        serializeLastProcessedZxid: false,
        purge: { keepSnapshots: 5, everyMs: 86400000, isConfigured: true },
      },
      limits: {
        frameBytesMax: 4194304,
        fieldBytesMax: 8388608,
        apacheFieldBytesMax: 2097150,
        connectionsPerAddressMax: 5,
        connectionsMax: 50,
        outstandingRequestsMax: 7,
        largeRequestBytes: 100,
        largeRequestsBytesMax: 1000,
        multiRead: { opsMax: 50, responseBytesMax: 2 ** 32 },
        sessionlessConnectionMs: 5000,
      },
      auth: { skipAcl: true, superDigest: "super:abc=", enforcedSchemes: ["digest", "ip"] },
      tree: {
        extendedTypes: false,
        ttlCreation: "never",
        emulate353Ttl: true,
        enforceQuota: true,
        bytesMax: 512 * 2 ** 20,
        digest: false,
        closeSessionTxn: false,
        containers: { checkEveryMs: 1, deletionsPerMinuteMax: 2, neverUsedMs: 3 },
      },
    });
  });

  test("names every bad value at once", () => {
    expect(refusal({ cfg: "dataDir=/data\ntickTime=x\n\ndigest.enabled=maybe\n" })).toBe(
      "zoo.cfg:2: tickTime=x must be a whole number of milliseconds, at least 1\n" +
        "zoo.cfg:4: digest.enabled=maybe must be true or false",
    );
  });

  test("must have a data directory", () => {
    expect(refusal({ cfg: "clientPort=1\n" })).toBe(
      "zoo.cfg: dataDir is not set: add a line such as dataDir=/var/lib/zookeeper",
    );
  });

  test("must give a port with an address, for clients and for TLS", () => {
    expect(refusal({ cfg: "dataDir=/d\nclientPortAddress=h\nsecureClientPortAddress=h\n" })).toBe(
      "zoo.cfg:2: clientPortAddress=h is set but clientPort is not set\n" +
        "zoo.cfg:3: secureClientPortAddress=h is set but secureClientPort is not set",
    );
  });

  test("may not have a shortest session timeout above the longest, set or by default", () => {
    expect(refusal({ cfg: `${minimal}minSessionTimeout=9000\nmaxSessionTimeout=8000\n` })).toBe(
      "zoo.cfg:3: minSessionTimeout=9000 makes the shortest session timeout (9000 ms) longer than the longest (8000 ms)",
    );
    expect(refusal({ cfg: `${minimal}maxSessionTimeout=5000\n` })).toStartWith(
      "zoo.cfg:3: maxSessionTimeout=5000 ",
    );
    expect(configOf("minSessionTimeout=-1\nmaxSessionTimeout=-1\n")).toMatchObject({
      minSessionTimeoutMs: 6000,
      maxSessionTimeoutMs: 60000,
    });
  });

  test("that enforces authentication must name schemes that exist", () => {
    expect(refusal({ cfg: `${minimal}enforce.auth.enabled=true\n` })).toBe(
      "zoo.cfg:3: enforce.auth.enabled=true needs enforce.auth.schemes, such as digest",
    );
    expect(refusal({ cfg: `${minimal}enforce.auth.enabled=true\nenforce.auth.schemes=digest,sasl\n` })).toBe(
      "zoo.cfg:4: enforce.auth.schemes=digest,sasl asks for scheme sasl, which is not available: " +
        "set java.security.auth.login.config, or use one of ip, digest",
    );
    expect(configOf("enforce.auth.schemes=sasl\n").auth.enforcedSchemes).toBeUndefined();
  });

  test("raises what is too small to Apache's minimum and says so", () => {
    const { config, notices } = load({
      cfg: `${minimal}snapCount=1\ncommitLogCount=3\nautopurge.snapRetainCount=1\n`,
    });
    expect(config.storage).toMatchObject({ snapshotEveryTxns: 2, committedTxnsKept: 500 });
    expect(config.storage.purge?.keepSnapshots).toBe(3);
    expect(notices.map(({ level, message, fields }) => [level, message, fields])).toEqual([
      ["warn", "A value is too small; the minimum is used", { key: "snapCount", value: 1, minimum: 2 }],
      ["warn", "A value is too small; the minimum is used", {
        key: "commitLogCount",
        value: 3,
        minimum: 500,
      }],
      ["warn", "A value is too small; the minimum is used", {
        key: "autopurge.snapRetainCount",
        value: 1,
        minimum: 3,
      }],
    ]);
  });

  test("switches purging off with an interval of 0", () => {
    expect(configOf("autopurge.purgeInterval=0\n").storage.purge).toBeUndefined();
  });

  test("keeps old states for days beside keeping a number of snapshots", () => {
    const { purge } = configOf("autopurge.snapRetainDays=2\n").storage;
    expect(purge).toMatchObject({ keepSnapshots: 3, keepMs: 172_800_000 });
  });

  test("reads a number below 0 as 0 where Apache does", () => {
    const { limits, storage } = configOf(
      "maxClientCnxns=-1\nmaxCnxns=-1\npreAllocSize=-1\nautopurge.purgeInterval=-1\n",
    );
    expect([limits.connectionsPerAddressMax, limits.connectionsMax, storage.logPreallocateBytes]).toEqual([
      0,
      0,
      0,
    ]);
    expect(storage.purge).toBeUndefined();
  });

  test("gives the extra of a field at least 1024 bytes", () => {
    expect(configOf("jute.maxbuffer=100\n").limits.fieldBytesMax).toBe(1124);
    expect(configOf("jute.maxbuffer.extrasize=5000\n").limits).toMatchObject({
      frameBytesMax: 1048575,
      fieldBytesMax: 1053575,
    });
  });

  test("warns of a relative path unless it begins with ./", () => {
    const warned = (dir: string) =>
      load({ cfg: `dataDir=${dir}\nclientPort=1\n` }).notices.map(({ fields }) => fields.path);
    expect(warned("data")).toEqual(["data"]);
    expect(warned("./data")).toEqual([]);
    expect(warned("/data")).toEqual([]);
    expect(warned("C:/data")).toEqual([]);
    expect(noticesOf("dataLogDir=logs\n").map(({ level, fields }) => [level, fields])).toEqual([["warn", {
      path: "logs",
    }]]);
  });

  test("has all keys without effect named in one warning", () => {
    expect(noticesOf(`
      authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
      admin.serverPort=8081
      metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
      metricsProvider.httpPort=7000
      connection_throttle_tokens=5
      clientPortListenBacklog=100
      enableEagerACLCheck=true
      maxWriteQueuePollTime=10
      jvm.pause.monitor=true
      nio.numWorkerThreads=4
      serverCnxnFactory=org.example.Factory
    `)).toMatchObject([{
      message: "These authentication providers are built into Zoon, so it does not need their keys",
      fields: { keys: "authProvider.1" },
    }, {
      level: "warn",
      message: "These keys of Apache ZooKeeper have no effect in Zoon",
      fields: {
        keys: "connection_throttle_tokens, clientPortListenBacklog, enableEagerACLCheck, " +
          "maxWriteQueuePollTime, jvm.pause.monitor, nio.numWorkerThreads, serverCnxnFactory",
      },
    }]);
  });

  test("gets no warning for a value that asks for nothing", () => {
    expect(noticesOf(`
      sslQuorum=false
      portUnification=false
      quorum.auth.enableSasl=false
      admin.enableServer=false
      admin.serverPort=8081
      metricsProvider.className=org.apache.zookeeper.metrics.impl.DefaultMetricsProvider
      reconfigEnabled=true
      localSessionsEnabled=true
      multiAddress.enabled=true
      learner.asyncSending=true
      observerMasterPort=0
      connection_throttle_tokens=0
      DigestAuthenticationProvider.digestAlg=SHA1
      oraclePath=
      client.secure=true
      serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
    `)).toEqual([]);
  });

  test("has unknown keys named, with the ones that were probably meant", () => {
    expect(noticesOf("tickTme=3\nmaxclientcnxns=5\nlogDataDir=/log\nzookeeper.snapcount=3\nfoo.bar=1\n"))
      .toMatchObject([{
        level: "warn",
        message: "These are not keys of zoo.cfg and have no effect",
        fields: {
          keys: "zookeeper.snapcount (snapCount?), tickTme (tickTime?), maxclientcnxns (maxClientCnxns?), " +
            "logDataDir (dataLogDir?), foo.bar",
        },
      }]);
  });

  test("has a key that is set twice named, and the last value is used", () => {
    const { config, notices } = load({ cfg: `${minimal}tickTime=5\nclientPort=2181\ntickTime=7\n` });
    expect(config.tickMs).toBe(7);
    expect(notices).toMatchObject([{
      level: "warn",
      message: "A key is set twice: the last value is used",
      fields: { key: "tickTime", line: "zoo.cfg:5", ignored: "zoo.cfg:3" },
    }]);
  });

  test("uses the default for a value that is neither yes nor no, as Apache does, and warns", () => {
    const { config, notices } = load({ cfg: `${minimal}skipACL=true\nforceSync=false\nleaderServes=yes\n` });
    expect([config.auth.skipAcl, config.storage.forceSync]).toEqual([false, true]);
    expect(notices).toMatchObject([
      {
        level: "warn",
        message: "Ignoring an invalid value",
        fields: { key: "skipACL", value: "true", expected: "yes" },
      },
      {
        level: "warn",
        message: "Ignoring an invalid value",
        fields: { key: "forceSync", value: "false", expected: "no" },
      },
    ]);
  });

  test("has a missing key explained by the misspelt one", () => {
    expect(refusal({ cfg: "datadir=/data\n" })).toBe(
      'zoo.cfg: dataDir is not set: zoo.cfg:1 has "datadir", which is a different key',
    );
    const causes = (cfg: string) => load({ cfg }).notices.map(({ fields }) => fields.cause).filter(Boolean);
    expect(causes("dataDir=/data\nclientport=32181\n")).toEqual([
      'zoo.cfg: clientPort is not set: zoo.cfg:2 has "clientport", which is a different key',
    ]);
    expect(causes("dataDir=/data\n")).toEqual([
      "zoo.cfg: clientPort is not set: add a line such as clientPort=2181",
    ]);
  });

  test("is refused if it is missing, malformed or unreadable", () => {
    expect(() => load({ cfg: "dataDir=\\u12\n" })).toThrow(
      "zoo.cfg:1: \\u must be followed by four hexadecimal digits",
    );
    expect(refusal({ cfg: `${minimal}dynamicConfigFile=zoo.dynamic\n` })).toBe(
      "zoo.dynamic: there is no such file",
    );
  });

  test("is overridden by flags", () => {
    const { config } = load({ cfg: minimal, flags: { clientPort: "0", snapCount: "5" } });
    expect(config.client?.port).toBe(0);
    expect(config.storage.snapshotEveryTxns).toBe(5);
  });
});

describe("myid", () => {
  test("is the first line of the file in the data directory, and --id goes before it", () => {
    expect(load({ cfg: minimal, files: { "/data/myid": "7\nrest" } }).config.serverId).toBe(7);
    expect(load({ cfg: minimal, files: { "/data/myid": "7\n" }, serverId: 9 }).config.serverId).toBe(9);
  });

  test("is read however it was saved", () => {
    for (const text of ["7 \r\n", "\ufeff7\n", "\n7\n", " 7", '"7"\n']) {
      expect(load({ cfg: minimal, files: { "/data/myid": text } }).config.serverId).toBe(7);
    }
  });

  test("must be a number if servers are listed, and is ignored otherwise", () => {
    const cfg = `${minimal}server.1=a:2888:3888\n`;
    expect(refusal({ cfg, files: { "/data/myid": "zk1\n" } })).toBe(
      '/data/myid: must be the server\'s id, a whole number, not "zk1"',
    );
    expect(refusal({ cfg, files: { "/data/myid": "" } })).toContain("/data/myid: must be");
    const ofDebian = "replace this text with the cluster-unique zookeeper's instance id (1-255)\n";
    expect(load({ cfg: minimal, files: { "/data/myid": ofDebian } }).config.serverId).toBeUndefined();
  });
});

describe("the HTTP ports", () => {
  const httpOf = (lines: string) => load({ cfg: `${minimal}\n${lines}` }).config.http;

  test("an empty address means loopback, as in Apache", () => {
    const provider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    const { admin, metrics } = httpOf(
      `admin.serverAddress=\nmetricsProvider.className=${provider}\nmetricsProvider.httpHost=`,
    );
    expect([admin?.host, metrics?.host]).toEqual(["127.0.0.1", "127.0.0.1"]);
  });

  test("none is opened unless a key asks for it", () => {
    expect(httpOf("admin.enableServer=false\nadmin.serverPort=9090").admin).toBeUndefined();
    expect(httpOf("admin.serverPort=9090").admin).toEqual({ host: "", port: 9090 });
    expect(httpOf("admin.enableServer=true\nadmin.serverAddress=127.0.0.1").admin).toEqual({
      host: "127.0.0.1",
      port: 8080,
    });
  });

  test("Apache's Prometheus provider is a port of its own", () => {
    const provider = "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    expect(httpOf(`metricsProvider.className=${provider}`).metrics).toEqual({ host: "", port: 7000 });
    const stores = "metricsProvider.ssl.keyStore.location=/k\nmetricsProvider.ssl.trustStore.location=/t";
    const { metrics, secureMetrics } = httpOf(
      `metricsProvider.className=${provider}\nmetricsProvider.httpsPort=7443\n${stores}`,
    );
    expect(metrics).toBeUndefined();
    expect(secureMetrics).toMatchObject({ port: 7443, tls: { takesPlain: false, clientAuth: "need" } });
    const both = "metricsProvider.httpPort=7443\nmetricsProvider.httpsPort=7443";
    expect(httpOf(`metricsProvider.className=${provider}\n${both}\n${stores}`))
      .toMatchObject({ metrics: undefined, secureMetrics: { port: 7443, tls: { takesPlain: true } } });
  });

  test("the port for metrics is the one for the commands only if a key gives that its number", () => {
    const provider =
      "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider";
    const portsOf = (lines: string) => {
      const { admin, metrics } = httpOf(`${provider}\n${lines}`);
      return [admin?.port, metrics?.port];
    };
    expect(portsOf("")).toEqual([undefined, 7000]);
    expect(portsOf("admin.enableServer=true")).toEqual([8080, 7000]);
    expect(portsOf("admin.serverPort=7000")).toEqual([7000, undefined]);
  });

  test("are on the clients' address if there is no zoo.cfg", () => {
    const hostOf = (flags: Record<string, string>) =>
      load({ flags: { "admin.serverPort": "8081", ...flags } }).config.http.admin?.host;
    expect(hostOf({})).toBe("127.0.0.1");
    expect(hostOf({ clientPortAddress: "10.0.0.1" })).toBe("10.0.0.1");
    expect(hostOf({ clientPortAddress: "0.0.0.0" })).toBe("");
    expect(hostOf({ "admin.serverAddress": "10.0.0.2" })).toBe("10.0.0.2");
  });

  const stores = "ssl.quorum.keyStore.location=/k\nssl.quorum.trustStore.location=/t\n";

  test("AdminServer's speaks TLS with the stores of the servers", () => {
    const tlsOf = (lines: string) => httpOf(stores + lines).admin?.tls;
    expect(tlsOf("admin.forceHttps=true")).toMatchObject({
      prefix: "ssl.quorum.",
      takesPlain: false,
      clientAuth: "none",
    });
    expect(tlsOf("admin.portUnification=true")).toMatchObject({ takesPlain: true });
    expect(tlsOf("admin.forceHttps=true\nadmin.portUnification=true\nadmin.needClientAuth=true"))
      .toMatchObject({ takesPlain: false, clientAuth: "need" });
    expect(tlsOf("admin.enableServer=true")).toBeUndefined();
  });

  test("what is demanded of AdminServer's port is not dropped", () => {
    const problem = (lines: string) => refusal({ cfg: `${minimal}\n${lines}` });
    expect(problem("admin.forceHttps=true")).toContain(
      "admin.forceHttps=true needs this server's key and certificate: add ssl.quorum.keyStore.location=FILE",
    );
    expect(problem("admin.needClientAuth=true")).toContain("add admin.forceHttps=true");
    expect(
      problem("admin.forceHttps=true\nadmin.needClientAuth=true\nssl.quorum.keyStore.location=/k"),
    ).toContain("but has no trust store: add ssl.quorum.trustStore.location=FILE");
    const { notices } = load({
      cfg: `${minimal}\n${stores}admin.portUnification=true\nadmin.needClientAuth=true`,
    });
    expect(notices.map(({ message }) => message)).toEqual([
      "Clients of the HTTP port need no certificate if they connect without TLS. Set admin.forceHttps=true to require TLS",
    ]);
  });
});

test("secrets are masked in the settings that operators may look at", () => {
  const { config } = load({
    cfg: `${minimal}\nDigestAuthenticationProvider.superDigest=super:abc\nssl.keyStore.password=hunter2`,
  });
  expect(Object.values(config.settings).join()).not.toMatch(/abc|hunter2/);
});
