import { existsSync, mkdirSync, readFileSync, unlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ConfigError, loadServerConfig } from "../../../src/config/zoo_cfg.ts";
import type { ServerConfig } from "../../../src/config/server_config.ts";
import { failure, wrongUsage } from "../../lib/kit/errors.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { readJavaFlags } from "../../../src/config/java_flags.ts";
import { fileReason } from "../../lib/kit/files/file_reason.ts";
import { readFile } from "../../lib/kit/files/read_file.ts";
import { configSources } from "../../lib/server_files/config_sources.ts";
import { runServer } from "../../lib/servers/run_server.ts";
import { continueAsOwnUser } from "./own_user.ts";
import { type ContainerFiles, containerFiles, type ImagePaths } from "./variables.ts";
import { imagePaths, isServerCommand } from "./image.ts";
import { VariableError, Variables } from "./variable_reader.ts";

/**
 * Writes zoo.cfg and myid from the environment if they do not exist, and runs the server; or runs another
 * command in its place.
 *
 * @throws {CliError} If a variable is invalid, a file cannot be written or the server cannot start.
 */
export async function runContainer(
  command: readonly string[],
  { isPrinted }: { readonly isPrinted: boolean },
): Promise<void> {
  // The command replaces this process, so it gets the signals and sets the exit code.
  if (!isServerCommand(command)) {
    process.execve!("/usr/bin/env", ["env", ...command], process.env as Record<string, string>);
  }
  const { paths, files } = readVariables();
  const { confDir } = paths;
  const zooCfg = join(confDir, "zoo.cfg");
  if (!isPrinted) continueAsOwnUser(paths);
  for (const warning of files.warnings) writeErr(`zoon: warning: ${warning}\n`);
  if (isPrinted) return writeOut(files.zooCfg);
  const made: string[] = [];
  const writeNew = (directory: string, name: string, text: string) => {
    const path = join(directory, name);
    try {
      mkdirSync(directory, { recursive: true });
      // It may hold passwords.
      writeFileSync(path, text, { flag: "wx", mode: 0o600 });
    } catch (error) {
      const reason = explainFailedWrite(error as NodeJS.ErrnoException, directory, name === "myid");
      throw failure(`cannot write ${path}: ${reason}`);
    }
    made.push(path);
  };
  if (existsSync(zooCfg)) writeErr(`zoon: ${zooCfg} exists, so the variables for it have no effect\n`);
  else {
    if (files.logins !== undefined) writeNew(confDir, "zoo_jaas.conf", files.logins);
    writeNew(confDir, "zoo.cfg", files.zooCfg);
  }
  if (!existsSync(join(files.dataDir, "myid"))) writeNew(files.dataDir, "myid", `${files.myId}\n`);
  checkId(requireValid(zooCfg, made), files);
  await runServer(zooCfg, { logLevel: files.logLevel, logFormat: "text" });
}

/** @param isData The directory must outlive the container. @returns The cause, and what to do. */
function explainFailedWrite(error: NodeJS.ErrnoException, directory: string, isData: boolean): string {
  const orOwn = isData ? "" : ", or mount your own zoo.cfg";
  if (error.code === "EROFS") {
    const volume = isData
      ? `a writable, persistent volume at ${directory}`
      : `a writable volume at ${directory} (an emptyDir in Kubernetes, "-v ${directory}" in Docker)`;
    return `the file system is read-only; mount ${volume}${orOwn}`;
  }
  if (error.code !== "EACCES") return fileReason(error);
  return `user ${process.getuid?.() ?? "?"} may not write there; change the volume's owner${orOwn}`;
}

/** @throws {CliError} */
function readVariables(): { readonly paths: ImagePaths; readonly files: ContainerFiles } {
  try {
    const variables = new Variables(process.env, readFileSync);
    const paths = imagePaths(variables, existsSync);
    const { entries } = readJavaFlags(join(paths.confDir, "zoo.cfg"), process.env, { readFile });
    return { paths, files: containerFiles(variables, paths, entries.map(({ key }) => key)) };
  } catch (error) {
    if (error instanceof VariableError || error instanceof ConfigError) throw wrongUsage(error.message);
    throw error;
  }
}

/**
 * Removes the new files if no server starts with them. Otherwise corrected variables would have no effect.
 * @throws {CliError}
 */
function requireValid(zooCfg: string, made: readonly string[]): ServerConfig {
  try {
    return loadServerConfig(configSources(zooCfg, { logLevel: "info", logFormat: "text" })).config;
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    for (const path of made) unlinkSync(path);
    throw wrongUsage(error.message);
  }
}

/**
 * Compares the variable for this server's id with the file `myid`, which wins. A volume of another server has
 * that server's file, and two servers with one id would both vote.
 *
 * @throws {CliError} If they differ in an ensemble.
 */
function checkId({ ensemble, serverId }: ServerConfig, { dataDir, myId, idVariable }: ContainerFiles): void {
  if (ensemble === undefined || idVariable === undefined || serverId === Number(myId)) return;
  throw wrongUsage(
    `${idVariable}=${myId}, but ${join(dataDir, "myid")} says ${serverId}. ` +
      "If this is the right volume, correct the variable, or delete that file; else mount this server's own volume",
  );
}
