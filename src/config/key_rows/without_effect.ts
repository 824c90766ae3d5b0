import {
  defineAlwaysOnKey,
  defineNoEffectKey,
  describeApacheOnlyKeys,
  type KeyRow,
  markFileOnly,
  markJavaOnly,
} from "../key_row.ts";
import {
  bytes,
  decimalInteger,
  decimalLong,
  flag,
  fraction,
  javaInteger,
  javaLong,
  ms,
  oneOf,
  port,
  text,
} from "../values.ts";

const connectionFactory: KeyRow<string> = {
  ...text,
  isMissed: (name) => !/^org\.apache\.zookeeper\.server\.(?:NIO|Netty)ServerCnxnFactory$/.test(name),
};

/** Apache keys that Zoon accepts but ignores. The ignored TLS keys are in `tls.ts`. */
export const keysWithoutEffect = {
  ...describeApacheOnlyKeys("listen backlog of the client port", {
    clientPortListenBacklog: markFileOnly(defineNoEffectKey(decimalInteger({ min: -1 }), -1)),
  }),
  ...describeApacheOnlyKeys("the election algorithm", {
    electionAlg: markFileOnly(defineAlwaysOnKey(oneOf({ "3": 3 }))),
  }),
  ...describeApacheOnlyKeys(
    "followers pass txns on to observers; see [Migrating](../guide/migrating.md#an-ensemble-without-downtime)",
    {
      observerMasterPort: markFileOnly(defineNoEffectKey(port, 0)),
      "observerMaster.sizeLimit": defineNoEffectKey(javaInteger({ unit: bytes }), 33_554_432),
    },
  ),
  ...describeApacheOnlyKeys("an ICMP reachability check of addresses", {
    "multiAddress.reachabilityCheckEnabled": defineNoEffectKey(flag, true),
    "multiAddress.reachabilityCheckTimeoutMs": defineNoEffectKey(decimalInteger({ min: 1, unit: ms }), 1000),
  }),
  ...describeApacheOnlyKeys("tuning of threads and their queues", {
    "quorum.cnxn.threads.size": markFileOnly(defineNoEffectKey(decimalInteger(), 20)),
    maxWriteQueuePollTime: defineNoEffectKey(javaLong({ min: 0, unit: ms })),
    "follower.skipLearnerRequestToNextProcessor": defineNoEffectKey(flag, false),
    forward_learner_requests_to_commit_processor_disabled: defineNoEffectKey(flag, false),
    "nio.numSelectorThreads": defineNoEffectKey(javaInteger()),
    "nio.numWorkerThreads": defineNoEffectKey(javaInteger()),
    "nio.directBufferBytes": defineNoEffectKey(javaInteger(), 65_536),
    "nio.shutdownTimeout": defineNoEffectKey(javaLong({ unit: ms }), 5000),
    "commitProcessor.numWorkerThreads": defineNoEffectKey(javaInteger()),
    "commitProcessor.maxReadBatchSize": defineNoEffectKey(javaInteger(), -1),
    "commitProcessor.maxCommitBatchSize": defineNoEffectKey(javaInteger(), 1),
    "commitProcessor.shutdownTimeout": defineNoEffectKey(javaLong({ unit: ms }), 5000),
    "request_throttler.shutdownTimeout": defineNoEffectKey(javaInteger({ unit: ms }), 10_000),
  }),
  ...describeApacheOnlyKeys("monitoring of the JVM", {
    "jvm.pause.monitor": markFileOnly(defineNoEffectKey(flag, false)),
    "jvm.pause.info-threshold.ms": markFileOnly(defineNoEffectKey(decimalLong({ unit: ms }), 1000)),
    "jvm.pause.warn-threshold.ms": markFileOnly(defineNoEffectKey(decimalLong({ unit: ms }), 10_000)),
    "jvm.pause.sleep.time.ms": markFileOnly(defineNoEffectKey(decimalLong({ unit: ms }), 500)),
    "metricsProvider.exportJvmInfo": defineNoEffectKey(flag, true),
  }),
  ...describeApacheOnlyKeys("a file that breaks ties in an ensemble of two", {
    oraclePath: markFileOnly(defineNoEffectKey(text, "")),
  }),
  ...describeApacheOnlyKeys("followers check ACLs before they forward a write", {
    enableEagerACLCheck: defineNoEffectKey(flag, false),
  }),
  ...describeApacheOnlyKeys("selects a Java class or library", {
    serverCnxnFactory: connectionFactory,
    watchManagerName: defineNoEffectKey(text, "org.apache.zookeeper.server.watch.WatchManager"),
  }),
  ...describeApacheOnlyKeys("size of a response cache", {
    maxResponseCacheSize: defineNoEffectKey(javaInteger(), 400),
    maxGetChildrenResponseCacheSize: defineNoEffectKey(javaInteger(), 400),
  }),
  ...describeApacheOnlyKeys("sends packets or closes sockets asynchronously", {
    "learner.asyncSending": defineAlwaysOnKey(flag),
    "learner.closeSocketAsync": defineAlwaysOnKey(flag),
    "leader.closeSocketAsync": defineAlwaysOnKey(flag),
  }),
  ...describeApacheOnlyKeys("logs some acknowledgements", {
    "leader.ackLoggingFrequency": defineNoEffectKey(javaInteger(), 1000),
  }),
  ...describeApacheOnlyKeys("delays or drops requests under load", {
    request_throttle_max_requests: defineNoEffectKey(javaInteger({ min: 0 }), 0),
    request_throttle_stall_time: defineNoEffectKey(javaInteger({ unit: ms }), 100),
    request_throttle_drop_stale: defineNoEffectKey(flag, true),
    request_stale_latency_check: defineNoEffectKey(flag, false),
    request_stale_connection_check: defineNoEffectKey(flag, true),
    throttled_op_wait_time: defineNoEffectKey(javaInteger({ min: 0, unit: ms }), 0),
  }),
  ...describeApacheOnlyKeys("limits the rate of new connections", {
    connection_throttle_tokens: defineNoEffectKey(javaInteger({ min: 0 }), 0),
    connection_throttle_fill_time: defineNoEffectKey(javaInteger({ unit: ms }), 1),
    connection_throttle_fill_count: defineNoEffectKey(javaInteger(), 1),
    connection_throttle_freeze_time: defineNoEffectKey(javaInteger({ unit: ms }), -1),
    connection_throttle_drop_increase: defineNoEffectKey(fraction(0, 1), 0.02),
    connection_throttle_drop_decrease: defineNoEffectKey(fraction(0, 1), 0.002),
    connection_throttle_decrease_ratio: defineNoEffectKey(fraction(0, 1), 0),
    connection_throttle_weight_enabled: defineNoEffectKey(flag, false),
  }),
  ...describeApacheOnlyKeys("closes idle HTTP connections", {
    "admin.idleTimeout": defineNoEffectKey(javaInteger({ unit: ms })),
  }),
  ...describeApacheOnlyKeys("turns off Nagle's algorithm", {
    "leader.nodelay": markJavaOnly(defineNoEffectKey(flag, true)),
    "follower.nodelay": markJavaOnly(defineNoEffectKey(flag, true)),
  }),
  ...describeApacheOnlyKeys("enables OCSP, but only as a Java security property", {
    "ocsp.enable": markJavaOnly(defineNoEffectKey(text, "false")),
  }),
  ...describeApacheOnlyKeys("a hosts file that replaces /etc/hosts and DNS", {
    "jdk.net.hosts.file": markJavaOnly(defineNoEffectKey(text)),
  }),
};
