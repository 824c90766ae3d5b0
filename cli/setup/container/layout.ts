/**
 * Chooses where a container has its zoo.cfg and its data. The three images that Zoon's replaces have
 * different places for them, and a user may mix those places, so the two are chosen separately.
 */
import { resolve } from "node:path";
import type { Variables } from "./variable_reader.ts";

/** The file system queries needed to choose a container's configuration and data directories. */
export interface Mounts {
  exists(path: string): boolean;
  isWritable(directory: string): boolean;
  /** True if the directory's `version-2` has a txn log, or cannot be read. */
  hasLogs(directory: string): boolean;
  /** The same for a snapshot. */
  hasSnapshots(directory: string): boolean;
  /** The text of /proc/self/mountinfo. */
  readMountInfo(): string;
}

export interface ConfigChoice {
  readonly zooCfg: string;
  /** False if the zoo.cfg must be generated from the environment variables. */
  readonly isSupplied: boolean;
  /** Other zoo.cfg files that exist but are not used. */
  readonly ignored: readonly string[];
}

export interface DataDirs {
  readonly dataDir: string;
  readonly dataLogDir: string | undefined;
}

/** Values that the image itself gives to the variables. */
const ownValues = {
  ZOO_CONF_DIR: "/conf",
  ZOOCFGDIR: "/conf",
  ZOO_DATA_DIR: "/data",
  ZOO_DATA_LOG_DIR: "/datalog",
} as const;
const bitnamiConf = "/opt/bitnami/zookeeper/conf";
const bitnamiData = "/bitnami/zookeeper/data";
/** Confluent's image has its volumes `data` and `log` here. */
const confluentVolumes = "/var/lib/zookeeper";

/** @returns The value of a variable; undefined if it is the image's default. */
function readUserValue(variables: Variables, name: keyof typeof ownValues): string | undefined {
  const value = variables.get(name);
  return value === ownValues[name] ? undefined : value;
}

/**
 * Finds the zoo.cfg that the user has supplied, or else the place for a new one.
 *
 * @param file A path, or a name in the configuration directory.
 */
export function chooseConfig(variables: Variables, mounts: Mounts, file = "zoo.cfg"): ConfigChoice {
  const { exists, isWritable } = mounts;
  const ofUser = [readUserValue(variables, "ZOO_CONF_DIR"), readUserValue(variables, "ZOOCFGDIR")]
    .filter((directory) => directory !== undefined);
  const ofImages = exists("/bitnami/zookeeper") ? [bitnamiConf, "/conf"] : ["/conf", bitnamiConf];
  // Search /etc only inside the image. Elsewhere, a zoo.cfg there belongs to another server.
  const ofDebian = variables.get("ZOO_CONF_DIR") === "/conf" ? ["/etc/zookeeper/conf"] : [];
  const pathIn = (directory: string) => file.includes("/") ? resolve(file) : resolve(directory, file);
  const [found, ...ignored] = new Set([...ofUser, ...ofImages, ...ofDebian].map(pathIn).filter(exists));
  if (found !== undefined) return { zooCfg: found, isSupplied: true, ignored };

  const places = [...ofUser, ...ofImages.filter((each) => each === "/conf" || exists(each))];
  const zooCfg = pathIn(places.find((each) => !exists(each) || isWritable(each)) ?? places[0]);
  // A zoo.cfg at another path should have been mounted. Generating one would hide that mistake.
  return { zooCfg, isSupplied: !places.some((each) => zooCfg === resolve(each, "zoo.cfg")), ignored };
}

/**
 * Chooses the data directories for a new zoo.cfg. They are in the volume of Bitnami's or Confluent's image if
 * one is mounted, since data elsewhere would be lost with the container. A database in /data stays in use.
 */
export function chooseDataDirs(variables: Variables, mounts: Mounts): DataDirs {
  const hasDatabase = (directory: string) => mounts.exists(`${directory}/version-2`);
  const volume = hasDatabase("/data") && !hasDatabase(bitnamiData)
    ? undefined
    : findVolume(variables, mounts);
  const dataDir = readUserValue(variables, "ZOO_DATA_DIR") ?? volume?.dataDir ?? "/data";
  // If /datalog has logs but /data has no snapshots, the logs belong to another directory's snapshots.
  const usesOwnLog = volume === undefined || (hasDatabase("/datalog") && !hasDatabase("/data"));
  const dataLogDir = usesOwnLog
    ? variables.get("ZOO_DATA_LOG_DIR")
    : readUserValue(variables, "ZOO_DATA_LOG_DIR") ?? volume.dataLogDir;
  // The engine gives each new container an empty /datalog, unless the user mounts a volume there.
  const staysBeside = dataLogDir === ownValues.ZOO_DATA_LOG_DIR && !mounts.hasLogs(dataLogDir) &&
    (mounts.hasLogs(dataDir) || outlivesLog(dataDir, dataLogDir, mounts));
  return { dataDir, dataLogDir: staysBeside ? undefined : dataLogDir };
}

/** True if there is no data yet, and the next container would get the snapshots without the txn log. */
export function wouldLoseFirstLog(dataDir: string, dataLogDir: string, mounts: Mounts): boolean {
  const hasData = mounts.hasSnapshots(dataDir) || mounts.hasLogs(dataDir) || mounts.hasLogs(dataLogDir);
  return !hasData && outlivesLog(dataDir, dataLogDir, mounts);
}

function outlivesLog(dataDir: string, dataLogDir: string, mounts: Mounts): boolean {
  return isInUserVolume(dataDir, mounts) && !isInUserVolume(dataLogDir, mounts);
}

/** Docker, Podman, nerdctl, containerd and CRI-O name the volumes of an image by 64 hex digits. */
function isInUserVolume(directory: string, mounts: Mounts): boolean {
  const around = listMounts(mounts).filter(({ path }) => `${directory}/`.startsWith(`${path}/`));
  const nearest = around.sort((one, other) => one.path.length - other.path.length).at(-1);
  return nearest !== undefined && !/\/[0-9a-f]{64}(\/_data)?$/.test(nearest.source);
}

/** @returns Each mount point, with the path of its source within that file system. */
function listMounts({ readMountInfo }: Mounts): { readonly source: string; readonly path: string }[] {
  const rows = readMountInfo().split("\n").filter((line) => line !== "").map((line) => line.split(" "));
  return rows.map(([, , , source, path]) => ({ source, path }));
}

/** @returns The directories in the volume of Bitnami's or Confluent's image; undefined if none is mounted. */
export function findVolume(variables: Variables, mounts: Mounts): DataDirs | undefined {
  const { exists } = mounts;
  if (listMounts(mounts).some(({ path }) => path === "/bitnami") || exists("/bitnami/zookeeper")) {
    return { dataDir: bitnamiData, dataLogDir: undefined };
  }
  // Confluent's image does not start without one of these. An empty one counts, too: otherwise the server
  // would start without the data in that image's volume.
  const isConfluent = variables.has("ZOOKEEPER_CLIENT_PORT") || variables.has("ZOOKEEPER_SECURE_CLIENT_PORT");
  if (!isConfluent || !exists(confluentVolumes)) return undefined;
  const log = `${confluentVolumes}/log`;
  return { dataDir: `${confluentVolumes}/data`, dataLogDir: exists(log) ? log : undefined };
}
