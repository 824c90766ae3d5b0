import { keeperFeatureNames } from "../../base/keeper_feature_names.ts";
import { fileOnly, javaOnly, setting } from "../key_row.ts";
import { bytes, decimalInteger, flag, javaInteger, ms, nonEmptyText, port, someOf, text } from "../values.ts";

/** Keys for the client port, sessions and requests. */
export const clientKeys = {
  clientPort: setting(fileOnly(port), { about: "port for clients without TLS; 0 picks a free one" }),
  clientPortAddress: setting(fileOnly(nonEmptyText("a host name or address")), {
    defaultText: "all addresses",
    about: "address on which `clientPort` listens",
  }),
  tickTime: setting(fileOnly(decimalInteger({ min: 1, unit: ms })), {
    default: 3000,
    about: "length of a tick, the unit of session timeouts, `initLimit` and `syncLimit`",
  }),
  minSessionTimeout: setting(fileOnly(decimalInteger({ min: -1, unit: ms })), {
    defaultText: "2 ticks",
    about: "shortest session timeout that a client gets; -1 is the default",
  }),
  maxSessionTimeout: setting(fileOnly(decimalInteger({ min: -1, unit: ms })), {
    defaultText: "20 ticks",
    about: "longest session timeout that a client gets; -1 is the default",
  }),
  maxClientCnxns: setting(fileOnly(decimalInteger()), {
    default: 60,
    about: "maximum number of connections from one IP address; 0 is no limit",
  }),
  maxCnxns: setting(javaInteger(), {
    default: 0,
    about: "maximum number of connections in total; 0 is no limit",
  }),
  "nio.sessionlessCnxnTimeout": setting(javaInteger({ min: 1, unit: ms }), {
    default: 10_000,
    about: "a connection without a session is closed after this time",
  }),
  clientTcpKeepAlive: setting(flag, { default: false, about: "use TCP keep-alive on client connections" }),
  globalOutstandingLimit: setting(javaInteger({ min: 1 }), {
    default: 1000,
    about: "maximum number of pending requests of all clients; above it, the server stops reading requests",
  }),
  "jute.maxbuffer": setting(javaOnly(javaInteger({ min: 1, unit: bytes })), {
    default: 1_048_575,
    about: "largest request, and so the limit for a znode's data",
  }),
  "jute.maxbuffer.extrasize": setting(javaInteger({ min: 0, unit: bytes }), {
    defaultText: "`jute.maxbuffer`",
    about: "a txn may be larger than a request by this much",
  }),
  largeRequestThreshold: setting(javaInteger({ min: -1, unit: bytes }), {
    default: -1,
    about: "a request above this size counts as large; -1 for none",
  }),
  largeRequestMaxBytes: setting(javaInteger({ min: 0, unit: bytes }), {
    default: 104_857_600,
    about: "limit for the total size of pending large requests; a client that exceeds it is disconnected",
  }),
  "multiRead.maxOps": setting(javaInteger(), {
    default: 0,
    about: "maximum number of reads in a multiRead; 0 is no limit. Apache's default is 1000",
  }),
  "multiRead.maxResponseBytes": setting(javaInteger({ max: Infinity, unit: bytes }), {
    default: 0,
    about: "maximum size of a multiRead's data and names; 0 applies only the [limit for all " +
      "replies](limits.md#memory)",
  }),
  // Java accepts any value for these two keys.
  "java.net.preferIPv6Addresses": setting(javaOnly({ ...text, expected: "true, false or system" }), {
    default: "false",
    about: "try a name's IPv6 addresses first; `system` keeps their order",
  }),
  "java.net.preferIPv4Stack": setting(javaOnly({ ...text, expected: "true or false" }), {
    default: "false",
    about: "listen on IPv4 only, and ignore the IPv6 addresses of names",
  }),
  "readonlymode.enabled": setting(javaOnly(flag), { default: false, about: "answer reads without a quorum" }),
  localSessionsEnabled: setting(fileOnly(flag), {
    default: false,
    about: "a new session is local: only the server that opened it knows it",
  }),
  localSessionsUpgradingEnabled: setting(fileOnly(flag), {
    default: false,
    about: "a local session becomes a global one when it creates an ephemeral znode",
  }),
  availabilityZone: setting(nonEmptyText("a zone, such as eu-central-1a"), {
    about: "tells ClickHouse where this server runs. Only Zoon has this key",
  }),
  "keeper.disabledFeatures": setting(someOf(keeperFeatureNames), {
    about: "features to hide from ClickHouse. Only Zoon has this key",
  }),
};
