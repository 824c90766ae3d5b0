import {
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { CliError, failure } from "../../lib/kit/errors.ts";
import { describeFileError } from "../../lib/kit/files/file_reason.ts";
import { writeOut } from "../../lib/kit/output.ts";
import { getOwnCommand } from "../../lib/kit/self.ts";
import { sampleName } from "../../lib/server_config/installation.ts";
import { sampleConfig } from "../../lib/server_config/sample_config.ts" with { type: "macro" };
import { scriptNames } from "./names.ts";
import { generateScript, scriptHead } from "./script_text.ts";

/**
 * Writes a script for each name, or on a system without a shell a link to this program. It replaces links
 * and its own scripts. If another file has one of the names, it changes nothing: that may be Apache's script.
 *
 * @throws {CliError}
 */
export function installLinks(directory: string): void {
  try {
    mkdirSync(directory, { recursive: true });
    const foreign = scriptNames.filter((name) => isThirdPartyFile(join(directory, name)));
    if (foreign.length > 0) {
      throw failure(
        `${directory} has files that Zoon did not write. Move them elsewhere first: ${foreign.join(" ")}`,
      );
    }
    for (const name of scriptNames) install(join(directory, name));
  } catch (error) {
    if (error instanceof CliError) throw error;
    throw failure(`cannot write the scripts into ${directory}: ${describeFileError(error)}`);
  }
  writeOut(`${installSample(directory)}\n`);
}

/** Many programs share the `bin` of these prefixes, so a `conf` beside it would not be ZooKeeper's. */
const systemPrefixes = ["/", "/usr", "/usr/local"];

/**
 * Writes `conf/zoo_sample.cfg` next to a directory `bin`, as ZooKeeper's archive has it. A sample that is
 * there stays.
 *
 * @returns A text that says where the sample is, or how to get it.
 */
function installSample(directory: string): string {
  const printIt = "For a sample zoo.cfg, run: zoon server --sample-config";
  const prefix = dirname(resolve(directory));
  const conf = join(prefix, "conf");
  const isOwnPrefix = basename(resolve(directory)) === "bin" && !systemPrefixes.includes(prefix) &&
    !existsSync(join(prefix, "etc/zookeeper"));
  if (!isOwnPrefix && !existsSync(conf)) return printIt;
  const path = join(conf, sampleName);
  try {
    mkdirSync(conf, { recursive: true });
    if (!existsSync(path)) writeFileSync(path, sampleConfig());
  } catch (error) {
    return `Cannot write ${path}: ${describeFileError(error)}. ${printIt}`;
  }
  return `${path} is a sample zoo.cfg\nIn your copy, set dataDir to an absolute path, such as /var/lib/zookeeper`;
}

function isThirdPartyFile(path: string): boolean {
  const present = lstatSync(path, { throwIfNoEntry: false });
  if (present === undefined || present.isSymbolicLink()) return false;
  return !present.isFile() || !readFileSync(path, "utf8").startsWith(scriptHead);
}

/** Writes a new file and renames it, since writing to a link would overwrite the link's target. */
function install(path: string): void {
  const partial = `${path}.${process.pid}.part`;
  try {
    if (!existsSync("/bin/sh")) symlinkSync(process.execPath, partial);
    else writeFileSync(partial, generateScript(resolve(path), getOwnCommand()), { mode: 0o755, flag: "wx" });
    renameSync(partial, path);
  } finally {
    rmSync(partial, { force: true });
  }
  writeOut(`${path} -> ${getOwnCommand().join(" ")}\n`);
}
