/**
 * The environment variables of ZooKeeper's container images as a zoo.cfg: those of the official image
 * `zookeeper`, of Bitnami's image and chart, and of Confluent's image. Their names do not collide; only
 * `ZOO_SERVERS` has two forms, told apart by `server.N=`.
 */
import { prometheusProvider } from "../../../src/config/key_rows/monitoring.ts";
import type { ConfigEntry } from "../../../src/config/entries.ts";
import { findKnownKey } from "../../../src/config/keys.ts";
import { buildConfluentConfigLines } from "./confluent.ts";
import type { DataDirs } from "./layout.ts";
import { readSecuritySettings } from "./security.ts";
import { VariableError, type Variables } from "./variable_reader.ts";

export interface ContainerId {
  readonly myId: string;
  /** The variable that `myId` comes from; undefined if the default id is used. */
  readonly idVariable: string | undefined;
}

export const defaultId: ContainerId = { myId: "1", idVariable: undefined };

/** What the variables say also beside a zoo.cfg that the user has supplied. */
export interface ContainerSettings extends ContainerId {
  readonly logLevel: LogLevel;
  readonly warnings: readonly string[];
}

/** Files that a container's server starts from, if the user supplies none. */
export interface ContainerFiles extends ContainerSettings {
  readonly zooCfg: string;
  /** Text of the JAAS file that zoo.cfg names; undefined without logins. */
  readonly logins: string | undefined;
}

/** The configuration and data directories of an image. */
interface ImagePaths extends DataDirs {
  readonly confDir: string;
}

type LogLevel = "debug" | "info" | "warn" | "error";
const logLevels: Readonly<Record<string, LogLevel>> = {
  ALL: "debug",
  TRACE: "debug",
  DEBUG: "debug",
  INFO: "info",
  WARN: "warn",
  WARNING: "warn",
  ERROR: "error",
  FATAL: "error",
};

/** Keys of zoo.cfg, and the variables that set them. The first variable with a value wins. */
const keys: Readonly<Record<string, readonly string[]>> = {
  tickTime: ["ZOO_TICK_TIME"],
  initLimit: ["ZOO_INIT_LIMIT"],
  syncLimit: ["ZOO_SYNC_LIMIT"],
  maxClientCnxns: ["ZOO_MAX_CLIENT_CNXNS"],
  maxCnxns: ["ZOO_MAX_CNXNS"],
  maxSessionTimeout: ["ZOO_MAX_SESSION_TIMEOUT"],
  preAllocSize: ["ZOO_PRE_ALLOC_SIZE"],
  snapCount: ["ZOO_SNAPCOUNT"],
  "autopurge.snapRetainCount": ["ZOO_AUTOPURGE_SNAPRETAINCOUNT", "ZOO_AUTOPURGE_RETAIN_COUNT"],
  "autopurge.purgeInterval": ["ZOO_AUTOPURGE_PURGEINTERVAL", "ZOO_AUTOPURGE_INTERVAL"],
  peerType: ["ZOO_PEER_TYPE"],
  "4lw.commands.whitelist": ["ZOO_4LW_COMMANDS_WHITELIST"],
  "admin.serverAddress": ["ZOO_ADMIN_SERVER_ADDRESS"],
  "admin.serverPort": ["ZOO_ADMIN_SERVER_PORT_NUMBER"],
};

/** Keys of zoo.cfg that are set by yes-or-no variables. The first variable with a value wins. */
const flags: Readonly<Record<string, readonly string[]>> = {
  standaloneEnabled: ["ZOO_STANDALONE_ENABLED"],
  reconfigEnabled: ["ZOO_RECONFIG_ENABLED"],
  quorumListenOnAllIPs: ["ZOO_LISTEN_ALLIPS_ENABLED"],
  "admin.enableServer": ["ZOO_ADMINSERVER_ENABLED", "ZOO_ENABLE_ADMIN_SERVER"],
};

/** Default lines of zoo.cfg. Each is used unless the user has set its key, by a variable or a flag. */
const defaults = [
  "tickTime=2000",
  "initLimit=10",
  "syncLimit=5",
  "maxClientCnxns=60",
  "4lw.commands.whitelist=ruok, srvr, mntr, isro, stat, conf",
  "admin.enableServer=true",
];

/** Variables that the image itself sets. `own_user.ts` reads them. */
const ownVariables = ["ZOO_USER", "ZOO_LOG_DIR"];

/**
 * @param flags The settings of JVM flags. A line of zoo.cfg would win over them.
 * @throws {VariableError} If a variable is invalid.
 */
export function buildContainerFiles(
  variables: Variables,
  paths: ImagePaths,
  flags: readonly Pick<ConfigEntry, "key" | "value">[],
): ContainerFiles {
  const { confDir, dataDir, dataLogDir } = paths;
  const id = readId(variables);
  const protection = readSecuritySettings(variables, `${confDir}/zoo_jaas.conf`);
  const given = [
    ...buildConfluentConfigLines(variables),
    ...buildSettingLines(variables),
    ...protection.lines,
  ];
  const extra = readExtraConfigLines(variables);
  const port = variables.getFirstValue("ZOO_PORT_NUMBER", "ZOOKEEPER_CLIENT_PORT");
  const { logLevel, warnings } = readLogLevel(variables);
  const servers = buildServerLines(variables, port ?? "2181", warnings);
  const listsServers = [...servers, ...extra].some((line) => /^(?:server\.\d|dynamicConfigFile=)/.test(line));
  if (!listsServers && [...given, ...extra].includes("standaloneEnabled=false")) {
    // Configure a single-member ensemble, as the official image does.
    servers.push(`server.${id.myId}=localhost:2888:3888`);
  }
  if (variables.get("ZOO_SERVERS") === undefined && servers.length > 1 && id.idVariable === undefined) {
    throw new VariableError(
      "ZOOKEEPER_SERVER_ID",
      "must be set to this server's position in ZOOKEEPER_SERVERS, starting at 1",
    );
  }
  const userKeys = new Set(
    [...flags.map(({ key }) => key), ...[...given, ...extra].map(parseConfigKey)].map((key) =>
      findKnownKey(key) ?? key
    ),
  );
  // The official image opens a plain port only if a server's line has one; its line for a lone server does.
  // With only a port for TLS, Confluent's image opens no other.
  const hasTlsPort = userKeys.has("secureClientPort") || variables.isYes("ZOO_TLS_CLIENT_ENABLE");
  const isTlsOnly = port === undefined && (variables.get("ZOOKEEPER_SECURE_CLIENT_PORT") !== undefined ||
    (listsServers && hasTlsPort && !userKeys.has("clientPortAddress")));
  const hasPort = isTlsOnly || [...servers, ...extra].some((line) => /^server\.\d.*;/.test(line));
  // Probes look for the port only in zoo.cfg.
  const tlsFlag = flags.findLast(({ key }) => findKnownKey(key) === "secureClientPort");
  if (isTlsOnly && tlsFlag && ![...given, ...extra].map(parseConfigKey).includes("secureClientPort")) {
    given.push(`secureClientPort=${tlsFlag.value}`);
  }
  const lines = [
    `dataDir=${dataDir}`,
    ...(dataLogDir === undefined ? [] : [`dataLogDir=${dataLogDir}`]),
    ...given,
    ...[...defaults, ...protection.defaults, ...(hasPort ? [] : [`clientPort=${port ?? 2181}`])]
      .filter((line) => !userKeys.has(parseConfigKey(line))),
    ...servers,
    ...extra,
  ];
  const broken = lines.find((line) => line.includes("\n"));
  if (broken !== undefined) {
    throw new VariableError(parseConfigKey(broken), "its value has more than one line");
  }

  if (!listsServers && servers.length === 0 && Number(id.myId) > 1) {
    warnings.push(
      `${id.idVariable} is ${id.myId}, but no variable lists the servers: this one runs alone, with data of its own`,
    );
  }
  const unread = variables.unread.filter((name) => !ownVariables.includes(name));
  if (unread.length > 0) warnings.push(`these variables have no effect: ${unread.join(", ")}`);
  return { zooCfg: `${lines.join("\n")}\n`, ...id, logins: protection.logins, logLevel, warnings };
}

export function readLogLevel(variables: Variables): { logLevel: LogLevel; warnings: string[] } {
  const level = variables.getFirstValue("ZOO_LOG_LEVEL", "ZOOKEEPER_LOG4J_ROOT_LOGLEVEL")?.toUpperCase() ??
    "INFO";
  return Object.hasOwn(logLevels, level)
    ? { logLevel: logLevels[level], warnings: [] }
    : { logLevel: "info", warnings: [`${level} is not a log level: INFO is used`] };
}

function parseConfigKey(line: string): string {
  return line.split(/[=:]/)[0];
}

function buildSettingLines(variables: Variables): string[] {
  const values = [
    ...Object.entries(keys).map(([key, names]) => [key, variables.getFirstValue(...names)]),
    ...Object.entries(flags).map((
      [key, [name, other = name]],
    ) => [key, variables.isYes(name) ?? variables.isYes(other)]),
    ...(variables.isYes("ZOO_ENABLE_PROMETHEUS_METRICS")
      ? [
        ["metricsProvider.className", prometheusProvider],
        ["metricsProvider.httpPort", variables.get("ZOO_PROMETHEUS_METRICS_PORT_NUMBER")],
      ]
      : []),
  ];
  return values.filter(([, value]) => value !== undefined).map(([key, value]) => `${key}=${value}`);
}

/** Bitnami's `ZOO_CFG_a_b=v` for the key `a.b`, then the official image's `ZOO_CFG_EXTRA`. */
function readExtraConfigLines(variables: Variables): string[] {
  const named = variables.names.filter((name) => /^ZOO_CFG_(?!EXTRA(?:_FILE)?$)/.test(name))
    .map((name) => `${name.slice("ZOO_CFG_".length).replaceAll("_", ".")}=${variables.get(name) ?? ""}`);
  return [...named, ...variables.get("ZOO_CFG_EXTRA")?.match(/\S+/g) ?? []];
}

export function readId(variables: Variables): ContainerId {
  const idVariable = ["ZOO_MY_ID", "ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID"].find((name) =>
    variables.get(name) !== undefined
  );
  if (idVariable === undefined) return defaultId;
  const myId = variables.get(idVariable) ?? "";
  if (!/^\d{1,19}$/.test(myId)) throw new VariableError(idVariable, `"${myId}" is not a server id`);
  return { myId, idVariable };
}

/** Matches one server of Bitnami's or Confluent's list: its address, and perhaps its id. */
const serverPattern = /^((?:\[[^\]]+\]|[^:]+):\d+:\d+(?::[a-z]+)?)(?:::(\d+))?$/i;

/**
 * Reads `server.1=zk1:2888:3888;2181 …` (official), `zk1:2888:3888::1,zk2:2888:3888::2` (Bitnami), or
 * `zk1:2888:3888;zk2:2888:3888` (Confluent). In Confluent's image each server has a client port of its own.
 */
function buildServerLines(variables: Variables, clientPort: string, warnings: string[]): string[] {
  const name = variables.get("ZOO_SERVERS") === undefined ? "ZOOKEEPER_SERVERS" : "ZOO_SERVERS";
  const text = variables.get(name) ?? "";
  if (/^server\.\d+=/.test(text)) return text.split(/[\s,]+/).filter((word) => word !== "");
  const servers = text.split(/[\s,;]+/).filter((word) => word !== "");
  if (servers.length < 2) {
    if (text !== "" && !serverPattern.test(servers[0] ?? "")) {
      warnings.push(
        `${name} has no effect, since ${JSON.stringify(text)} is not a list of servers. ` +
          "Write one such as zk1:2888:3888,zk2:2888:3888,zk3:2888:3888",
      );
    }
    return [];
  }
  return servers.map((server, index) => {
    const [, address, id = index + 1] = serverPattern.exec(server) ?? [];
    if (address === undefined) {
      throw new VariableError(name, `"${server}" must be host:2888:3888, or host:2888:3888::id`);
    }
    return `server.${id}=${address}${name === "ZOO_SERVERS" ? `;${clientPort}` : ""}`;
  });
}
