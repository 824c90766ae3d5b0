import { keeperFeatureNames } from "../../base/keeper_feature_names.ts";
import { defineSetting, markFileOnly, markJavaOnly } from "../key_row.ts";
import {
  bytes,
  decimalInteger,
  flag,
  javaInteger,
  javaLong,
  ms,
  nonEmptyText,
  port,
  someOf,
  text,
} from "../values.ts";

/** Keys for the client port, sessions and requests. */
export const clientKeys = {
  clientPort: defineSetting(markFileOnly(port), {
    about: "port for clients without TLS; 0 picks a free one",
  }),
  clientPortAddress: defineSetting(markFileOnly(nonEmptyText("a host name or address")), {
    defaultText: "all addresses",
    about: "address on which `clientPort` listens",
  }),
  tickTime: defineSetting(markFileOnly(decimalInteger({ min: 1, unit: ms })), {
    default: 3000,
    about: "length of a tick, the unit of session timeouts, `initLimit` and `syncLimit`",
  }),
  minSessionTimeout: defineSetting(markFileOnly(decimalInteger({ min: -1, unit: ms })), {
    defaultText: "2 ticks",
    about: "minimum session timeout granted to clients; -1 selects the default",
  }),
  maxSessionTimeout: defineSetting(markFileOnly(decimalInteger({ min: -1, unit: ms })), {
    defaultText: "20 ticks",
    about: "maximum session timeout granted to clients; -1 selects the default",
  }),
  maxClientCnxns: defineSetting(markFileOnly(decimalInteger()), {
    default: 60,
    about: "maximum number of connections from one IP address; 0 is no limit",
  }),
  maxCnxns: defineSetting(javaInteger(), {
    default: 0,
    about: "maximum number of connections in total; 0 is no limit",
  }),
  "nio.sessionlessCnxnTimeout": defineSetting(javaInteger({ min: 1, unit: ms }), {
    default: 10_000,
    about: "a connection without a session is closed after this time",
  }),
  clientTcpKeepAlive: defineSetting(flag, {
    default: false,
    about: "use TCP keep-alive on client connections",
  }),
  globalOutstandingLimit: defineSetting(javaInteger({ min: 1 }), {
    default: 1000,
    about:
      "maximum number of pending requests across all clients; above it, the server stops reading requests",
  }),
  "jute.maxbuffer": defineSetting(markJavaOnly(javaInteger({ min: 1, unit: bytes })), {
    default: 1_048_575,
    about: "maximum request size, which also limits a znode's data",
  }),
  "jute.maxbuffer.extrasize": defineSetting(javaInteger({ min: 0, unit: bytes }), {
    defaultText: "`jute.maxbuffer`",
    about: "how much larger than `jute.maxbuffer` a txn may be; a value below 1024 counts as 1024",
  }),
  largeRequestThreshold: defineSetting(javaInteger({ min: -1, unit: bytes }), {
    default: -1,
    about: "a request above this size counts as large; -1 for none",
  }),
  largeRequestMaxBytes: defineSetting(javaInteger({ min: 0, unit: bytes }), {
    default: 104_857_600,
    about: "limit for the total size of pending large requests; a client that exceeds it is disconnected",
  }),
  "multiRead.maxOps": defineSetting(javaInteger(), {
    default: 0,
    about: "maximum number of reads in a multiRead; 0 is no limit. Apache's default is 1000",
  }),
  "multiRead.maxResponseBytes": defineSetting(javaLong({ unit: bytes }), {
    default: 0,
    about: "maximum size of a multiRead's data and names; 0 applies only the [limit for all " +
      "replies](../guide/limits.md#memory)",
  }),
  // Java accepts any value for these two keys.
  "java.net.preferIPv6Addresses": defineSetting(
    markJavaOnly({ ...text, expected: "true, false or system" }),
    {
      default: "false",
      about: "try a host's IPv6 addresses first; `system` keeps the resolver's order",
    },
  ),
  "java.net.preferIPv4Stack": defineSetting(markJavaOnly({ ...text, expected: "true or false" }), {
    default: "false",
    about: "listen on IPv4 only, and ignore IPv6 addresses in DNS results",
  }),
  "readonlymode.enabled": defineSetting(markJavaOnly(flag), {
    default: false,
    about: "serve reads even without a quorum",
  }),
  localSessionsEnabled: defineSetting(markFileOnly(flag), {
    default: false,
    about: "new sessions are local: known only to the server that opened them",
  }),
  localSessionsUpgradingEnabled: defineSetting(markFileOnly(flag), {
    default: false,
    about: "a local session becomes a global one when it creates an ephemeral znode",
  }),
  availabilityZone: defineSetting(nonEmptyText("a zone, such as eu-central-1a"), {
    about: "tells ClickHouse where this server runs. Only Zoon has this key",
  }),
  "keeper.disabledFeatures": defineSetting(someOf(keeperFeatureNames), {
    about: "features to hide from ClickHouse. Only Zoon has this key",
  }),
};
