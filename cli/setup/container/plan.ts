import { accessSync, constants, existsSync, realpathSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { ignoreDiskError } from "../../../src/base/disk.ts";
import { ConfigError } from "../../../src/config/config_error.ts";
import { readJavaFlags } from "../../../src/config/java_flags.ts";
import { nodeDisk } from "../../../src/io/disk/node_disk.ts";
import { readSystemFile } from "../../../src/io/process/system_file.ts";
import { listByZxid } from "../../../src/storage/file_names.ts";
import { readWholeFile } from "../../../src/io/disk/read_input.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { readFile } from "../../lib/kit/files/read_file.ts";
import {
  readDataDirSetting,
  readEnvFileVariable,
  readZooCfgValues,
} from "../../lib/server_config/installation.ts";
import {
  chooseConfig,
  chooseDataDirs,
  type ConfigChoice,
  type DataDirs,
  findVolume,
  type Mounts,
  wouldLoseFirstLog,
} from "./layout.ts";
import { VariableError, Variables } from "./variable_reader.ts";
import {
  buildContainerFiles,
  type ContainerFiles,
  type ContainerSettings,
  defaultId,
  readId,
  readLogLevel,
} from "./variables.ts";

/** The files and settings that this container's server starts with. */
export interface Plan extends DataDirs, ContainerSettings {
  readonly zooCfg: string;
  /** Where `zkServer.sh` must look for the zoo.cfg; undefined if the user has named its path. */
  readonly confDir: string | undefined;
  /** The generated files; undefined if the user has supplied the zoo.cfg. */
  readonly files?: Pick<ContainerFiles, "zooCfg" | "logins">;
}

/**
 * @param namedFile The zoo.cfg that the container's command names.
 * @throws {CliError} If a variable that has an effect is invalid, or the supplied zoo.cfg cannot be read.
 */
export function makePlan(namedFile: string | undefined): Plan {
  return withVariables(namedFile, (variables, config, file) => {
    const { zooCfg } = config;
    const plan = config.isSupplied ? planSupplied(variables, config) : planGenerated(variables, config);
    const warnings = [...plan.warnings, ...findDataWarnings(variables, zooCfg, plan.dataDir)];
    return { ...plan, zooCfg, confDir: file?.includes("/") ? undefined : dirname(zooCfg), warnings };
  });
}

/** @returns The plan as if no zoo.cfg were supplied. @throws {CliError} If a variable is invalid. */
export function planFromVariables() {
  return withVariables(undefined, planGenerated);
}

/** @throws {CliError} At a first start, if the data is in a volume and its txn log would not be. */
export function refuseLogOutsideVolume({ dataDir, dataLogDir, zooCfg, files }: Plan): void {
  if (dataLogDir === undefined) return;
  if (!wouldLoseFirstLog(resolveLinks(dataDir), resolveLinks(dataLogDir), mounts)) return;
  const change = files === undefined ? `remove dataLogDir from ${zooCfg}` : `set ZOO_DATA_LOG_DIR=${dataDir}`;
  throw wrongUsage(
    `${dataDir} is in a volume, but the txn log in ${dataLogDir} would be lost with this container. ` +
      `Mount a volume at ${dataLogDir} too, or ${change}`,
  );
}

/** The last parts of the path need not exist. */
function resolveLinks(path: string): string {
  return existsSync(path) ? realpathSync(path) : join(resolveLinks(dirname(path)), basename(path));
}

function withVariables<T>(
  namedFile: string | undefined,
  read: (variables: Variables, config: ConfigChoice, file: string | undefined) => T,
): T {
  try {
    const variables = new Variables(process.env, readWholeFile);
    // Files next to the default zoo.cfg, such as zookeeper-env.sh, may name a different zoo.cfg.
    const file = namedFile ?? readEnvFileVariable("ZOOCFG", chooseConfig(variables, mounts).zooCfg);
    return read(variables, chooseConfig(variables, mounts, file), file);
  } catch (error) {
    if (error instanceof VariableError || error instanceof ConfigError) throw wrongUsage(error.message);
    throw error;
  }
}

function planGenerated(variables: Variables, config: ConfigChoice) {
  const data = chooseDataDirs(variables, mounts);
  const flags = readJavaFlags(config.zooCfg, process.env, { readFile }).entries;
  const paths = { confDir: dirname(config.zooCfg), ...data };
  const { zooCfg, logins, ...settings } = buildContainerFiles(variables, paths, flags);
  return { ...data, ...settings, files: { zooCfg, logins } };
}

function planSupplied(variables: Variables, { zooCfg, ignored }: ConfigChoice): DataDirs & ContainerSettings {
  const { dataLogDir } = readZooCfgValues(zooCfg);
  const dataDir = readDataDirSetting(zooCfg);
  const { logLevel, warnings } = readLogLevel(variables);
  warnings.push(...ignored.map((path) => `${path} is ignored, since ${zooCfg} exists`));
  let id = defaultId;
  try {
    id = readId(variables);
  } catch (error) {
    const myid = join(dataDir, "myid");
    if (!(error instanceof VariableError) || !existsSync(myid)) throw error;
    warnings.push(`${error.message}; the id in ${myid} is used`);
  }
  return { dataDir, dataLogDir, ...id, logLevel, warnings };
}

/** Warns if the data is not where the variables and volumes suggest. */
function findDataWarnings(variables: Variables, zooCfg: string, dataDir: string): string[] {
  const volume = findVolume(variables, mounts);
  if (dataDir === "/data" && volume !== undefined) {
    return [`the data is in /data, not in ${volume.dataDir}: keep /data and /datalog in volumes`];
  }
  try {
    const usual = chooseDataDirs(variables, mounts).dataDir;
    if (resolve(dataDir) === resolve(usual) || !existsSync(`${usual}/version-2`)) return [];
    return [`the database in ${usual} is not used, since ${zooCfg} says dataDir=${dataDir}`];
  } catch (error) {
    if (!(error instanceof VariableError)) throw error;
    return [error.message];
  }
}

function hasFiles(directory: string, kind: "log" | "snapshot"): boolean {
  const path = join(directory, "version-2");
  return ignoreDiskError(() => nodeDisk.exists(path) && listByZxid(nodeDisk, path, kind).length > 0) ?? true;
}

const mounts: Mounts = {
  exists: (path) => existsSync(path),
  readMountInfo: () => readSystemFile("/proc/self/mountinfo"),
  hasLogs: (directory) => hasFiles(directory, "log"),
  hasSnapshots: (directory) => hasFiles(directory, "snapshot"),
  isWritable(directory) {
    try {
      accessSync(directory, constants.W_OK);
      return true;
    } catch {
      return false;
    }
  },
};
