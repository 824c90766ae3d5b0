/**
 * The sample's `dataDir` is relative, and install scripts leave it: they replace the `/tmp/zookeeper` of
 * Apache's sample. A start from another directory would then serve an empty tree. Data near zoo.cfg is found
 * by `data_near_config.ts`. For any other place, zoo.cfg must record it.
 */
import { accessSync, constants, readFileSync, statSync } from "node:fs";
import { basename, resolve } from "node:path";
import type { Logger } from "../../../src/base/log.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { escapeValue } from "../../../src/base/properties_file.ts";
import { describeFileError } from "../kit/files/file_reason.ts";
import { replaceFile } from "../kit/files/replace_file.ts";
import { listPathsNearConfig } from "../server_data/data_near_config.ts";
import { sampleName } from "../server_config/installation.ts";
import { isSameDirectory } from "../server_config/same_directory.ts";

const sampleLine = /^dataDir=\.\/zoon-data$/gm;

/** Writes the absolute path into the sample's line in the zoo.cfg of a server that has started. */
export function recordSampleDataDir(
  { configFile, storage: { dataDir } }: ServerConfig,
  logger: Logger,
): void {
  if (configFile === undefined || basename(configFile) === sampleName || dataDir !== "./zoon-data") return;
  if (listPathsNearConfig(configFile, dataDir).some((path) => isSameDirectory(path, dataDir))) return;
  const fields = { file: configFile, line: `dataDir=${escapeValue(resolve(dataDir))}` };
  try {
    const text = readFileSync(configFile, "latin1");
    const changed = text.replace(sampleLine, () => fields.line);
    if (changed === text) return;
    // Root may write to any file, and a rename would replace a read-only one.
    if ((statSync(configFile).mode & 0o222) === 0) throw new Error("it is read-only");
    accessSync(configFile, constants.W_OK);
    replaceFile(configFile, Buffer.from(changed, "latin1"), 0o644);
    logger.info("The sample's relative dataDir was replaced by its absolute path", fields);
  } catch (error) {
    logger.warn("A start from another directory would not find the data: write this line into the file", {
      ...fields,
      reason: describeFileError(error),
    });
  }
}
