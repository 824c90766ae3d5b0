import {
  alwaysOnKey,
  describeApacheOnlyKeys,
  fileOnly,
  javaOnly,
  type KeyRow,
  noEffect,
} from "../key_row.ts";
import { bytes, decimalInteger, flag, fraction, javaInteger, ms, oneOf, port, text } from "../values.ts";

const connectionFactory: KeyRow<string> = {
  ...text,
  isMissed: (name) => !/^org\.apache\.zookeeper\.server\.(?:NIO|Netty)ServerCnxnFactory$/.test(name),
};

/** Keys of Apache's that Zoon accepts and does not use. Those of TLS are in `tls.ts`. */
export const keysWithoutEffect = {
  ...describeApacheOnlyKeys("limit for connections that wait to be accepted", {
    clientPortListenBacklog: fileOnly(noEffect(decimalInteger({ min: -1 }), -1)),
  }),
  ...describeApacheOnlyKeys("the algorithm of elections", {
    electionAlg: fileOnly(alwaysOnKey(oneOf({ "3": 3 }))),
  }),
  ...describeApacheOnlyKeys(
    "followers pass txns on to observers; see [Migrating](migrating.md#an-ensemble-without-downtime)",
    {
      observerMasterPort: fileOnly(noEffect(port, 0)),
      "observerMaster.sizeLimit": noEffect(javaInteger({ unit: bytes }), 33_554_432),
    },
  ),
  ...describeApacheOnlyKeys("an ICMP reachability check of addresses", {
    "multiAddress.reachabilityCheckEnabled": noEffect(flag, true),
    "multiAddress.reachabilityCheckTimeoutMs": noEffect(decimalInteger({ min: 1, unit: ms }), 1000),
  }),
  ...describeApacheOnlyKeys("tuning of threads and their queues", {
    "quorum.cnxn.threads.size": fileOnly(noEffect(decimalInteger(), 20)),
    maxWriteQueuePollTime: noEffect(javaInteger({ min: 0, unit: ms })),
    "follower.skipLearnerRequestToNextProcessor": noEffect(flag, false),
    forward_learner_requests_to_commit_processor_disabled: noEffect(flag, false),
    "nio.numSelectorThreads": noEffect(javaInteger()),
    "nio.numWorkerThreads": noEffect(javaInteger()),
    "nio.directBufferBytes": noEffect(javaInteger(), 65_536),
    "nio.shutdownTimeout": noEffect(javaInteger({ unit: ms }), 5000),
    "commitProcessor.numWorkerThreads": noEffect(javaInteger()),
    "commitProcessor.maxReadBatchSize": noEffect(javaInteger(), -1),
    "commitProcessor.maxCommitBatchSize": noEffect(javaInteger(), 1),
    "commitProcessor.shutdownTimeout": noEffect(javaInteger({ unit: ms }), 5000),
    "request_throttler.shutdownTimeout": noEffect(javaInteger({ unit: ms }), 10_000),
  }),
  ...describeApacheOnlyKeys("monitoring of the JVM", {
    "jvm.pause.monitor": fileOnly(noEffect(flag, false)),
    "jvm.pause.info-threshold.ms": fileOnly(noEffect(decimalInteger({ unit: ms }), 1000)),
    "jvm.pause.warn-threshold.ms": fileOnly(noEffect(decimalInteger({ unit: ms }), 10_000)),
    "jvm.pause.sleep.time.ms": fileOnly(noEffect(decimalInteger({ unit: ms }), 500)),
    "metricsProvider.exportJvmInfo": noEffect(flag, true),
  }),
  ...describeApacheOnlyKeys("a file that breaks ties in an ensemble of two", {
    oraclePath: fileOnly(noEffect(text, "")),
  }),
  ...describeApacheOnlyKeys("followers check ACLs before they forward a write", {
    enableEagerACLCheck: noEffect(flag, false),
  }),
  ...describeApacheOnlyKeys("a choice among Java classes or libraries", {
    serverCnxnFactory: connectionFactory,
    watchManagerName: noEffect(text, "org.apache.zookeeper.server.watch.WatchManager"),
  }),
  ...describeApacheOnlyKeys("size of a cache of replies", {
    maxResponseCacheSize: noEffect(javaInteger(), 400),
    maxGetChildrenResponseCacheSize: noEffect(javaInteger(), 400),
  }),
  ...describeApacheOnlyKeys("sends or closes on another thread", {
    "learner.asyncSending": alwaysOnKey(flag),
    "learner.closeSocketAsync": alwaysOnKey(flag),
    "leader.closeSocketAsync": alwaysOnKey(flag),
  }),
  ...describeApacheOnlyKeys("logs some acknowledgements", {
    "leader.ackLoggingFrequency": noEffect(javaInteger(), 1000),
  }),
  ...describeApacheOnlyKeys("delays or drops requests under load", {
    request_throttle_max_requests: noEffect(javaInteger({ min: 0 }), 0),
    request_throttle_stall_time: noEffect(javaInteger({ unit: ms }), 100),
    request_throttle_drop_stale: noEffect(flag, true),
    request_stale_latency_check: noEffect(flag, false),
    request_stale_connection_check: noEffect(flag, true),
    throttled_op_wait_time: noEffect(javaInteger({ min: 0, unit: ms }), 0),
  }),
  ...describeApacheOnlyKeys("limits the rate of new connections", {
    connection_throttle_tokens: noEffect(javaInteger({ min: 0 }), 0),
    connection_throttle_fill_time: noEffect(javaInteger({ unit: ms }), 1),
    connection_throttle_fill_count: noEffect(javaInteger(), 1),
    connection_throttle_freeze_time: noEffect(javaInteger({ unit: ms }), -1),
    connection_throttle_drop_increase: noEffect(fraction(0, 1), 0.02),
    connection_throttle_drop_decrease: noEffect(fraction(0, 1), 0.002),
    connection_throttle_decrease_ratio: noEffect(fraction(0, 1), 0),
    connection_throttle_weight_enabled: noEffect(flag, false),
  }),
  ...describeApacheOnlyKeys("closes idle HTTP connections", {
    "admin.idleTimeout": noEffect(javaInteger({ unit: ms })),
  }),
  ...describeApacheOnlyKeys("turns off Nagle's algorithm", {
    "leader.nodelay": javaOnly(noEffect(flag, true)),
    "follower.nodelay": javaOnly(noEffect(flag, true)),
  }),
  ...describeApacheOnlyKeys("Java reads it only from its security properties", {
    "ocsp.enable": javaOnly(noEffect(text, "false")),
  }),
  ...describeApacheOnlyKeys("a file in place of /etc/hosts and DNS", {
    "jdk.net.hosts.file": javaOnly(noEffect(text)),
  }),
};
