/**
 * The configuration of a server, built from the values of its keys. A key's type, default and text are its
 * row in `key_rows/`.
 */
import { findPlaintextMembers, formatPlaintextPortWarning } from "../quorum/membership.ts";
import { buildAuth } from "./auth_config.ts";
import { resolveClientAddress } from "./client_address.ts";
import { ConfigError, maskIfSecret } from "./config_error.ts";
import {
  type ConfigInput,
  findEntry,
  makeMissingKeyProblem,
  makeWarning,
  refuse,
  warnAboutUnusedKeys,
} from "./config_input.ts";
import { buildEnsemble } from "./ensemble_config.ts";
import { isReadByApache } from "./entries.ts";
import { buildHttp } from "./http_config.ts";
import { isKnown } from "./key_report.ts";
import { knownKeys } from "./keys.ts";
import { readSasl } from "./sasl.ts";
import { readServerList } from "./server_list.ts";
import { buildStorage } from "./storage_config.ts";
import { buildTls } from "./tls_config.ts";

export type { EnsembleAddress } from "../quorum/membership.ts";
export type { EnsembleConfig } from "./ensemble_config.ts";
export type { HttpConfig, HttpPort } from "./http_config.ts";
export type { KerberosConfig } from "./sasl.ts";
export type { PurgeConfig, StorageConfig } from "./storage_config.ts";

/** A checked configuration with all defaults. `loadServerConfig` makes it from a zoo.cfg and flags. */
export type ServerConfig = Readonly<ReturnType<typeof buildServerConfig>>;
export type GroupCommitConfig = ServerConfig["groupCommit"];
export type ClientLimitsConfig = Readonly<ReturnType<typeof buildLimits>>;
export type TreeConfig = Readonly<ReturnType<typeof buildTree>>;
export type ContainerConfig = TreeConfig["containers"];

/**
 * Checks how values fit together, and fills in the defaults.
 *
 * @throws {ConfigError} With all mistakes.
 */
export function buildServerConfig(input: ConfigInput) {
  const { values, notices, problems } = input;
  const sasl = readSasl(input);
  checkNeededKeys(input);
  const membership = readServerList(input);
  if (problems.length > 0) throw makeConfigError(input);

  const tickMs = values.tickTime;
  const ensemble = buildEnsemble(input, membership, tickMs);
  const http = buildHttp(input);
  if (ensemble?.tls === undefined && http.admin?.tls === undefined) {
    const message = "This server does not use TLS with other servers, so these keys have no effect";
    warnAboutUnusedKeys(
      input,
      (key) => key.startsWith("ssl.quorum."),
      message,
      'to turn on TLS between servers, follow "zoon help guide security". Otherwise remove these keys',
    );
  }
  const client = resolveClientAddress(input, membership, "client");
  const tls = buildTls(input, resolveClientAddress(input, membership, "secureClient"));
  if (tls?.port !== undefined && values.clientPort === undefined) {
    for (const member of findPlaintextMembers(membership)) {
      notices.push(
        makeWarning(
          "A port is open to everybody",
          { reason: formatPlaintextPortWarning(member) },
          `remove the port without TLS from the line server.${member.id}, unless its clients need that port`,
        ),
      );
    }
  }
  if (client === undefined && tls?.port === undefined) {
    const { where, key, rule } = makeMissingKeyProblem(input, "clientPort", "2181");
    const advice = ensemble === undefined
      ? "set clientPort"
      : "set clientPort, unless this member need not serve clients";
    notices.push(
      makeWarning(
        "No client can connect to this server",
        { cause: `${where}: ${key} ${rule}` },
        advice,
        "no clients",
      ),
    );
  }
  const minSessionTimeoutMs = timeoutOrDefault(values.minSessionTimeout, 2 * tickMs);
  const maxSessionTimeoutMs = timeoutOrDefault(values.maxSessionTimeout, 20 * tickMs);
  if (minSessionTimeoutMs > maxSessionTimeoutMs) {
    const rule =
      `makes the shortest session timeout (${minSessionTimeoutMs} ms) longer than the longest (${maxSessionTimeoutMs} ms)`;
    problems.push({ ...findEntry(input, "minSessionTimeout", "maxSessionTimeout", "tickTime"), rule });
  }
  const auth = buildAuth(input, sasl, tls);
  const storage = buildStorage(input);
  if (problems.length > 0) throw makeConfigError(input);

  return {
    /** Path of the zoo.cfg; undefined without one. */
    configFile: input.file,
    /** This server's id, from `myid` or `--id`. Only an ensemble needs one. */
    serverId: input.serverId,
    /**
     * The client port (`clientPort`, `clientPortAddress`, or the server's own line). Undefined if there is
     * none.
     */
    client,
    /** Settings of TLS for clients; undefined if it is off. */
    tls,
    /** This value is only displayed: the runtime always uses the system's default. */
    listenBacklog: values.clientPortListenBacklog ?? -1,
    clientTcpKeepAlive: values.clientTcpKeepAlive,
    ipVersions: readIpVersions(input),
    /** Length of a tick, the unit of session timeouts, `initLimit` and `syncLimit`. */
    tickMs,
    minSessionTimeoutMs,
    maxSessionTimeoutMs,
    storage,
    /** Settings that decide how many writes share an fsync. */
    groupCommit: {
      /**
       * How long a txn may wait for others to share its fsync. With 0 the fsync starts as soon as no other
       * txn waits.
       */
      flushDelayMs: values.flushDelay,
      /** An fsync starts immediately once this many txns are waiting. */
      batchTxnsMax: values.maxBatchSize,
    },
    /**
     * Memory limit for all processes of this server together. If it is undefined or 0, the server may use all
     * the memory of the container or machine.
     */
    memoryBytesMax: values.maxMemoryBytes,
    limits: buildLimits(input),
    auth,
    tree: buildTree(input, ensemble !== undefined),
    /** The whitelist of four-letter words, as written in the configuration. */
    fourLetterWhitelist: values["4lw.commands.whitelist"],
    http,
    /** Enables the audit log. */
    audit: values["audit.enable"],
    /** Every key that is set, with its value as written, to show to operators. Secrets are masked. */
    settings: listSettingsForDisplay(input),
    /** This server's zone, so that ClickHouse can prefer a nearby server. Not reported if undefined. */
    availabilityZone: values.availabilityZone,
    /** Features that are hidden from ClickHouse. */
    disabledKeeperFeatures: values["keeper.disabledFeatures"],
    /** Serve reads while cut off from the ensemble. */
    readOnlyMode: values["readonlymode.enabled"],
    /**
     * Members disconnect from a peer that has been silent for this long; 0 leaves that to `syncLimit`. A
     * pause shorter than this value does not make a server sick. That holds for a standalone server, too.
     */
    silentLeaderMs: values.silentLeaderMs,
    /** How long a member without a leader keeps its clients connected. Workers need this value, too. */
    holdClientsMs: values.holdClientsMs,
    /** A standalone server always refuses `reconfig`. This flag only selects the error that it returns. */
    reconfigEnabled: values.reconfigEnabled,
    /** Settings of the ensemble; undefined for a standalone server. */
    ensemble,
  };
}

/** Builds the error. If a message asks for a key that a line has misspelt, it also points to that line. */
function makeConfigError({ problems, misspelt }: ConfigInput): ConfigError {
  return new ConfigError(problems.map((problem) => {
    const [key, line] = [...misspelt].find(([meant]) => problem.rule.includes(` ${meant}=`)) ?? [];
    if (line === undefined) return problem;
    return { ...problem, rule: `${problem.rule}. ${line.where} has "${line.key}": did you mean ${key}?` };
  }));
}

function checkNeededKeys(input: ConfigInput): void {
  const { values, problems } = input;
  if (values.dataDir === undefined) {
    problems.push(makeMissingKeyProblem(input, "dataDir", "/var/lib/zookeeper"));
  }
  for (const port of ["clientPort", "secureClientPort"] as const) {
    if (values[`${port}Address`] !== undefined && values[port] === undefined) {
      refuse(input, `${port}Address`, `is set but ${port} is not set`);
    }
  }
}

/** Which addresses of a host name a server uses, and in which order. */
export type IpVersions = "IPv4 first" | "IPv6 first" | "system's order" | "IPv4 only";

function readIpVersions({ values }: ConfigInput): IpVersions {
  if (values["java.net.preferIPv4Stack"].toLowerCase() === "true") return "IPv4 only";
  const prefersIpv6 = values["java.net.preferIPv6Addresses"].toLowerCase();
  return prefersIpv6 === "true" ? "IPv6 first" : prefersIpv6 === "system" ? "system's order" : "IPv4 first";
}

function timeoutOrDefault(given: number | undefined, otherwise: number): number {
  return given === undefined || given === -1 ? otherwise : given;
}

function listSettingsForDisplay({ entries }: ConfigInput): Readonly<Record<string, string>> {
  // An unknown key may be a misspelt secret key. If it has no value, it may itself be part of a secret.
  return Object.fromEntries(
    entries.filter(({ key, value }) => value !== "" || isKnown(key))
      .map(({ key, value }) => [key, isKnown(key) ? maskIfSecret(key, value) : "***"]),
  );
}

const defaultFrameBytes = knownKeys["jute.maxbuffer"].default;

function buildLimits({ values, whereOf }: ConfigInput) {
  const frameBytesMax = values["jute.maxbuffer"];
  const fieldBytesMax = frameBytesMax + Math.max(1024, values["jute.maxbuffer.extrasize"] ?? frameBytesMax);
  const entry = whereOf.get("jute.maxbuffer");
  const largeRequestBytes = values.largeRequestThreshold;
  return {
    /** Maximum bytes of one frame. */
    frameBytesMax,
    /** Maximum bytes of a txn, and of a field in a record. */
    fieldBytesMax,
    /**
     * The same limit of Apache's servers in the ensemble, which do not tell it. They ignore `jute.maxbuffer`
     * in zoo.cfg, so here it counts only as a Java flag (`-Djute.maxbuffer` in SERVER_JVMFLAGS or java.env),
     * which they get, too.
     */
    apacheFieldBytesMax: entry !== undefined && isReadByApache(entry) ? fieldBytesMax : 2 * defaultFrameBytes,
    /** Maximum connections from one address; 0 for no limit. */
    connectionsPerAddressMax: Math.max(0, values.maxClientCnxns),
    /** Maximum connections in total; 0 for no limit. */
    connectionsMax: Math.max(0, values.maxCnxns),
    /**
     * Pending requests of this server. With more, it stops reading from clients. Apache divides the limit by
     * the number of voters less one. Zoon does not, so that more writes share an fsync.
     */
    outstandingRequestsMax: values.globalOutstandingLimit,
    /** Size in bytes above which a request counts as large; undefined if there is no such threshold. */
    largeRequestBytes: largeRequestBytes > 0 ? largeRequestBytes : undefined,
    /** Limit on the total size of pending large requests. Large requests beyond the limit are refused. */
    largeRequestsBytesMax: values.largeRequestMaxBytes,
    /**
     * Limits on one multiRead: the number of reads, and the bytes of data and names that it returns. Apache's
     * defaults are 1000 and 64 MiB.
     */
    multiRead: {
      opsMax: Math.max(0, values["multiRead.maxOps"]) || Infinity,
      responseBytesMax: Math.max(0, values["multiRead.maxResponseBytes"]) || Infinity,
    },
    /** A connection without a session is closed after this time. */
    sessionlessConnectionMs: values["nio.sessionlessCnxnTimeout"],
  };
}

function buildTree(input: ConfigInput, isEnsemble: boolean) {
  const { values } = input;
  return {
    /**
     * TTL znodes expire. Unlike in Apache this is the default, but not in an ensemble, whose members must
     * agree and may be Apache's.
     */
    extendedTypes: values.extendedTypesEnabled ?? !isEnsemble,
    ttlCreation: chooseTtlCreation(input, isEnsemble),
    /** Read TTLs as 3.5.3 wrote them. */
    emulate353Ttl: values.emulate353TTLNodes,
    /** Refuse writes that exceed a hard quota. */
    enforceQuota: values.enforceQuota,
    /**
     * The leader lets the tree grow to this many bytes; 0 is no limit. Undefined follows the memory of the
     * machine.
     */
    bytesMax: values.maxTreeBytes,
    /** Compute the tree's digest, and compare it with the digest in each txn. */
    digest: values["digest.enabled"],
    /** List the deleted ephemerals in a closeSession txn. */
    closeSessionTxn: values["closeSessionTxn.enabled"],
    /** Removal of empty containers and expired TTL znodes. */
    containers: {
      /** Time between two searches for znodes to remove. */
      checkEveryMs: values["znode.container.checkIntervalMs"],
      deletionsPerMinuteMax: values["znode.container.maxPerMinute"],
      /** A container that never had a child is deleted after this time; 0 is never. */
      neverUsedMs: values["znode.container.maxNeverUsedIntervalMs"],
    },
  };
}

/**
 * Whether clients may create TTL znodes. Apache deletes them when it opens the data, unless its zoo.cfg has
 * `extendedTypesEnabled=true`. So if a zoo.cfg does not set the key, clients can create them only if the
 * database has some already. Without a zoo.cfg they always can, since Apache cannot be started on that data
 * by accident.
 */
export type TtlCreation = "configured" | "without zoo.cfg" | "where some exist" | "never";

function chooseTtlCreation({ values, file }: ConfigInput, isEnsemble: boolean): TtlCreation {
  if (values.extendedTypesEnabled === true) return "configured";
  if (values.extendedTypesEnabled === false || isEnsemble) return "never";
  return file === undefined ? "without zoo.cfg" : "where some exist";
}
