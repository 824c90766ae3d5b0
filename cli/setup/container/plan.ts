import { accessSync, constants, existsSync, readFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { ConfigError } from "../../../src/config/config_error.ts";
import { readJavaFlags } from "../../../src/config/java_flags.ts";
import { readSystemFile } from "../../../src/io/process/system_file.ts";
import { wrongUsage } from "../../lib/kit/errors.ts";
import { readFile } from "../../lib/kit/files/read_file.ts";
import {
  readDataDirSetting,
  readEnvFileVariable,
  readZooCfgValues,
} from "../../lib/server_files/installation.ts";
import { chooseConfig, chooseDataDirs, type DataDirs, findVolume, type Mounts } from "./layout.ts";
import { VariableError, Variables } from "./variable_reader.ts";
import { buildContainerFiles, type ContainerFiles } from "./variables.ts";

/** The files and settings that this container's server starts with. */
export interface Plan extends DataDirs {
  readonly zooCfg: string;
  /** Where `zkServer.sh` must look for the zoo.cfg; undefined if the user has named its path. */
  readonly confDir: string | undefined;
  /** False if the zoo.cfg must be generated from `files`. */
  readonly isSupplied: boolean;
  readonly files: ContainerFiles;
  readonly warnings: readonly string[];
}

/**
 * @param namedFile The zoo.cfg that the container's command names.
 * @throws {CliError} If a variable is invalid, or the supplied zoo.cfg cannot be read.
 */
export function makePlan(namedFile: string | undefined): Plan {
  const { config: { zooCfg, isSupplied, ignored }, file, data, volume, files } = readVariables(namedFile);
  const { dataDir, dataLogDir } = isSupplied
    ? { ...readZooCfgValues(zooCfg), dataDir: readDataDirSetting(zooCfg) }
    : data;
  const warnings = isSupplied
    ? ignored.map((path) => `${path} is ignored, since ${zooCfg} exists`)
    : [...files.warnings];
  if (dataDir === "/data" && volume !== undefined) {
    warnings.push(`the data is in /data, not in ${volume.dataDir}: keep /data and /datalog in volumes`);
  } else if (resolve(dataDir) !== resolve(data.dataDir) && existsSync(`${data.dataDir}/version-2`)) {
    warnings.push(`the database in ${data.dataDir} is not used, since ${zooCfg} says dataDir=${dataDir}`);
  }
  const confDir = file?.includes("/") ? undefined : dirname(zooCfg);
  return { zooCfg, confDir, isSupplied, dataDir, dataLogDir, files, warnings };
}

/** @throws {CliError} If a variable is invalid. */
export function readVariables(namedFile?: string) {
  try {
    const variables = new Variables(process.env, readFileSync);
    // Files next to the default zoo.cfg, such as zookeeper-env.sh, may name a different zoo.cfg.
    const file = namedFile ?? readEnvFileVariable("ZOOCFG", chooseConfig(variables, mounts).zooCfg);
    const config = chooseConfig(variables, mounts, file);
    const data = chooseDataDirs(variables, mounts);
    const flagKeys = readJavaFlags(config.zooCfg, process.env, { readFile }).entries.map(({ key }) => key);
    const files = buildContainerFiles(variables, { confDir: dirname(config.zooCfg), ...data }, flagKeys);
    return { config, file, data, volume: findVolume(variables, mounts), files };
  } catch (error) {
    if (error instanceof VariableError || error instanceof ConfigError) throw wrongUsage(error.message);
    throw error;
  }
}

const mounts: Mounts = {
  exists: (path) => existsSync(path),
  isMountPoint: (path) =>
    readSystemFile("/proc/self/mountinfo").split("\n").some((line) => line.split(" ")[4] === path),
  isWritable(directory) {
    try {
      accessSync(directory, constants.W_OK);
      return true;
    } catch {
      return false;
    }
  },
};
