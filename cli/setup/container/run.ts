import { existsSync, realpathSync } from "node:fs";
import { basename, join } from "node:path";
import { CliError, wrongUsage } from "../../lib/kit/errors.ts";
import { writeErr, writeOut } from "../../lib/kit/output.ts";
import { replaceProcess } from "../../lib/kit/process/replace_process.ts";
import { loadZooCfg } from "../../lib/server_config/installation.ts";
import { runServer } from "../../lib/server_start/run_server.ts";
import { readContainerCommand } from "./container_command.ts";
import { recordDrafts, removeDrafts } from "./drafts.ts";
import { changeOwner, findOwnUser, switchToUser } from "./own_user.ts";
import { makePlan, type Plan, planFromVariables, refuseLogOutsideVolume } from "./plan.ts";
import { writeFiles } from "./write_files.ts";

/**
 * Writes zoo.cfg and myid from the environment unless the user has supplied them. Then runs the server, or
 * another command in its place.
 *
 * @throws {CliError} If the server cannot start.
 */
export async function runContainer(
  command: readonly string[],
  { isPrinted }: { readonly isPrinted: boolean },
): Promise<void> {
  if (isPrinted) {
    const { files, warnings } = planFromVariables();
    printWarnings(warnings);
    return writeOut(files.zooCfg);
  }
  removeDrafts();
  const { isServer, file } = readContainerCommand(command, isOwnScript);
  if (!isServer) return runOtherCommand(command, file);
  const plan = makePlan(file);
  refuseLogOutsideVolume(plan);
  const user = findOwnUser();
  if (user !== undefined) switchToUser(user, plan, command);
  printWarnings(plan.warnings);
  if (plan.files === undefined) {
    writeErr(`zoon: ${plan.zooCfg} exists, so the variables that would generate it have no effect\n`);
  }
  writeFiles(plan, { check: () => checkId(plan) });
  await runServer(plan.zooCfg, { logLevel: plan.logLevel, logFormat: "text" });
}

/**
 * Runs a command other than the server. The generated files are not validated, since a script may still
 * complete them. The command runs even if they cannot be written.
 */
function runOtherCommand(command: readonly string[], file: string | undefined): void {
  // Any other command may be a script that starts the server.
  const isClient = ["zkCli.sh", "zoon"].includes(basename(command[0]));
  try {
    const plan = makePlan(file);
    const user = findOwnUser();
    // A client must not write a default myid into the volume of a server that has another id.
    const written = writeFiles(plan, { skipsMyid: isClient && plan.idVariable === undefined });
    if (user !== undefined) { for (const path of written) changeOwner(path, user); }
    recordDrafts(written);
    // The user may have forgotten to mount the file that the command is to check.
    if (file !== undefined && plan.files !== undefined) {
      writeErr(`zoon: ${plan.zooCfg} did not exist, so it was generated from the variables\n`);
    }
    if (plan.confDir !== undefined) process.env.ZOOCFGDIR = plan.confDir;
    if (!isClient) printWarnings(plan.warnings);
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    if (!isClient) printWarnings([error.message]);
  }
  // The command replaces this process, so it gets the signals and sets the exit code.
  replaceProcess("/usr/bin/env", ["env", ...command]);
}

/**
 * Compares the variable for this server's id with the file `myid`, which wins. A volume of another server has
 * that server's file, and two servers with one id would both vote.
 *
 * @throws {CliError} If they differ in an ensemble, or the configuration is invalid.
 */
function checkId({ zooCfg, dataDir, myId, idVariable }: Plan): void {
  const { ensemble, serverId } = loadZooCfg(zooCfg);
  if (ensemble === undefined || idVariable === undefined || serverId === Number(myId)) return;
  throw wrongUsage(
    `${idVariable}=${myId}, but ${join(dataDir, "myid")} says ${serverId}. ` +
      "If this is the right volume, correct the variable, or delete that file; otherwise mount this server's own volume",
  );
}

/** The image's own scripts are links to this program. */
function isOwnScript(path: string): boolean {
  return existsSync(path) && realpathSync(path) !== process.execPath;
}

function printWarnings(warnings: readonly string[]): void {
  for (const warning of warnings) writeErr(`zoon: warning: ${warning}\n`);
}
